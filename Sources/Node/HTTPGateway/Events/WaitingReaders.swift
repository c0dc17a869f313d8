/// The readers that wait for events. They are woken in rounds, a few at a time; those that wait again join the next round.
struct WaitingReaders<Reader: Sendable>: Sendable {
    /// Requests that wait for a position. They are not part of the rounds.
    private var urgent: [UInt64: Reader] = [:]
    private var waiting: [UInt64: Reader] = [:]
    /// The rest of the current round.
    private var due: [UInt64: Reader] = [:]
    private var lastTicket: UInt64 = 0
    /// There are events that readers in `waiting` may not have seen.
    private var hasNews = false
    /// `takeSome` must be called again.
    private(set) var isWaking = false

    var isEmpty: Bool { urgent.isEmpty && waiting.isEmpty && due.isEmpty }

    mutating func newTicket() -> UInt64 {
        lastTicket += 1
        return lastTicket
    }

    mutating func add(_ reader: Reader, as ticket: UInt64, isUrgent: Bool = false) {
        if isUrgent { urgent[ticket] = reader } else { waiting[ticket] = reader }
    }

    mutating func remove(_ ticket: UInt64) -> Reader? {
        waiting.removeValue(forKey: ticket) ?? due.removeValue(forKey: ticket) ?? urgent.removeValue(forKey: ticket)
    }

    /// There are new events. Returns true if the caller must begin to wake readers.
    mutating func announce() -> Bool {
        guard !waiting.isEmpty || !urgent.isEmpty else { return false }
        hasNews = true
        defer { isWaking = true }
        return !isWaking
    }

    mutating func takeSome() -> [Reader] {
        if due.isEmpty, hasNews {
            swap(&due, &waiting)
            hasNews = false
        }
        var taken = Array(urgent.values)
        urgent = [:]
        // Each step ends with a pause of a millisecond, so a round must not have too many.
        let most = taken.count + max(16, (due.count + waiting.count) / 64)
        while taken.count < most, let reader = due.popFirst()?.value { taken.append(reader) }
        isWaking = !due.isEmpty || hasNews
        return taken
    }
}
