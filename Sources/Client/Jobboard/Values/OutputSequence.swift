public import BoardRules

/// The output of a job, as `JobBoard.follow` returns it.
///
/// It is fetched page by page while you iterate, so a reader that stops holds one page, and costs the cluster nothing.
public struct OutputSequence: AsyncSequence, Sendable {
    /// How long one call waits for news.
    static let longPoll = Duration.seconds(30)

    let start: UInt64
    let waits: Bool
    let fetch: @Sendable (_ after: UInt64, _ wait: Duration) async throws(JobboardError) -> OutputPage

    /// An iterator that starts at the position given to `follow`.
    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(source: self, cursor: start) }

    /// Reads the entries one by one.
    public struct AsyncIterator: AsyncIteratorProtocol {
        let source: OutputSequence
        /// Nil after the last page.
        var cursor: UInt64?
        var page: [OutputEntry].SubSequence = []

        /// The next entry; nil after the end.
        /// - Throws: the error of reading a page, such as `not_found` or `cancelled`.
        public mutating func next(isolation: isolated (any Actor)? = #isolation) async throws(JobboardError) -> OutputEntry? {
            while page.isEmpty, let after = cursor {
                let answer = try await source.fetch(after, source.waits ? OutputSequence.longPoll : .zero)
                page = answer.entries[...]
                cursor = answer.isLast || !source.waits && answer.cursor == after ? nil : answer.cursor
            }
            return page.popFirst()
        }
    }
}

extension OutputEntry {
    /// The emitted value, decoded from JSON. An entry of another kind has `null`.
    /// - Throws: `invalid_argument` if the value doesn't match the type.
    public func value<Value: Decodable>(as type: Value.Type) throws(JobboardError) -> Value {
        try JSONCoding.decode(type, orNullFrom: value, what: "the value on topic '\(topic)'")
    }
}
