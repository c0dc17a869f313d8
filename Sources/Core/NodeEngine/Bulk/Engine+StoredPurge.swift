import BoardState
import Consensus
import WireFormat

/// When this leader next searches the archive for a bulk purge. One step is in flight at a time.
struct StoredPurgeSteps: Sendable {
    /// Monotonic, in milliseconds; nil during a search.
    var due: UInt64? = 0
    /// The operation that the last search was for.
    var last: UInt64 = 0
    /// The position of the next event when it began.
    var start: UInt64 = 0
}

extension Engine {
    /// Called on each tick of a leader.
    mutating func continueStoredPurge() {
        guard let due = leader.storedPurges.due, turn.now.monotonic >= due, state.machine.runningBulkOperations > 0,
            mayPropose(for: .storedPurge),
            let (operation, position, limit) = state.machine.nextStoredPurge(
                after: leader.storedPurges.last, at: JobTimestamp(milliseconds: Int64(clamping: replica.stamp())))
        else { return }
        leader.storedPurges.due = nil
        leader.storedPurges.last = operation.id
        leader.storedPurges.start = state.recentEvents.nextPosition
        let scan = FinishedScan(
            board: operation.request.board, filter: operation.request.filter, time: operation.startedOn, limit: limit)
        let step = ArchiveScan(
            purpose: .purge(operation: operation.id, term: leader.term), scan: scan, positions: position..<operation.id)
        perform(archiveRequests.startScan(step, archiveReadContext))
    }

    /// `jobs`: those at these positions that match, and `newest` the newest record of each one's id.
    mutating func propose(_ jobs: [FinishedJob], newest: [FinishedJob?], of operation: UInt64, in positions: Range<UInt64>) {
        leader.storedPurges.due = 0
        guard mayPropose(for: .storedPurge), let repeated = repeatedRuns(of: jobs, since: leader.storedPurges.start) else {
            return
        }
        var step = StoredPurgeStep(operation: operation, positions: positions, jobs: [])
        for (job, newest) in zip(jobs, newest) {
            if newest?.consumed == job.consumed, !repeated.contains(job.job.id) {
                step.jobs.append(job.outline)
            } else if newest?.fate == .complete {
                step.earlierRuns.append(job.outline)
            }
        }
        propose([.stepStoredPurge(step)], for: .storedPurge)
    }

    /// The ids that were consumed again from a position on, or are about to be. The board may forget such a run before the step
    /// is applied, and a mark would then hide it. Nil if these events have left the memory.
    private func repeatedRuns(of jobs: [FinishedJob], since position: UInt64) -> Set<JobID>? {
        guard let board = jobs.first?.job.board else { return [] }
        guard position >= state.recentEvents.oldestInMemory else { return nil }
        var consumed = leader.writes.proposedConsumes(on: board)
        for event in (position..<state.recentEvents.nextPosition).lazy.map({ state.recentEvents[$0] }) {
            if event.kind == .consumed, event.board == board, let id = event.job { consumed.insert(id) }
        }
        return consumed
    }

    mutating func startPreview(_ want: BulkRequest, inArchiveFrom position: UInt64, last: UInt64, _ client: ClientReference) {
        if let refusal = state.machine.validator.validate(.startBulk(want)) { return reply(.failed(refusal), to: client) }
        let end = min(last, state.machine.lastPosition) + 1
        let time = time
        let scan = FinishedScan(board: want.board, filter: want.filter, time: time, limit: StoredPurgeStep.maxJobs)
        let step = ArchiveScan(
            purpose: .preview(client, limit: want.limit ?? .max), scan: scan, positions: min(position, end)..<end)
        perform(archiveRequests.startScan(step, archiveReadContext))
    }

    mutating func answerPreview(
        _ jobs: [Job], next: UInt64, last: UInt64, lost: [LostRange], limit: Int, _ client: ClientReference
    ) {
        let matches = jobs.map { state.machine.match(of: $0, at: time) }
        let matched = matches.count { $0 != .deleted }
        let purged = zip(jobs, matches).filter { $1 != .superseded && $1 != .deleted }.map(\.0)
        var preview = BulkPreview(
            examined: matched, expected: 0, matched: matched, skipped: matched - purged.count,
            sample: purged.prefix(BulkPreview.maxSamples).map(\.withoutBody),
            cursor: next > last ? .init(after: 0, last: last) : .init(archive: next, last: last), position: last)
        preview.lostRanges = lost
        for job in purged.prefix(limit) {
            preview.notices.add(purging: job, Explainer(state.machine).explain(job.id, on: job.board))
        }
        reply(.bulkPreview(preview), to: client)
    }
}
