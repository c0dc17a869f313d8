import BoardState
import WireFormat

// Sends events to watches. `Watches` has their positions, the state's history has the events.
extension Engine {
    /// Bytes of events in one frame, and for one watch in one turn.
    private static let sliceBytes = 256 << 10
    /// Events examined for one slice.
    private static let sliceRecords = 2000

    mutating func startWatch(_ board: String?, _ start: WatchStart, _ filter: JobFilter, _ client: ClientReference) {
        if let refusal = refusal(ofBoard: board) { return effects.append(.reply(client, .failed(refusal))) }
        let next = state.recentEvents.nextPosition
        // The position of the last event that the client knows.
        let known =
            switch start {
            case .now: next - 1
            case .oldest: oldestKept - 1
            case .after(let position): position
            }
        guard known < next else {
            let error = JobboardError(
                .invalidArgument, "position \(known + 1) is in the future; the next event will be at \(next) or later")
            return effects.append(.reply(client, .failed(error)))
        }
        // A cursor inside a restore's jump belongs to events that this cluster never had.
        let isSkipped = skip(at: known + 1).map { known >= $0.lowerBound } ?? false
        guard known + 1 >= oldestKept, !isSkipped else {
            return effects.append(.reply(client, .failed(compacted(known + 1))))
        }
        guard connections.contains(client.connection), !tooManyParked(client, bytes: Watches.bytes(of: board, filter)) else {
            return
        }
        parked.watches.start(client, board: board, filter, after: known, isBehind: known + 1 < next)
        effects.append(.reply(client, .watching(after: JobEvent.Cursor(after: known))))
    }

    /// The oldest position that a watch can begin with.
    private var oldestKept: UInt64 {
        let stored = archivePlan(.events).map { $0.lost.ranges.last?.upperBound ?? $0.first } ?? archiveRequests.oldestEvent
        return min(state.recentEvents.oldestInMemory, stored ?? .max)
    }

    /// The positions that a restore has jumped over, if this is one of them.
    private func skip(at position: UInt64) -> Range<UInt64>? {
        state.machine.archive[.events]?.skipped.ranges.first { $0.contains(position) }
    }

    private func compacted(_ position: UInt64) -> JobboardError {
        let oldest = max(oldestKept, skip(at: position)?.upperBound ?? 0)
        return JobboardError(
            .compacted, "position \(position) is no longer kept; the oldest is \(oldest)", oldest: oldest)
    }

    /// Sends an entry's events to the watches concerned that have caught up. A watch begins to lag if its client does not read,
    /// or if the turn's budget is used up.
    mutating func notifyWatches(_ events: [JobEvent]) {
        guard !parked.watches.isEmpty, let first = events.first, let last = events.last else { return }
        let positions = first.position...last.position
        notifyWatches(of: nil, events, positions)
        var boards: [String: [JobEvent]] = [:]
        var order: [String] = []
        for event in events where parked.watches.hasCaughtUp(on: event.board) {
            if boards[event.board] == nil { order.append(event.board) }
            boards[event.board, default: []].append(event)
        }
        for board in order { notifyWatches(of: board, boards[board]!, positions) }
    }

    /// `positions`: those of the whole entry.
    private mutating func notifyWatches(of board: String?, _ events: [JobEvent], _ positions: ClosedRange<UInt64>) {
        guard parked.watches.hasCaughtUp(on: board) else { return }
        let bytes = events.reduce(0) { $0 + $1.byteCount }
        var left = bytes <= Self.sliceBytes ? turn.bytes : 0
        let clients = parked.watches.clientsToNotify(on: board, of: positions) { [connections] in
            !connections.canReceive($0)
        } mayBeSent: {
            defer { left -= bytes }
            return left > 0
        }
        turn.bytes -= bytes * clients.count
        var batch = EventBatch(
            after: JobEvent.Cursor(after: positions.lowerBound - 1), events: events,
            through: JobEvent.Cursor(after: positions.upperBound))
        var known = positions.lowerBound - 1
        for (client, itsKnown) in clients {
            // Nearly always the same for all of them.
            if itsKnown != known {
                known = itsKnown
                batch.after = JobEvent.Cursor(after: itsKnown)
            }
            effects.append(.reply(client, .events(batch)))
        }
    }

