import JobboardTesting
import NIOConcurrencyHelpers

/// A virtual clock that a test moves from one sleep to the next, so that it never runs ahead of the code under test.
struct SteppedClock: Clock {
    private let clock: VirtualClock
    /// Those that have begun and have been neither ended nor cancelled.
    private let sleeps = NIOLockedValueBox<[(length: Duration, deadline: VirtualClock.Instant)]>([])

    init(_ clock: VirtualClock = VirtualClock()) {
        self.clock = clock
    }

    var now: VirtualClock.Instant { clock.now }
    var minimumResolution: Duration { clock.minimumResolution }

    func sleep(until deadline: VirtualClock.Instant, tolerance: Duration?) async throws {
        let sleep = (length: now.duration(to: deadline), deadline: deadline)
        sleeps.withLockedValue { $0.append(sleep) }
        defer { sleeps.withLockedValue { all in _ = all.firstIndex { $0 == sleep }.map { all.remove(at: $0) } } }
        try await clock.sleep(until: deadline)
    }

    func advance(by duration: Duration) {
        clock.advance(by: duration)
    }

    /// Waits until something sleeps for one of these lengths of time, and returns when that sleep will end.
    @discardableResult
    func waitForSleep(of lengths: ClosedRange<Duration>) async throws -> VirtualClock.Instant {
        while true {
            let found = sleeps.withLockedValue { all in all.first { $0.deadline > now && lengths.contains($0.length) } }
            if let found { return found.deadline }
            try Task.checkCancellation()
            await Task.yield()
        }
    }

    /// Waits for such a sleep, and advances the clock to its end.
    func endSleep(of lengths: ClosedRange<Duration>) async throws {
        let deadline = try await waitForSleep(of: lengths)
        advance(by: now.duration(to: deadline))
    }
}
