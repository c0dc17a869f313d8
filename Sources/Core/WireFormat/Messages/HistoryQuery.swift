package import BoardRules

/// Asks for a part of a job's history: some of its events, going back from one of them.
package struct HistoryQuery: Sendable, Equatable {
    package var board: String
    package var job: JobID
    /// The position of the newest event wanted, which must be one of the job's; nil for its last event.
    package var from: UInt64?
    /// The maximum number of events. A node may give fewer at once.
    package var limit: UInt32

    package init(board: String, job: JobID, from: UInt64? = nil, limit: UInt32) {
        self.board = board
        self.job = job
        self.from = from
        self.limit = limit
    }
}

/// A part of a job's history.
package struct HistoryPage: Sendable, Equatable {
    /// Oldest first.
    package var events: [JobEvent]
    /// The node has no earlier event of the job: these begin with the first one, or the one before them is no longer kept.
    /// Otherwise the next page begins at the `previous` of the first event.
    package var isLast: Bool
    /// See `JobHistory`. Only the first page says it.
    package var mayBeOutdated: Bool

    package init(events: [JobEvent], isLast: Bool, mayBeOutdated: Bool = false) {
        self.events = events
        self.isLast = isLast
        self.mayBeOutdated = mayBeOutdated
    }
}

extension ByteWriter {
    mutating func history(_ query: HistoryQuery) {
        varint(flag(query.from != nil, 0))
        string(query.board)
        jobID(query.job)
        varint(UInt64(query.limit))
        if let from = query.from { varint(from) }
    }

    mutating func history(_ page: HistoryPage) {
        bool(page.isLast)
        events(page.events)
        // Flags, which earlier clients skip.
        if page.mayBeOutdated { varint(flag(true, 0)) }
    }
}

extension ByteReader {
    mutating func historyQuery() throws(WireError) -> HistoryQuery {
        let flags = try flags(known: 0b1)
        var query = HistoryQuery(board: try name(), job: try jobID(), limit: try varint32())
        if flags.has(0) { query.from = try varint() }
        return query
    }

    mutating func historyPage() throws(WireError) -> HistoryPage {
        let isLast = try bool()
        var page = HistoryPage(events: try eventList(), isLast: isLast)
        if remaining > 0 { page.mayBeOutdated = try flags(known: 0b1).has(0) }
        return page
    }
}
