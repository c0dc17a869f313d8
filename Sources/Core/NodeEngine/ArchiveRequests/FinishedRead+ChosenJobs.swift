import BoardState
import Consensus
import WireFormat

// The end of a search for the ids that a user chose for new jobs.
extension FinishedRead {
    private var wantedIDs: [JobID] { wanted.keys.compactMap { if case .job(let job) = $0 { job.id } else { nil } } }

    /// The write with what was found. Ids whose records did not fit into the answer are left for the next search.
    func withEarlierRuns(_ write: Write, before end: UInt64, _ context: ArchiveReadContext) -> Write {
        var write = write
        var stored: [JobID: Job] = [:]
        for (id, record) in zip(wantedIDs, found) {
            if let record, record.fate == .complete, context.state.machine.deletion(of: record.job, at: context.time) == nil {
                stored[id] = record.job
            }
            write.chosen?.searched(id, on: wanted.board ?? "", before: end, isFound: stored[id] != nil)
        }
        guard !stored.isEmpty else { return write }
        write.call.command.changeNewJobs { job, board in
            guard let earlier = stored[job.id], earlier.board == board else { return job }
            var job = job
            job.earlierRun = EarlierRun(of: job, stored: earlier)
            return job
        }
        return write
    }

    /// No node can say whether the jobs exist, so they must not be posted now. The other operations of an exchange go on.
    func refuse(_ write: Write, term: Term, _ context: ArchiveReadContext) -> ArchiveStep {
        let ids = Set(wantedIDs)
        func isAffected(_ operation: Command) -> Bool {
            var isAffected = false
            operation.forEachPost { board, jobs in isAffected = board == wanted.board && jobs.contains { ids.contains($0.id) } }
            return isAffected
        }
        var error = context.unreadable(.finished)
        guard !write.call.command.operations.allSatisfy(isAffected) else {
            if write.isRepeated { error.outcome = .unknown }
            return .reply(.failed(error), to: client)
        }
        var write = write
        if write.original == nil { write.original = Write.Original(write.call) }
        write.call.command.changeOperations { if isAffected($0) { $0 = .refusing(error) } }
        return .end(.write(write, term: term))
    }
}
