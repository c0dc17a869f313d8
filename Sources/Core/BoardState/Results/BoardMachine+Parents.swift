/// The jobs that a node is asked to find on its disk.
package struct FinishedQuery: Sendable, Equatable {
    /// Parts are indexed, and asked for, in runs of this many.
    package static let partsPerRun: UInt64 = 256

    /// Nil for any.
    package var board: String?
    /// A position of 0 stands for the last job with that id.
    package var jobs: [JobExtras.Dependency] = []
    /// The first wanted part, and the number of the last one, which is in the same run.
    package var firstPart: BatchPart?
    package var lastPart: UInt64 = 0

    package init(board: String?, jobs: [JobExtras.Dependency] = []) {
        self.board = board
        self.jobs = jobs
    }
}

extension FlowQuery {
    /// What is wrong if no disk has the jobs that this question about a job needs.
    package func loss(of id: JobID) -> String {
        switch self {
        case .stored: "the details of job \(id) are forgotten"
        case .steps: "the steps of job \(id), or a child's result, are forgotten"
        default: "a parent of job \(id) is forgotten"
        }
    }
}

/// The questions for a job's parents, its dependants and its stored copy.
extension BoardMachine {
    package enum ParentsStep: Sendable {
        case page(RelatedJobs)
        /// The page's first job is not in memory.
        case needs(FinishedQuery)
    }

    private enum Parent {
        case job(JobExtras.Dependency)
        case part(BatchPart)
    }

    /// Answers a question about a job. `stored`: what the node's disk has given for an earlier step.
    package func related(_ query: FlowQuery, of job: Job, stored: [FinishedJob], at time: JobTimestamp)
        throws(JobboardError) -> ParentsStep
    {
        func bounded(_ limit: UInt32) -> Int { Int(min(max(limit, 1), limits.pageBoards)) }
        return switch query {
        case .parents(_, let cursor, let limit):
            try parents(of: job, from: cursor, limit: bounded(limit), stored: stored, at: time)
        case .dependants(_, let cursor, let limit): .page(try dependants(of: job, from: cursor, limit: bounded(limit)))
        case .stored: try copy(of: job, among: stored.filter { $0.fate == .complete }.map(\.job), at: time)
        case .steps(_, let cursor, let limit) where cursor.hasPrefix(FlowQuery.settledPrefix):
            try steps(
                of: job, settledAfter: try Self.number(in: String(cursor.dropFirst(FlowQuery.settledPrefix.count))),
                limit: bounded(limit), stored: stored.filter { $0.fate == .complete }.map(\.job), at: time)
        case .steps(_, let cursor, let limit):
            try steps(
                of: job, from: Int(clamping: try Self.number(in: cursor)), limit: bounded(limit),
                stored: stored.filter { $0.fate == .complete }.map(\.job), at: time)
        case .groups, .policies, .schedules, .schedule, .times: fatalError("\(query) is not about a job")
        }
    }

    func copy(of job: Job, among stored: [Job], at time: JobTimestamp) throws(JobboardError) -> ParentsStep {
        guard job.state == .complete else { return .page(RelatedJobs(jobs: [job.showingSteps(limits)], cursor: nil)) }
        if let error = deletion(of: job, at: time) { throw error }
        guard !stored.isEmpty else {
            return .needs(FinishedQuery(board: job.board, jobs: [.init(id: job.id, position: job.position)]))
        }
        return .page(RelatedJobs(jobs: stored.map { $0.showingSteps(limits) }, cursor: nil))
    }

    /// The single jobs come first, and then the parts of the batch by their numbers. It never leaves one out, and throws
    /// `not_found` instead.
    private func parents(of job: Job, from cursor: String, limit: Int, stored: [FinishedJob], at time: JobTimestamp)
        throws(JobboardError) -> ParentsStep
    {
        let parents = job.extras?.values.parents ?? JobParents()
        let jobs = parents.listed
        let numbers = try numbers(of: parents.batch, for: job)
        var page = RelatedJobs(jobs: [], cursor: nil)
        let total = jobs.count + numbers.count
        page.total = total
        page.owner = job.state == .claimed ? job.owner : nil
        var index = Int(clamping: try Self.number(in: cursor))
        var bytes = 0
        while index < total, page.jobs.count < limit, bytes < limits.pageBytes {
            let parent: Parent =
                index < jobs.count
                ? .job(jobs[index])
                : .part(BatchPart(series: parents.batch?.series ?? 0, number: numbers.lowerBound + UInt64(index - jobs.count)))
            guard var found = try find(parent, on: job.board, stored, at: time) else {
                guard page.jobs.isEmpty else { break }
                var query = FinishedQuery(board: job.board, jobs: Array(jobs.dropFirst(index)))
                if case .part(let part) = parent {
                    query.firstPart = part
                    query.lastPart = min(numbers.upperBound - 1, part.number | (FinishedQuery.partsPerRun - 1))
                }
                return .needs(query)
            }
            // An `on_trash` job needs the steps of its trashed parent.
            if found.state == .trashed { found.setCheckpoint(nil) } else { found.dropWhatOnlyStoredCopiesHave() }
            if let undone = job.workflow?.values.undone, found.position == parents.poster?.position {
                found = found.withoutSteps
                found.changeWorkflow {
                    $0.steps = StepList(undone)
                    $0.suspension = nil
                }
            }
            if stored.isEmpty, let query = movedResults(referencedBy: found) {
                guard page.jobs.isEmpty else { break }
                return .needs(query)
            }
            if found.steps.contains(where: \.isReferenced) { found.changeWorkflow { $0.steps = withResults($0, stored: stored) } }
            page.jobs.append(found)
            index = index + 1
            bytes = bytes + found.answerBytes
        }
        if index < total { page.cursor = "\(index)" }
        return .page(page)
    }

