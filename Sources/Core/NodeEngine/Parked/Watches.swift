import Consensus
import BoardState

/// Clients that receive the events of one board or of all, every one or those that meet a filter.
///
/// A watch that has caught up receives events as entries are applied. A watch that lags has a position in the history, and
/// receives a slice from there in each turn. A watch starts to lag if its client does not read, or if a turn's budget is used
/// up. Only its position is kept; it ends with `compacted` once the event at that position is no longer available. If only the
/// node's journal has that event, the watch waits for the journal.
///
/// A watch with a filter lags after each entry, and examines the entry's events in a slice like any other: so the turn's budget
/// limits how many events all filters examine.
struct Watches: Sendable {
    private struct Watch: Sendable {
        var client: ClientReference
        var board: String?
        var filter: JobFilter
        /// The position through which the client was told everything.
        var known: UInt64
        /// The next position to send; nil if it has caught up.
        var next: UInt64?
        /// It lags, and is not sent slices until the journal was read for it.
        var awaitsJournal = false
    }

    /// The next events for a watch that lags.
    struct Slice {
        var ticket: UInt64
        var client: ClientReference
        var board: String?
        var filter: JobFilter
        /// The position through which the client was told everything. Events that it does not want may lie between it and `from`.
        var known: UInt64
        var from: UInt64
    }

    /// By ticket; a watch gets a new ticket when it catches up. Only looked up, never walked.
    private var watches = SplitDictionary<UInt64, Watch>()
    private var index = ClientIndex()
    /// The tickets of watches that have caught up, by board; nil for all boards. Only looked up, never walked.
    private var caughtUp = SplitDictionary<String?, SortedPages<UInt64>>()
    /// Watches that lag, each once.
    private var lagging = ConnectionRing<UInt64>()
    private var nextTicket: UInt64 = 1
    /// The approximate size in memory.
    private(set) var byteCount = 0

    var isEmpty: Bool { watches.isEmpty }
    var count: Int { watches.count }
    /// Some watches lag and can be sent more.
    var hasLagging: Bool { !lagging.isEmpty }
    var laggingCount: Int { lagging.count }

    static func bytes(of board: String?, _ filter: JobFilter) -> Int {
        192 + 2 * (board?.utf8.count ?? 0) + filter.byteCount
    }

    /// Replaces a watch with the same request number on the same connection. `known`: the position of the last event that the
    /// client knows. `isBehind`: there are later events.
    mutating func start(
        _ client: ClientReference, board: String?, _ filter: JobFilter = JobFilter(), after known: UInt64, isBehind: Bool
    ) {
        _ = cancel(client)
        byteCount += Self.bytes(of: board, filter)
        let watch = Watch(client: client, board: board, filter: filter, known: known, next: isBehind ? known + 1 : nil)
        if isBehind { lagging.append(insert(watch), of: client.connection) } else { catchUp(watch) }
    }

    private mutating func insert(_ watch: Watch) -> UInt64 {
        let ticket = nextTicket
        nextTicket += 1
        watches[ticket] = watch
        index.insert(ticket, for: watch.client)
        return ticket
    }

    private mutating func catchUp(_ watch: Watch) {
        let ticket = insert(watch)
        caughtUp[watch.board, default: SortedPages()].insert(ticket)
    }

    // MARK: Events

    /// Whether a watch of the board has caught up; nil for watches of all boards.
    func hasCaughtUp(on board: String?) -> Bool { caughtUp[board] != nil }

    /// Returns the clients that have caught up with the board and are to receive the events of an entry with these positions,
    /// each with the position through which it was told everything before. The others begin to lag there: those that are
    /// blocked, those with a filter, and those for which `mayBeSent` is false.
    mutating func clientsToNotify(
        on board: String?, of positions: ClosedRange<UInt64>, isBlocked: (UInt64) -> Bool, mayBeSent: () -> Bool
    ) -> [(client: ClientReference, known: UInt64)] {
        var clients: [(client: ClientReference, known: UInt64)] = []
        var told: [UInt64] = []
        var lagging: [UInt64] = []
        caughtUp[board]?.forEach { ticket in
            let watch = watches[ticket]!
            if watch.filter.isEmpty, !isBlocked(watch.client.connection), mayBeSent() {
                clients.append((watch.client, watch.known))
                told.append(ticket)
            } else {
                lagging.append(ticket)
            }
        }
        for ticket in told { watches[ticket]!.known = positions.upperBound }
        for ticket in lagging { markLagging(ticket, at: positions.lowerBound) }
        return clients
    }

    private mutating func markLagging(_ ticket: UInt64, at position: UInt64) {
        let watch = watches[ticket]!
        watches[ticket]!.next = position
        leaveCaughtUp(ticket, watch.board)
        lagging.append(ticket, of: watch.client.connection)
    }

