import BoardState
import Consensus
import WireFormat

/// One step of a search through the archive by a filter.
struct ArchiveScan: Sendable {
    enum Purpose: Sendable {
        case purge(operation: UInt64, term: Term)
        case preview(ClientReference)
        case list(ClientReference, JobsQuery)
    }

    let purpose: Purpose
    let scan: FinishedScan
    /// What is left.
    let positions: Range<UInt64>
    /// What was lost when the step began. It may have been found again by its end.
    var lost = RangeSet<UInt64>()

    var client: ClientReference {
        switch purpose {
        case .purge: .own
        case .preview(let client), .list(let client, _): client
        }
    }
}

extension ClientReference {
    /// For work that no client waits for.
    static let own = ClientReference(connection: .max, request: 0)
}

// A step first scans for jobs that match, and then looks up their ids, which leaves out purged and earlier runs.
extension Engine {
    /// Whether this node has finished jobs on disk that no plan covers yet. That lasts a moment after finalizing.
    var awaitsArchivePlan: Bool {
        state.machine.hasArchive && archivePlan(.finished) == nil && state.machine.finished != nil
            && state.machine.hasForgottenJobs
    }

    static let noPlanYet = JobboardError(.unavailable, "the nodes are still comparing their archives; try again shortly")

    mutating func startListing(_ query: JobsQuery, _ client: ClientReference) {
        do throws(JobboardError) {
            let positions = try state.machine.storedPositions(for: query)
            if awaitsArchivePlan { throw Self.noPlanYet }
            var scan = FinishedScan(
                board: query.board, filter: query.filter, time: max(state.machine.now, time), limit: min(query.limit, 1000))
            (scan.isNewestFirst, scan.shortID) = (true, query.shortID)
            let step = ArchiveScan(purpose: .list(client, query), scan: scan, positions: positions, lost: lostFinished)
            wait(.scan(step), client)
        } catch {
            reply(.failed(error), to: client)
        }
    }

    /// Nil if the scan has ended.
    mutating func question(of step: ArchiveScan) -> JournalQuestion? {
        let ranges = archived(.finished, in: step.positions).ranges
        if let range = step.scan.isNewestFirst ? ranges.last : ranges.first { return .scan(step.scan, range) }
        end(step, matching: [], newest: [], next: step.scan.isNewestFirst ? step.positions.lowerBound : step.positions.upperBound)
        return nil
    }

    mutating func take(_ answer: JournalAnswer, for step: ArchiveScan) {
        guard case .scanned(let jobs, let next) = answer, step.positions.contains(step.scan.isNewestFirst ? next : next &- 1)
        else { return fail(step) }
        guard !jobs.isEmpty else { return end(step, matching: [], newest: [], next: next) }
        let keys = jobs.map { FinishedSearch.Key.job(.init(id: $0.job.id)) }
        let search = FinishedSearch(board: step.scan.board, keys: keys, isOutline: !step.scan.isNewestFirst)
        let read = FinishedRead(
            search, before: state.machine.lastPosition + 1, for: .scanned(step, jobs, next: next), step.client)
        parked.journal.add(.finished(read))
    }

    /// A purge waits until the positions can be read, so it never ends without them.
    mutating func fail(_ step: ArchiveScan) {
        guard case .purge(_, let term) = step.purpose else { return reply(.failed(unreadable(.finished)), to: step.client) }
        if leader.term == term { leader.storedPurges.due = turn.now.monotonic + settings.archiveInterval }
    }

    /// `newest`: the newest record of each matching job's id, as far as they fit into an answer.
    mutating func end(_ step: ArchiveScan, matching jobs: [FinishedJob], newest: [FinishedJob?], next: UInt64) {
        var next = next
        if newest.count < jobs.count { next = jobs[newest.count].consumed + (step.scan.isNewestFirst ? 1 : 0) }
        let current = zip(jobs, newest).compactMap { job, newest in newest?.consumed == job.consumed ? (job, newest) : nil }
        switch step.purpose {
        case .purge(let operation, let term):
            if leader.term == term { propose(jobs, newest: newest, of: operation, in: step.positions.lowerBound..<next) }
        case .preview(let client):
            let lost = [LostRange](step.lost.union(lostFinished), in: step.positions.lowerBound..<next)
            answerPreview(current.map(\.0.job), next: next, last: step.positions.upperBound - 1, lost: lost, client)
        case .list(let client, let query):
            var page = JobsPage(jobs: [], cursor: nil, position: state.machine.lastPosition)
            var (lost, searched) = (step.lost, step.positions)
            lost.formUnion(lostFinished)
            for record in current.compactMap(\.1) {
                var job = record.job
                let match = state.machine.match(of: job, at: time)
                guard match == .inMemory || match == .onlyStored else { continue }
                job.dropWhatOnlyStoredCopiesHave()
                job.mayBeOutdated = match == .onlyStored && record.consumed < lost.ranges.last?.lowerBound ?? 0
                page.jobs.append(job)
            }
            if !archived(.finished, in: step.scan.rest(of: step.positions, at: next)).isEmpty {
                page.cursor = query.storedCursor(before: next)
                searched = searched.clamped(to: next..<UInt64.max)
            }
            page.lostRanges = [LostRange](lost, in: searched)
            reply(.jobs(page), to: client)
        }
    }
}
