extension BoardMachine {
    /// One page of a board's jobs, by priority and then posting order. Empty for an unknown board.
    ///
    /// A page examines at most `pageScan` jobs. So with selective filters a page may be short or even empty and still have a
    /// cursor: only a missing cursor marks the end. Throws `invalid_argument` for an invalid limit or cursor, or if the filter
    /// names another board.
    ///
    /// `time`: by which the age of jobs counts. The log time stands still while nothing is written.
    package func jobs(_ query: JobsQuery, at time: JobTimestamp? = nil) throws(JobboardError) -> JobsPage {
        let end = try pageEnd(of: query)
        if query.isOfAllBoards { throw JobboardError(.unsupported, "this cluster keeps no archive; list each board") }
        var query = query
        // Without an archive, the memory has all complete jobs that there are.
        if query.isStored {
            query.isNewestFirst = true
            query.filter = query.filter.onlyComplete
        }
        var page = PageBuilder(query: query, limits, position: lastPosition, now: max(now, time ?? now))
        guard let board = boards.indexes[query.board] else { return page.page }
        let priorities = query.filter.priorities
        let last = query.filter.lastPosition
        let wanted = JobPriority.allCases.filter { priorities.isEmpty || priorities.contains($0) }
        guard !query.isNewestFirst else {
            listBackwards(wanted.map { lane(board, $0) }, through: min(last, end.map { max($0.position, 1) - 1 } ?? .max), &page)
            return page.page
        }
        for priority in wanted {
            var after: UInt64 = 0
            if let end {
                guard priority >= end.priority else { continue }
                if priority == end.priority { after = end.position }
            }
            guard list(lane(board, priority), after: after, through: last, into: &page) else { break }
        }
        return page.page
    }

    /// The positions that are left for a listing of the archive. Throws like `jobs`, and `unsupported`.
    package func storedPositions(for query: JobsQuery) throws(JobboardError) -> Range<UInt64> {
        1..<max(1, min(lastPosition + 1, try pageEnd(of: query)?.position ?? .max))
    }

    /// Checks a query, and reads its cursor.
    private func pageEnd(of query: JobsQuery) throws(JobboardError) -> PageEnd? {
        guard query.limit >= 1, query.limit <= limits.pageJobs else {
            throw JobboardError(.invalidArgument, "the limit of a listing must be 1 to \(limits.pageJobs)")
        }
        if query.isOfAllBoards {
            try format.require(.archiveOfAllBoards, for: "a list of all boards")
        } else if let board = query.filter.board, board != query.board {
            throw JobboardError(.invalidArgument, "the filter names board \(board), but the list is of board \(query.board)")
        }
        try format.require(filter: query.filter)
        if query.isStored, let refusal = query.filter.refusalForStoredJobs { throw refusal }
        return try query.cursor.map { cursor throws(JobboardError) in try PageEnd(cursor, of: query) }
    }

    /// Merges all orders of these lanes, from a position down.
    private func listBackwards(_ wanted: [Int], through last: UInt64, _ page: inout PageBuilder) {
        var orders: [JobOrder] = []
        for lane in wanted {
            if page.wants(.unclaimed) || page.wants(.claimed) { orders.append(lanes[lane].onBoard) }
            if page.wants(.trashed) { orders.append(lanes[lane].trash) }
            if page.wants(.complete) { orders.append(lanes[lane].complete) }
        }
        var heads = orders.map { $0.element(before: $0.location(after: last)) }
        while let index = heads.indices.max(by: { heads[$0]?.position ?? 0 < heads[$1]?.position ?? 0 }), let job = heads[index] {
            guard page.consider(self.job(in: job.slot)) else { return }
            heads[index] = orders[index].element(before: orders[index].location(after: job.position - 1))
        }
    }

    /// Merges the jobs on the board, in the trash and remembered, by position. False if the page is complete.
    private func list(_ lane: Int, after: UInt64, through last: UInt64, into page: inout PageBuilder) -> Bool {
        var onBoard = JobWalk(lanes[lane].onBoard, after: after, wanted: page.wants(.unclaimed) || page.wants(.claimed))
        var trash = JobWalk(lanes[lane].trash, after: after, wanted: page.wants(.trashed))
        var complete = JobWalk(lanes[lane].complete, after: after, wanted: page.wants(.complete))
        while true {
            let position = min(onBoard.position, trash.position, complete.position)
            let next: OrderedJob?
            if onBoard.position == position {
                next = onBoard.take()
            } else if trash.position == position {
                next = trash.take()
            } else {
                next = complete.take()
            }
            guard let next, next.position <= last else { return true }
            guard page.consider(job(in: next.slot)) else { return false }
        }
    }
}

/// A page that is being filled.
private struct PageBuilder {
    private let query: JobsQuery
    private let states: JobStates
    private let matcher: FilterMatcher
    private let limits: BoardLimits
    private var scansLeft: Int
    private var bytesLeft: Int
    private(set) var page: JobsPage
    /// The last job examined.
    private var last: PageEnd?

    init(query: JobsQuery, _ limits: BoardLimits, position: UInt64, now: JobTimestamp) {
        self.query = query
        self.limits = limits
        states = query.filter.listedStates
        matcher = FilterMatcher(query.filter, now: now)
        scansLeft = limits.pageScan
        bytesLeft = limits.pageBytes
        page = JobsPage(jobs: [], cursor: nil, position: position)
    }

    func wants(_ state: JobState) -> Bool { states.contains(state) }

    /// Adds the job if it matches the query. False if the page ends before this job; the cursor is then set.
    mutating func consider(_ job: Job) -> Bool {
        let matches =
            scansLeft > 0 && wants(job.state) && query.shortID ?? job.id.shortForm == job.id.shortForm
            && matcher.takes(job)
        if scansLeft <= 0 || bytesLeft <= 0 || (matches && page.jobs.count == query.limit) {
            page.cursor = last?.cursor(of: query)
            return false
        }
        scansLeft -= matcher.records(toExamine: job)
        if matches {
            let job = job.listed(limits)
            page.jobs.append(job)
            bytesLeft -= (query.isBrief ? job.withoutBody : job).answerBytes
        }
        last = PageEnd(priority: job.priority, position: job.position)
        return true
    }
}