    private static func number(in cursor: String) throws(JobboardError) -> UInt64 {
        guard let number = cursor.isEmpty ? 0 : UInt64(cursor) else { throw JobboardError(.invalidArgument, "invalid cursor") }
        return number
    }

    /// Throws unless all the job's parents are known.
    private func numbers(of range: BatchRange?, for job: Job) throws(JobboardError) -> Range<UInt64> {
        func unknown(_ why: String) -> JobboardError {
            JobboardError(.notFound, "the parents of job \(job.id) are forgotten: \(why)", reason: .forgotten)
        }
        guard job.position > lastPositionOfOldFormats else { throw unknown("it was posted before the cluster had format 3") }
        guard let range else { return 0..<0 }
        guard !range.isUncertain else {
            throw unknown(
                "group \(range.group) may have had jobs before the cluster had format 3, or before \(limits.idleBatches) other "
                    + "groups of its board ran empty")
        }
        let last = range.through ?? boards.indexes[job.board].flatMap { batches[GroupKey(board: $0, name: range.group)] }?.posted
        let end = min(last ?? 0, lastPosition)
        return min(range.after, end) + 1..<end + 1
    }

    /// Nil if the parent may be on a disk. Throws if it was deleted.
    private func find(_ parent: Parent, on board: String, _ stored: [FinishedJob], at time: JobTimestamp)
        throws(JobboardError) -> Job?
    {
        func fits(_ id: JobID, _ position: UInt64, _ part: BatchPart?) -> Bool {
            switch parent {
            case .job(let wanted): id == wanted.id && position == wanted.position
            case .part(let wanted): part == wanted
            }
        }
        let near: Job? =
            switch parent {
            case .job(let wanted): job(wanted.id, on: board)
            case .part(let part):
                parentIndex.part(after: BatchPart(series: part.series, number: part.number - 1)).map { job(in: $0.slot) }
            }
        if let near, !near.hasMovedResult, fits(near.id, near.position, near.extras?.values.part) { return near }
        let record = stored.first { fits($0.job.id, $0.job.position, $0.job.extras?.values.part) }
        if let record, record.fate == .purgedFromTrash {
            return Job(goneWith: record.job.id, board: board, position: record.job.position, state: .trashed)
        }
        let onDisk = record?.fate == .complete ? record?.job : nil
        if let onDisk, deletion(of: onDisk, at: time) == nil { return onDisk }
        if let stone = tombstone(on: board, where: { fits($0.job, $0.position, $0.part) || $0.job == onDisk?.id }) {
            // The tombstone may belong to a later job with the same id, whose failure says nothing about this one.
            guard stone.completedOn == nil, fits(stone.job, stone.position, stone.part) else {
                throw JobboardError(.notFound, "parent \(stone.job) is forgotten: it was purged", reason: .forgotten)
            }
            return Job(goneWith: stone.job, board: board, position: stone.position, state: .trashed)
        }
        if let onDisk, let error = deletion(of: onDisk, at: time) { throw error }
        return nil
    }

    /// A page of the jobs in memory that were posted after this one, in posting order.
    private func dependants(of job: Job, from cursor: String, limit: Int) throws(JobboardError) -> RelatedJobs {
        let start = try Self.number(in: cursor)
        var page = RelatedJobs(jobs: [], cursor: nil)
        guard let board = boards.indexes[job.board] else { return page }
        var bytes = 0
        for next in parentIndex.dependants(of: job, on: board, after: start) {
            guard page.jobs.count < limit, bytes < limits.pageBytes else {
                page.cursor = "\(next.position - 1)"
                break
            }
            page.jobs.append(self.job(in: next.slot).withoutSteps)
            bytes += page.jobs[page.jobs.count - 1].answerBytes
        }
        return page
    }
}
