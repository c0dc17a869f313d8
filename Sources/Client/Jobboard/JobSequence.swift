public import BoardRules

/// The jobs of a listing, by priority and then posting order.
///
/// The jobs are fetched page by page while you iterate. So the listing is no snapshot: a job that changes in the meantime may
/// appear in its old or its new state. If its priority changes, it may appear twice or not at all, unless the query has
/// `isNewestFirst`.
public struct JobSequence: AsyncSequence, Sendable {
    typealias Fetch = @Sendable (JobsQuery) async throws(JobboardError) -> JobsPage

    let query: JobsQuery
    let fetch: Fetch

    /// A listing for your own implementation of `JobBoard`.
    /// - Parameters:
    ///   - query: which jobs to list. Its `cursor` says where to start, its `limit` is the size of a page.
    ///   - fetch: reads one page.
    public init(_ query: JobsQuery, fetch: @escaping @Sendable (JobsQuery) async throws(JobboardError) -> JobsPage) {
        self.query = query
        self.fetch = fetch
    }

    /// An iterator that starts at the query's cursor.
    public func makeAsyncIterator() -> AsyncIterator {
        AsyncIterator(query: query, fetch: fetch)
    }

    /// Reads the jobs one by one.
    public struct AsyncIterator: AsyncIteratorProtocol {
        var query: JobsQuery
        let fetch: Fetch
        var page: [Job].SubSequence = []
        var ended = false

        /// The next job; nil at the end.
        /// - Throws: the error of reading a page.
        public mutating func next(isolation: isolated (any Actor)? = #isolation) async throws(JobboardError) -> Job? {
            // A page may be empty although more pages follow.
            while page.isEmpty, !ended {
                let answer = try await fetch(query)
                page = answer.jobs[...]
                query.cursor = answer.cursor
                ended = answer.cursor == nil
            }
            return page.popFirst()
        }
    }
}
