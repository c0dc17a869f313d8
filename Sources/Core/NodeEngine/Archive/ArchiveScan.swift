import BoardState
import Consensus
import WireFormat

/// One step of a search through the archive by a filter.
struct ArchiveScan: Sendable {
    enum Purpose: Sendable {
        case purge(operation: UInt64, term: Term)
        /// `limit`: the most jobs that the operation would change.
        case preview(ClientReference, limit: Int)
        case list(ClientReference, JobsQuery)
    }

    let purpose: Purpose
    let scan: FinishedScan
    /// The positions that remain to be scanned.
    let positions: Range<UInt64>
    /// The positions that were lost when the step began. They may be found again before it ends.
    var lost = RangeSet<UInt64>()

    var client: ClientReference {
        switch purpose {
        case .purge: .own
        case .preview(let client, _), .list(let client, _): client
        }
    }

    /// A preview warns of children, which only a job's steps name.
    func needsBodies(of jobs: [FinishedJob]) -> Bool {
        switch purpose {
        case .purge: false
        case .preview: jobs.contains { $0.job.omittedSteps > 0 }
        case .list(_, let query): !query.isBrief
        }
    }
}

extension ClientReference {
    /// Stands in for a client in work that no client waits for.
    static let own = ClientReference(connection: .max, request: 0)
}

// A step first scans for jobs that match, and then looks up their ids, which leaves out purged and earlier runs.
extension ArchiveScan {
    static func list(_ query: JobsQuery, _ client: ClientReference, _ context: ArchiveReadContext) -> ArchiveStep {
        do throws(JobboardError) {
            let positions = try context.state.machine.storedPositions(for: query)
            if context.awaitsPlan { throw ArchiveReadContext.noPlanYet }
            let time = max(context.state.machine.now, context.time)
            var scan = FinishedScan(board: query.board, filter: query.filter, time: time, limit: min(query.limit, 1000))
            scan.isNewestFirst = true
            scan.shortID = query.shortID
            let step = ArchiveScan(purpose: .list(client, query), scan: scan, positions: positions, lost: context.lostFinished)
            return .begin(.scan(step), client)
        } catch {
            return .reply(.failed(error), to: client)
        }
    }

    /// Nil if none of the positions is kept.
    func question(_ context: ArchiveReadContext) -> ArchiveQuestion? {
        let ranges = context.archived(.finished, in: positions).ranges
        return (scan.isNewestFirst ? ranges.last : ranges.first).map { .scan(scan, $0) }
    }

    func take(_ answer: ArchiveAnswer, _ context: ArchiveReadContext) -> ArchiveStep {
        guard case .scanned(let jobs, let next) = answer, positions.contains(scan.isNewestFirst ? next : next &- 1) else {
            return fail(context)
        }
        guard !jobs.isEmpty else { return end(matching: [], newest: [], next: next, context) }
        return lookUp(jobs, on: scan.isOfAllBoards ? nil : scan.board, next: next, context)
    }

    private func lookUp(_ jobs: [FinishedJob], on board: String?, next: UInt64, _ context: ArchiveReadContext) -> ArchiveStep {
        let keys = jobs.map { FinishedSearch.Key.job(.init(id: $0.job.id)) }
        let search = FinishedSearch(board: board, keys: keys, isOutline: !needsBodies(of: jobs))
        let before = context.state.machine.lastPosition + 1
        return .resume(.finished(FinishedRead(search, before: before, for: .scanned(self, jobs, next: next), client)))
    }

    /// A purge waits until the positions can be read, so it never ends without them.
    func fail(_ context: ArchiveReadContext) -> ArchiveStep {
        guard case .purge(_, let term) = purpose else { return .reply(.failed(context.unreadable(.finished)), to: client) }
        return .end(.retryPurge(term: term))
    }

    /// For a step that has no question.
    func end(_ context: ArchiveReadContext) -> ArchiveStep {
        end(matching: [], newest: [], next: scan.isNewestFirst ? positions.lowerBound : positions.upperBound, context)
    }

    /// `newest`: the newest record of each matching job's id, as far as they fit into an answer.
    func end(matching jobs: [FinishedJob], newest: [FinishedJob?], next: UInt64, _ context: ArchiveReadContext) -> ArchiveStep {
        var next = next
        var newest = newest
        // An id may have a newer job on another board. Such an id starts a step of its own, which names its board.
        if let other = newest.indices.first(where: { newest[$0]?.job.board ?? jobs[$0].job.board != jobs[$0].job.board }) {
            if other == 0 { return lookUp([jobs[0]], on: jobs[0].job.board, next: jobs[0].consumed, context) }
            newest.removeLast(newest.count - other)
        }
        if newest.count < jobs.count { next = jobs[newest.count].consumed + (scan.isNewestFirst ? 1 : 0) }
        let current = zip(jobs, newest).compactMap { job, newest in newest?.consumed == job.consumed ? (job, newest) : nil }
        let lost = self.lost.union(context.lostFinished)
        switch purpose {
        case .purge(let operation, let term):
            return .end(
                .purge(operation: operation, term: term, jobs: jobs, newest: newest, positions: positions.lowerBound..<next))
        case .preview(let client, let limit):
            let ranges = [LostRange](lost, in: positions.lowerBound..<next)
            let found = current.map { scanned, newest in scanned.job.omittedSteps > 0 ? newest?.job ?? scanned.job : scanned.job }
            return .end(.preview(found, next: next, last: positions.upperBound - 1, lost: ranges, limit: limit, to: client))
        case .list(let client, let query):
            var page = JobsPage(jobs: [], cursor: nil, position: context.state.machine.lastPosition)
            var searched = positions
            for record in query.isBrief ? current.map(\.0) : current.compactMap(\.1) {
                var job = record.job
                let match = context.state.machine.match(of: job, at: context.time)
                guard match == .inMemory || match == .onlyStored else { continue }
                job.dropWhatOnlyStoredCopiesHave()
                job.mayBeOutdated = match == .onlyStored && record.consumed < lost.ranges.last?.lowerBound ?? 0
                page.jobs.append(job)
            }
            if !context.archived(.finished, in: scan.rest(of: positions, at: next)).isEmpty {
                page.cursor = query.storedCursor(before: next)
                searched = searched.clamped(to: next..<UInt64.max)
            }
            page.lostRanges = [LostRange](lost, in: searched)
            return .reply(.jobs(page), to: client)
        }
    }
}
