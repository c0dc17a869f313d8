package import Consensus
import EventLog
package import PeerProtocol

/// What the decisions of a repair depend on in the damaged log.
package struct DamagedLog: Sendable, Equatable {
    /// The entry before the first one.
    package var base: EntrySummary
    /// The last entry; its block may be missing.
    package var last: EntrySummary
    package var hardState: HardState
    /// Nil if no block is missing.
    package var missing: MissingBlocks?
    /// See `EventLog.Recovery`.
    package var isEndLost = false
    package var isHardStateLost = false
    package var format = DataFormat.one
    /// As found when the folder was opened. Whatever changes the log's end also ends the repair.
    package var members = MembersInLog.founders

    package init(base: EntrySummary, last: EntrySummary, hardState: HardState, missing: MissingBlocks? = nil) {
        self.base = base
        self.last = last
        self.hardState = hardState
        self.missing = missing
    }

    init(_ log: EventLog, members: MembersInLog) {
        self.init(base: log.base, last: log.last, hardState: log.hardState, missing: log.missing)
        isEndLost = log.isEndLost
        isHardStateLost = log.isHardStateLost
        format = log.format
        self.members = members
    }

    var isEmpty: Bool { last.index == 0 && hardState == HardState(term: 0, vote: nil) }

    /// Whether the snapshot belongs to this log's history and contains everything that is missing up to its index.
    ///
    /// `isInLog`: the log has the snapshot's last entry, or begins after it.
    func canContinue(from snapshot: SnapshotReference, isInLog: Bool) -> Bool {
        if snapshot.index > last.index { return true }
        guard snapshot.index >= base.index, isInLog else { return false }
        guard let missing else { return true }
        // The log's entry at that index is certain only if the chain from the end leads there.
        return snapshot.index + 1 >= missing.certainFrom
    }
}