    private mutating func leaveCaughtUp(_ ticket: UInt64, _ board: String?) {
        caughtUp[board]?.remove(ticket)
        if caughtUp[board]?.isEmpty == true { caughtUp[board] = nil }
    }

    /// The state was replaced by a snapshot: watches that had caught up with the old one continue from `position`.
    mutating func markAllLagging(at position: UInt64) {
        var tickets: [UInt64] = []
        caughtUp.forEach { $1.forEach { tickets.append($0) } }
        for ticket in tickets.sorted() { markLagging(ticket, at: position) }
    }

    // MARK: Those that are behind

    /// The next watch to receive a slice; the caller must then call `sent` or `cancel`. Watches of blocked clients wait for
    /// `unblocked`.
    mutating func nextLagging(isBlocked: (UInt64) -> Bool) -> Slice? {
        while let ticket = lagging.next(isBlocked: isBlocked) {
            if let slice = slice(ticket) { return slice }
        }
        return nil
    }

    private func slice(_ ticket: UInt64) -> Slice? {
        guard let watch = watches[ticket], let next = watch.next else { return nil }
        return Slice(
            ticket: ticket, client: watch.client, board: watch.board, filter: watch.filter, known: watch.known, from: next)
    }

    /// The watch that `nextLagging` returned waits for the journal, and not for its next turn.
    mutating func awaitJournal(_ ticket: UInt64) { watches[ticket]!.awaitsJournal = true }

    /// What a watch waits for; nil if it has ended meanwhile.
    func awaitingJournal(_ ticket: UInt64) -> Slice? { watches[ticket]?.awaitsJournal == true ? slice(ticket) : nil }

    /// The journal was read, or has to be read later. `isQueued`: the watch waits for its next turn again. Otherwise the caller
    /// must call `sent`.
    mutating func stopAwaitingJournal(_ ticket: UInt64, isQueued: Bool) {
        watches[ticket]!.awaitsJournal = false
        if isQueued { lagging.append(ticket, of: watches[ticket]!.client.connection) }
    }

    /// The client was told everything through the position `known`. The watch continues at `next`; nil if it has caught up.
    mutating func sent(_ client: ClientReference, through known: UInt64, next: UInt64?) {
        guard let ticket = index[client] else { return }
        watches[ticket]!.known = known
        if let next {
            watches[ticket]!.next = next
            lagging.append(ticket, of: client.connection)
        } else {
            var watch = watches.removeValue(forKey: ticket)!
            index.remove(client)
            watch.next = nil
            catchUp(watch)
        }
    }

    /// The client reads again.
    mutating func unblocked(_ connection: UInt64) { lagging.unblocked(connection) }

    // MARK: Leaving

    mutating func cancel(_ client: ClientReference) -> Bool {
        guard let ticket = index[client] else { return false }
        remove(ticket)
        return true
    }

    /// Its watches are removed over several turns. Until then, the connection counts as blocked.
    mutating func close(_ connection: UInt64) {
        _ = lagging.close(connection)
        index.close(connection)
    }

    var hasAbandoned: Bool { index.hasAbandoned }

    /// Removes watches of closed connections, at most `left`.
    mutating func removeAbandoned(_ left: inout Int) {
        while left > 0, let ticket = index.popAbandoned() {
            guard watches[ticket] != nil else { continue }
            remove(ticket)
            left -= 1
        }
    }

    private mutating func remove(_ ticket: UInt64) {
        let watch = watches.removeValue(forKey: ticket)!
        index.remove(watch.client)
        byteCount -= Self.bytes(of: watch.board, watch.filter)
        if watch.next == nil { leaveCaughtUp(ticket, watch.board) }
        if lagging.count > 2 * watches.count + 32 { lagging.removeAll { [watches] in watches[$0] == nil } }
    }

    /// Checks the invariants by looking at all watches.
    func checkInvariants(nextPosition: UInt64) {
        invariant(index.count == watches.count, "\(watches.count) watches stand, \(index.count) are in the index")
        var caught = 0
        var listed = 0
        var awaiting = 0
        var bytes = 0
        watches.forEach { _, watch in
            if watch.next == nil { caught += 1 }
            if watch.awaitsJournal { awaiting += 1 }
            bytes += Self.bytes(of: watch.board, watch.filter)
            invariant((watch.next ?? 0) <= nextPosition, "a watch waits for the future")
        }
        caughtUp.forEach { listed += $1.count }
        invariant(listed == caught, "\(caught) watches have caught up")
        let queued = lagging.all
        invariant(Set(queued).count == queued.count, "a watch is to be sent two slices at a time")
        invariant(
            index.hasAbandoned || queued.count { watches[$0] != nil } == watches.count - caught - awaiting,
            "a watch that is behind is not in the queue")
        invariant(bytes == byteCount, "watches take not \(byteCount) bytes")
    }
}

extension JobFilter {
    /// The approximate size in memory.
    var byteCount: Int { terms.reduce(0) { $0 + 32 + ($1.value?.utf8.count ?? 0) } }
}
