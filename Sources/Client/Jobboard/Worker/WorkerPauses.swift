/// The pauses in which a worker claims nothing, since its handlers can't begin.
struct WorkerPauses {
    private var backoff = JobLoop.backoff(shortest: 2000, longest: 30_000)
    private(set) var isPausing = false

    /// Starts a pause and returns its length; nil if there is one already.
    mutating func begin() -> Duration? {
        guard !isPausing else { return nil }
        isPausing = true
        return .nanoseconds(backoff.next())
    }

    mutating func ended() {
        isPausing = false
    }

    /// A handler could begin, so the next pause is short again.
    mutating func handlerRan() {
        backoff.reset()
    }
}
