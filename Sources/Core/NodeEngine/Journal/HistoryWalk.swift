import BoardRules
import WireFormat

/// A request for a part of a job's history, on its way back through memory and journal.
struct HistoryWalk: Sendable {
    /// The answer ends when its events reach this many bytes.
    static let pageBytes = 256 << 10
    static let pageEvents: UInt32 = 1000

    let client: ClientReference
    let board: String
    let job: JobID
    private let limit: Int
    /// The newest first.
    private var events: [JobEvent] = []
    private var bytes = 0
    /// The position of the next event to look up; nil after the job's first one, and before its last one is found.
    private(set) var next: UInt64?
    /// The search for the job's last event has passed over lost ones.
    var mayBeOutdated = false

    init(_ query: HistoryQuery, from position: UInt64?, _ client: ClientReference) {
        self.client = client
        (board, job) = (query.board, query.job)
        limit = Int(min(query.limit, Self.pageEvents))
        next = position
    }

    /// The number of events that still fit.
    var left: Int { bytes < Self.pageBytes ? limit - events.count : 0 }

    /// Adds the event at `next`; false if it is not one of the job's.
    mutating func add(_ event: JobEvent) -> Bool {
        guard event.job == job, event.board == board else { return false }
        events.append(event)
        bytes += event.byteCount
        next = event.previous
        return true
    }

    /// What was found. `isLast`: the event at `next` is no longer kept.
    func page(isLast: Bool) -> HistoryPage {
        HistoryPage(events: events.reversed(), isLast: isLast || next == nil, mayBeOutdated: mayBeOutdated)
    }

    var otherJob: JobboardError {
        JobboardError(.invalidArgument, "position \(next ?? 0) is not an event of job \(job)")
    }
}
