import BoardState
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
    private var mayBeOutdated = false

    private init(_ query: HistoryQuery, from position: UInt64?, _ client: ClientReference) {
        self.client = client
        board = query.board
        job = query.job
        limit = Int(min(query.limit, Self.pageEvents))
        next = position
    }

    /// The number of events that still fit.
    var left: Int { bytes < Self.pageBytes ? limit - events.count : 0 }

    /// Adds the event at `next`; false if it is not one of the job's.
    private mutating func add(_ event: JobEvent) -> Bool {
        guard event.job == job, event.board == board else { return false }
        events.append(event)
        bytes += event.byteCount
        next = event.previous
        return true
    }

    /// What was found. `isLast`: the event at `next` is no longer kept.
    private func page(isLast: Bool) -> HistoryPage {
        HistoryPage(events: events.reversed(), isLast: isLast || next == nil, mayBeOutdated: mayBeOutdated)
    }

    private var otherJob: JobboardError {
        JobboardError(.invalidArgument, "position \(next ?? 0) is not an event of job \(job)")
    }
}

extension HistoryWalk {
    static func start(_ query: HistoryQuery, _ client: ClientReference, _ context: ArchiveReadContext) -> ArchiveStep {
        let known = context.state.machine.lastEvent(of: query.job, on: query.board)
        guard query.limit > 0, query.from.map({ $0 > 0 && $0 <= known ?? context.state.machine.lastPosition }) ?? true else {
            let text = "limit must be at least 1, and a history must start at one of the job's events"
            return .end(.fail(client, JobboardError(.invalidArgument, text)))
        }
        // The board forgets jobs that have ended, but not their events.
        let last = known ?? (context.mayFindEvents ? context.state.recentEvents.lastRecent(of: query.job, on: query.board) : nil)
        if let position = query.from ?? last { return HistoryWalk(query, from: position, client).follow(context, isNew: true) }
        guard context.mayFindEvents else { return .end(.fail(client, BoardMachine.noJob(query.job, on: query.board))) }
        return .begin(.search(HistoryWalk(query, from: nil, client), before: context.state.recentEvents.firstRecent), client)
    }

    /// Looks up the events that are in memory, and then waits for the journal if the answer has space for older ones.
    private func follow(_ context: ArchiveReadContext, isNew: Bool = false) -> ArchiveStep {
        var walk = self
        func after(_ step: ArchiveStep) -> ArchiveStep { .examined(walk.events.count - events.count, then: step) }
        while walk.left > 0, let position = walk.next, position >= context.state.recentEvents.oldestInMemory {
            guard walk.add(context.state.recentEvents[position]) else { return after(.end(.fail(client, walk.otherJob))) }
        }
        guard walk.next != nil, walk.left > 0 else { return after(.end(.history(walk.page(isLast: false), to: client))) }
        guard context.mayFindEvents else { return after(.end(.history(walk.page(isLast: true), to: client))) }
        return after(isNew ? .begin(.history(walk), client) : .resume(.history(walk)))
    }

    func take(_ answer: ArchiveAnswer, _ context: ArchiveReadContext) -> ArchiveStep {
        switch answer {
        case .events(let events, _):
            var walk = self
            for event in events {
                guard walk.add(event) else { return .end(.fail(client, walk.otherJob)) }
            }
            return walk.follow(context)
        case .missing, .unfinished: return .end(.history(page(isLast: true), to: client))
        case .unavailable, .finished, .scanned, .blocks: return .end(.fail(client, context.unreadable(.events)))
        }
    }

    /// Takes an answer of the search for the job's last event.
    func take(_ answer: ArchiveAnswer, toSearchBefore before: UInt64, _ context: ArchiveReadContext) -> ArchiveStep {
        switch answer {
        case .events(let events, _):
            var walk = self
            for event in events { _ = walk.add(event) }
            if let lost = context.plans.events?.lost.ranges.last, let found = events.first {
                walk.mayBeOutdated = found.position < lost.lowerBound
            }
            return walk.follow(context)
        case .unfinished(let position): return .resume(.search(self, before: position))
        // The plan has changed since the question.
        case .missing where context.plans.events != nil: return .resume(.search(self, before: before))
        case .missing, .unavailable, .finished, .scanned, .blocks: return .end(.fail(client, context.unreadable(.events)))
        }
    }

    /// That search has been through all events that are kept.
    func notFound(_ context: ArchiveReadContext) -> ArchiveStep {
        var error = BoardMachine.noJob(job, on: board)
        if context.plans.events?.lost.isEmpty == false { error.reason = .forgotten }
        return .end(.fail(client, error))
    }
}
