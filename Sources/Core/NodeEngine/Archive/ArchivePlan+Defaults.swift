import BoardState
import Consensus

extension ArchivePlan {
    /// The limit that a node takes over unless its cluster file sets one, so that a smaller disk drops nothing: its own former
    /// one, that of a majority, and those of the voters that leave or that a restore has replaced. A single larger disk that
    /// stays doesn't count, or it would fill the others.
    func inheritedBytes(of node: NodeID, in configuration: Configuration) -> UInt64 {
        let staying = configuration.finalVoters.map(\.rawValue)
        let ofMajority = limits.map(\.bytes).sorted(by: >).dropFirst(limits.count / 2).first ?? 0
        return limits.filter { $0.node == node.rawValue || !staying.contains($0.node) }.map(\.bytes).reduce(ofMajority, max)
    }
}
