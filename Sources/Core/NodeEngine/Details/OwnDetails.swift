import Consensus

/// Tracks when a node may release the log that has its copy of some details: once they are in its own files, or in those of a
/// majority without it (*filed elsewhere*).
struct OwnDetails: Sendable {
    /// The facts from which the node has chosen the details to save. If one of them changes, it must choose again.
    struct Choice: Sendable, Equatable {
        let last: EntrySummary
        let applied: LogIndex
        let areFiledElsewhere: Bool
    }

    /// The choice for the fetched snapshot that waits to be installed.
    var choice: Choice?
    /// The number of the sync that makes the own details durable. Until it ends, copies from peers must not take their space.
    var sync: UInt64 = 0
    /// The earliest time for another choice, in monotonic milliseconds.
    var nextChoice: UInt64 = 0
    /// Since when a snapshot has waited for details that don't fit on the disk.
    var stuckSince: UInt64?
    /// The last eight entries at which snapshots were taken, each with the position of the last event before it.
    private var marks: [(index: LogIndex, position: UInt64)] = []
    /// For each peer, the index of its newest snapshot (`taken`), and that index again if the peer has since reported that it
    /// lacks no details (`filed`). Only looked up.
    private var taken: [NodeID: LogIndex] = [:]
    private var filed: [NodeID: LogIndex] = [:]

    mutating func passed(mark index: LogIndex, position: UInt64) { marks = marks.suffix(7) + [(index, position)] }

    /// Returns the last snapshot mark whose details are filed elsewhere, and forgets it and all earlier ones.
    mutating func takeFiledMark(among configuration: Configuration) -> (index: LogIndex, position: UInt64)? {
        guard let last = marks.last(where: { areFiledElsewhere(through: $0.index, among: configuration) }) else { return nil }
        marks.removeAll { $0.index <= last.index }
        return last
    }

    mutating func tookSnapshot(_ index: LogIndex, at peer: NodeID) { taken[peer] = index }

    mutating func take(_ report: DetailsReport, from peer: NodeID) {
        filed[peer] = report.isWhole && !report.hasLosses ? taken[peer] : nil
    }

    /// Whether a majority, without this node, has in its files all details of the state at this entry, also after a running
    /// change of members. A peer's log doesn't count, or two full nodes could rely on each other.
    func areFiledElsewhere(through index: LogIndex, among configuration: Configuration) -> Bool {
        (configuration.voterSets + [configuration.finalVoters]).allSatisfy { voters in
            voters.count { filed[$0] ?? 0 >= index } > voters.count / 2
        }
    }
}