    /// Sends a slice to each watch that lags, as far as the turn's budget goes.
    mutating func advanceWatches() {
        // Each watch once per turn.
        for _ in 0..<parked.watches.laggingCount {
            guard turn.mayAnswer else { return }
            let slice = parked.watches.nextLagging { [connections] in !connections.canReceive($0) }
            guard let slice else { return }
            send(slice)
        }
    }

    /// Sends the next events from memory, or lets the watch wait for the journal.
    private mutating func send(_ slice: Watches.Slice) {
        guard slice.from >= state.recentEvents.oldestInMemory else {
            if let skip = skip(at: slice.from) { return send([], next: skip.upperBound, records: 1, to: slice) }
            let isKept = archivePlan(.events)?.keeps(slice.from) ?? archiveRequests.hasEvent(at: slice.from)
            guard isKept else { return end(slice, compacted(slice.from)) }
            parked.watches.awaitJournal(slice.ticket)
            return archiveRequests.addWatch(slice.ticket, of: parked.watches)
        }
        var events: [JobEvent] = []
        let matcher = FilterMatcher(slice.filter, now: state.machine.now)
        // Preparing a long filter takes as long as examining many events.
        let preparation = slice.filter.byteCount / 64
        var next = slice.from
        var bytes = 0
        var records = 0
        while next < state.recentEvents.nextPosition, bytes < Self.sliceBytes, records < Self.sliceRecords {
            let event = state.recentEvents[next]
            next += 1
            records += matcher.records(toSearch: event.failure)
            guard slice.board == nil || event.board == slice.board, matcher.takes(event) else { continue }
            events.append(event)
            bytes += event.byteCount
        }
        send(events, next: next, records: preparation + records, to: slice)
    }

    /// The journal was read for a watch.
    mutating func take(_ answer: ArchiveAnswer, forWatch ticket: UInt64) {
        // Watches of closed connections are removed in a later turn.
        guard let slice = parked.watches.awaitingJournal(ticket), connections.contains(slice.client.connection) else { return }
        switch answer {
        case .events(let events, let next):
            // If the client stopped reading meanwhile, the events are read again when it continues.
            let canReceive = connections.canReceive(slice.client.connection)
            parked.watches.stopAwaitingJournal(ticket, isQueued: !canReceive)
            if canReceive { send(events, next: next, records: events.count, to: slice) }
        case .missing, .unfinished: end(slice, compacted(slice.from))
        case .unavailable, .finished, .scanned, .blocks: end(slice, archiveReadContext.unreadable(.events))
        }
    }

    /// `next`: the first position that was not examined. `records`: what it took of the turn's budget to examine the others.
    private mutating func send(_ events: [JobEvent], next: UInt64, records: Int, to slice: Watches.Slice) {
        turn.bytes -= events.reduce(64) { $0 + $1.byteCount }
        turn.records -= records
        // A client whose filter takes few events is told now and then how far they were examined. Otherwise it would have to
        // continue at an event that is no longer available, if it lost its connection.
        let isBookmark = events.isEmpty && !slice.filter.isEmpty && next - 1 - slice.known >= UInt64(Self.sliceRecords)
        if !events.isEmpty || isBookmark {
            let batch = EventBatch(
                after: JobEvent.Cursor(after: slice.known), events: events, through: JobEvent.Cursor(after: next - 1))
            effects.append(.reply(slice.client, .events(batch)))
        }
        let known = events.isEmpty && !isBookmark ? slice.known : next - 1
        parked.watches.sent(slice.client, through: known, next: next < state.recentEvents.nextPosition ? next : nil)
    }

    private mutating func end(_ slice: Watches.Slice, _ error: JobboardError) {
        effects.append(.reply(slice.client, .failed(error)))
        _ = parked.watches.cancel(slice.client)
    }
}

/// Where a watch begins.
enum WatchStart: Sendable {
    case now
    /// With the oldest event that the node keeps.
    case oldest
    /// After the last event that the client knows.
    case after(UInt64)

    init(_ cursor: JobEvent.Cursor?) throws(JobboardError) {
        guard let cursor else {
            self = .now
            return
        }
        self = cursor == .oldest ? .oldest : .after(try cursor.position)
    }
}
