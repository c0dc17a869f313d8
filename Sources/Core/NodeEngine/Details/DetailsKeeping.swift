import Consensus

/// What a node knows when it must decide whether it can do without the log that has its copy of some details.
struct DetailsKeeping: Sendable {
    /// What it has gone by when it chose the details to keep. If any of it changes, it must choose again.
    struct Choice: Sendable, Equatable {
        let last: EntrySummary
        let applied: LogIndex
        let areFiledElsewhere: Bool
    }

    /// For the fetched snapshot that waits.
    var choice: Choice?
    /// The sync that makes the node's own details durable. Until it ends, copies from peers must not take their space.
    var sync: UInt64 = 0
    /// The earliest time for another choice, in monotonic milliseconds.
    var nextChoice: UInt64 = 0
    /// Since when a snapshot waits for details that don't fit.
    var stuckSince: UInt64?
    /// The last entries at which the peers or this node took snapshots, with the positions that they had reached.
    private var marks: [(index: LogIndex, position: UInt64)] = []
    /// The newest snapshot that each peer has taken, and the newest one after which it has reported to lack nothing. Only
    /// looked up.
    private var taken: [NodeID: LogIndex] = [:]
    private var filed: [NodeID: LogIndex] = [:]

    mutating func passed(mark index: LogIndex, position: UInt64) { marks = marks.suffix(7) + [(index, position)] }

    /// The last mark whose details are filed elsewhere, unless an earlier call has returned it.
    mutating func takeFiledMark(among configuration: Configuration) -> (index: LogIndex, position: UInt64)? {
        guard let last = marks.last(where: { areFiledElsewhere(through: $0.index, among: configuration) }) else { return nil }
        marks.removeAll { $0.index <= last.index }
        return last
    }

    mutating func tookSnapshot(_ index: LogIndex, at peer: NodeID) { taken[peer] = index }

    mutating func take(_ condition: DetailsCondition, from peer: NodeID) {
        filed[peer] = condition.isWhole && !condition.hasLosses ? taken[peer] : nil
    }

    /// Whether the files of enough peers for a majority have all details of the state at this entry, also once a change of
    /// members is complete. What is only in a peer's log doesn't count, or two full nodes could rely on each other.
    func areFiledElsewhere(through index: LogIndex, among configuration: Configuration) -> Bool {
        (configuration.voterSets + [configuration.finalVoters]).allSatisfy { voters in
            voters.count { filed[$0] ?? 0 >= index } > voters.count / 2
        }
    }
}
