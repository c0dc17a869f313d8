import BoardState
import Consensus
import WireFormat

/// One step of a bulk purge or of its preview through the archive.
struct PurgeScan: Sendable {
    enum Purpose: Sendable {
        case purge(operation: UInt64, term: Term)
        case preview(ClientReference)
    }

    let purpose: Purpose
    let scan: FinishedScan
    /// What is left. It ends where the operation began.
    let positions: Range<UInt64>

    var client: ClientReference { if case .preview(let client) = purpose { client } else { .own } }
}

/// When this leader next searches the archive for a bulk purge. One step is in flight at a time.
struct StoredPurgeSteps: Sendable {
    /// Monotonic, in milliseconds; nil during a search.
    var due: UInt64? = 0
    /// The entry of the last step.
    var entry: LogIndex = 0
    /// The operation that the last search was for.
    var last: UInt64 = 0
}

extension ClientReference {
    /// For work that no client waits for.
    static let own = ClientReference(connection: .max, request: 0)
}

// A step first scans for jobs that match, and then looks up their ids, which leaves out purged and earlier runs.
extension Engine {
    /// Called on each tick of a leader from format 4 on.
    mutating func continueStoredPurge() {
        guard let due = leader.storedPurges.due, turn.now.monotonic >= due, state.index >= leader.storedPurges.entry,
            state.machine.runningBulkOperations > 0, mayProposeStep,
            let (operation, position, limit) = state.machine.nextStoredPurge(
                after: leader.storedPurges.last, at: JobTimestamp(milliseconds: Int64(clamping: replica.stamp())))
        else { return }
        (leader.storedPurges.due, leader.storedPurges.last) = (nil, operation.id)
        let scan = FinishedScan(
            board: operation.request.board, filter: operation.request.filter, time: operation.startedOn, limit: limit)
        let step = PurgeScan(
            purpose: .purge(operation: operation.id, term: leader.term), scan: scan, positions: position..<operation.id)
        if scanRange(of: step) == nil { end(step, with: [], next: operation.id) } else { parked.journal.add(.scan(step)) }
    }

    mutating func startPreview(_ want: BulkRequest, inArchiveFrom position: UInt64, last: UInt64, _ client: ClientReference) {
        if let refusal = state.machine.validate(.startBulk(want)) { return reply(.failed(refusal), to: client) }
        let end = min(last, state.machine.lastPosition) + 1
        let time = max(state.machine.now, JobTimestamp(milliseconds: Int64(clamping: turn.now.wall)))
        let scan = FinishedScan(board: want.board, filter: want.filter, time: time, limit: StoredPurgeStep.mostJobs)
        wait(.scan(PurgeScan(purpose: .preview(client), scan: scan, positions: min(position, end)..<end)), client)
    }

    /// The first of the positions that the cluster still has.
    private func scanRange(of scan: PurgeScan) -> Range<UInt64>? {
        archivePlan(.finished)?.kept(before: scan.positions.upperBound).intersection(RangeSet(scan.positions)).ranges.first
    }

    /// Nil if the scan has ended.
    mutating func question(of scan: PurgeScan) -> JournalQuestion? {
        if let range = scanRange(of: scan) { return .scan(scan.scan, range) }
        end(scan, with: [], next: scan.positions.upperBound)
        return nil
    }

    mutating func take(_ answer: JournalAnswer, for scan: PurgeScan) {
        guard case .scanned(let jobs, let next) = answer, scan.positions.contains(next &- 1) else { return fail(scan) }
        guard !jobs.isEmpty else { return end(scan, with: [], next: next) }
        let search = FinishedSearch(board: scan.scan.board, keys: jobs.map { .job(.init(id: $0.job.id)) }, isOutline: true)
        let read = FinishedRead(
            search, before: state.machine.lastPosition + 1, for: .scanned(scan, jobs, next: next), scan.client)
        parked.journal.add(.finished(read))
    }

    /// A purge waits until the positions can be read, so it never ends without them.
    mutating func fail(_ scan: PurgeScan) {
        switch scan.purpose {
        case .purge(_, let term):
            if leader.term == term { leader.storedPurges.due = turn.now.monotonic + settings.archiveInterval }
        case .preview(let client): reply(.failed(unreadable(.finished)), to: client)
        }
    }

    /// `jobs`: those before `next` that match, and are the newest records of their ids.
    mutating func end(_ scan: PurgeScan, with jobs: [FinishedJob], next: UInt64) {
        switch scan.purpose {
        case .purge(let operation, let term):
            guard leader.term == term else { return }
            leader.storedPurges.due = 0
            guard mayProposeStep else { return }
            leader.storedPurges.entry = replica.log.lastIndex + 1
            let step = StoredPurgeStep(
                operation: operation, positions: scan.positions.lowerBound..<next, jobs: jobs.map(\.outline))
            let call = SessionCommand(session: 0, sequence: 0, acknowledgedBelow: 0, command: .stepStoredPurge(step))
            drive(.propose(kind: .commands, payload: CommandCodec.encode([call]), commandCount: 1))
        case .preview(let client):
            // Those in memory were counted there.
            let stored = jobs.map(\.job).filter { state.machine.match(of: $0) == .onlyStored }
            let (skipped, last) = (jobs.count { state.machine.match(of: $0.job) == .superseded }, scan.positions.upperBound - 1)
            let preview = BulkPreview(
                examined: stored.count + skipped, expected: 0, matched: stored.count + skipped, skipped: skipped,
                sample: Array(stored.prefix(BulkPreview.mostSamples)),
                cursor: next > last ? nil : BulkPreview.Cursor(archive: next, last: last), position: last)
            reply(.bulkPreview(preview), to: client)
        }
    }
}
