import Consensus
package import EventLog
package import BoardState
import NodeEngine

/// The jobs that the missing entries of a log may have changed, as far as the rest of the folder shows.
package struct AffectedJobs: Sendable, Equatable {
    /// The log time of the last entry before the missing ones; nil if there is none.
    package private(set) var after: JobTimestamp?
    /// The log time of the first entry after all missing ones; nil if there is none.
    package private(set) var before: JobTimestamp?
    /// The number of jobs that were on the boards at `after`. Each may have been claimed, extended, abandoned or consumed
    /// since.
    package private(set) var open = 0
    /// Jobs that were posted in the missing entries: later entries name them, and earlier ones don't. In the order in which
    /// they are named; there may be more.
    package private(set) var posted: [JobID] = []

    private var known: Set<JobID> = []

    /// How many posted jobs the description lists.
    private static let maxListed = 5

    /// Reads the folder without changing it. Nil if nothing is missing, if a snapshot contains the effects of the missing
    /// entries, or if the remaining data is not enough to tell. Throws disk errors.
    package init?(of report: LogReport, on disk: any Disk) throws(EventLogError) {
        guard let damage = report.damage, let first = damage.from else { return nil }
        let snapshotService = SnapshotService(on: disk, of: report)
        var state = AppliedState()
        if report.base.index > 0 {
            guard let snapshot = try snapshotService.oldest(fitting: report.summary(at:)).found, snapshot.state.index < first
            else {
                return nil
            }
            state = snapshot.state
        }
        let blockDecoder = BlockDecoder { try? BlockCodec.payload(of: $0) }
        var isRight = true
        let lastMissing = damage.lostFrom == nil ? damage.entries.last?.upperBound ?? first : .max
        _ = try EventLog.scan(disk, from: state.index + 1, pastHoles: true) { entry in
            if entry.index < first {
                isRight = (try? state.replay(entry, blockDecoder: blockDecoder)) != nil
            } else {
                if before == nil, entry.index > lastMissing { before = JobTimestamp(milliseconds: Int64(clamping: entry.time)) }
                note(entry, state, blockDecoder)
            }
            return isRight
        }
        guard isRight, state.index + 1 == first || state.index == report.last.index else { return nil }
        after = state.index == 0 ? nil : state.machine.now
        open = state.machine.totals(state: nil)
        known = []
    }

    /// Records the jobs that an entry after the missing ones names.
    private mutating func note(_ entry: Entry, _ state: AppliedState, _ blockDecoder: BlockDecoder) {
        let calls = (try? AppliedState.commands(in: entry, blockDecoder: blockDecoder)) ?? []
        for facts in calls.flatMap(\.command.operations).map(\.facts) {
            if let job = facts.job { named(job, state) }
            known.formUnion(facts.newJobs.map(\.id))
        }
    }

    private mutating func named(_ job: JobID, _ state: AppliedState) {
        guard known.insert(job).inserted, state.machine.job(job) == nil else { return }
        posted.append(job)
    }

    /// One sentence for operators.
    package var description: String {
        let begin = after.map { "\($0)" } ?? "the beginning"
        let span = before.map { "between \(begin) and \($0)" } ?? "after \(begin)"
        let those = open == 1 ? "the job that was" : "the \(open) jobs that were"
        var words = "changes made \(span) are missing and may affect \(those) on the boards and any posted since"
        if !posted.isEmpty {
            let names = posted.prefix(Self.maxListed).map { "\($0)" }.joined(separator: ", ")
            words += ", such as \(names)" + (posted.count > Self.maxListed ? " and \(posted.count - Self.maxListed) more" : "")
        }
        return words
    }
}
