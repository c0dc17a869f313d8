/// The readers that wait for events. They are woken in rounds, a few at a time; those that wait again join the next round.
struct WaitingReaders<Reader: Sendable>: Sendable {
    private static var wokenAtOnce: Int { 16 }

    private var waiting: [UInt64: Reader] = [:]
    /// The rest of the current round.
    private var due: [UInt64: Reader] = [:]
    private var lastTicket: UInt64 = 0
    /// There are events that readers in `waiting` may not have seen.
    private var hasNews = false
    /// `takeSome` must be called again.
    private(set) var isWaking = false

    var isEmpty: Bool { waiting.isEmpty && due.isEmpty }

    mutating func newTicket() -> UInt64 {
        lastTicket += 1
        return lastTicket
    }

    mutating func add(_ reader: Reader, as ticket: UInt64) { waiting[ticket] = reader }

    mutating func remove(_ ticket: UInt64) -> Reader? { waiting.removeValue(forKey: ticket) ?? due.removeValue(forKey: ticket) }

    /// There are new events. Returns true if the caller must begin to wake readers.
    mutating func announce() -> Bool {
        guard !waiting.isEmpty else { return false }
        hasNews = true
        defer { isWaking = true }
        return !isWaking
    }

    mutating func takeSome() -> [Reader] {
        if due.isEmpty, hasNews {
            swap(&due, &waiting)
            hasNews = false
        }
        var taken: [Reader] = []
        while taken.count < Self.wokenAtOnce, let reader = due.popFirst()?.value { taken.append(reader) }
        isWaking = !due.isEmpty || hasNews
        return taken
    }
}
