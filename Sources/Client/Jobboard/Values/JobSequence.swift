public import BoardRules

/// The jobs of a listing, by priority and then posting order; or a job's parents or dependants.
///
/// The jobs are fetched page by page while you iterate. So the listing is no snapshot: a job that changes in the meantime may
/// appear in its old or its new state. If its priority changes, it may appear twice or not at all, unless the query has
/// `isNewestFirst`.
public struct JobSequence: AsyncSequence, Sendable {
    typealias Fetch = @Sendable (JobsQuery) async throws(JobboardError) -> JobsPage
    typealias FetchRelated = @Sendable (String) async throws(JobboardError) -> RelatedJobs

    /// A page, and how to read it.
    enum Source: Sendable {
        case listing(JobsQuery, Fetch)
        case related(String, FetchRelated)
    }

    let source: Source

    /// A listing for your own implementation of `JobBoard`.
    /// - Parameters:
    ///   - query: which jobs to list. Its `cursor` says where to start, its `limit` is the size of a page.
    ///   - fetch: reads one page.
    public init(_ query: JobsQuery, fetch: @escaping @Sendable (JobsQuery) async throws(JobboardError) -> JobsPage) {
        source = .listing(query, fetch)
    }

    init(related fetch: @escaping FetchRelated) {
        source = .related("", fetch)
    }

    /// The same jobs, with a report whenever a listing of stored jobs skips parts of the archive that all nodes have lost.
    ///
    ///     for try await job in client.storedJobs().onLostRanges({ print("skipped the positions \($0)") }) { … }
    public func onLostRanges(_ report: @escaping @Sendable ([LostRange]) -> Void) -> JobSequence {
        guard case .listing(let query, let fetch) = source else { return self }
        return JobSequence(query) { query throws(JobboardError) in
            let page = try await fetch(query)
            if !page.lostRanges.isEmpty { report(page.lostRanges) }
            return page
        }
    }

    /// An iterator that starts at the query's cursor.
    public func makeAsyncIterator() -> AsyncIterator {
        AsyncIterator(source: source)
    }

    /// Reads the jobs one by one.
    public struct AsyncIterator: AsyncIteratorProtocol {
        /// Nil after the last page.
        var source: Source?
        var page: [Job].SubSequence = []

        /// The next job; nil at the end.
        /// - Throws: the error of reading a page.
        public mutating func next(isolation: isolated (any Actor)? = #isolation) async throws(JobboardError) -> Job? {
            // A page may be empty although more pages follow.
            while page.isEmpty, let current = source {
                switch current {
                case .listing(var query, let fetch):
                    let answer = try await fetch(query)
                    page = answer.jobs[...]
                    query.cursor = answer.cursor
                    source = answer.cursor == nil ? nil : Source.listing(query, fetch)
                case .related(let cursor, let fetch):
                    let answer = try await fetch(cursor)
                    page = answer.jobs[...]
                    source = answer.cursor.map { Source.related($0, fetch) }
                }
            }
            return page.popFirst()
        }
    }
}

extension JobSequence {
    /// The same related jobs without the marks among their steps, which an `onTrash` job might take for work to undo.
    var withoutMarks: JobSequence {
        guard case .related(_, let fetch) = source else { return self }
        return JobSequence { (cursor: String) throws(JobboardError) -> RelatedJobs in
            var page = try await fetch(cursor)
            for index in page.jobs.indices where page.jobs[index].steps.contains(where: \.isMark) {
                page.jobs[index].changeWorkflow { $0.steps = StepList($0.steps.filter { !$0.isMark }) }
            }
            return page
        }
    }
}
