import NIOConcurrencyHelpers

/// The time limits of a run: one for each step, and one for each stretch of code between steps.
extension StepStore {
    /// Lends a closure to a child task. The parent doesn't touch it until that has ended.
    private final class Loan: @unchecked Sendable {
        var work: (() async -> Void)?

        init(_ work: @escaping () async -> Void) { self.work = work }

        func run() async { await work?() }
    }

    /// How long a step has to return after its timeout has cancelled it.
    private static let grace = Duration.seconds(60)

    enum Lateness: Sendable { case inTime, late, stuck }

    /// Runs the work to its end, and cancels it at the timeout.
    /// - Parameter ifStuck: runs if the work has not ended after the grace period either.
    func limit(
        to timeout: Duration?, ifStuck: @escaping @Sendable () async -> Void, isolation: isolated (any Actor)? = #isolation,
        _ work: () async -> Void
    ) async -> Lateness {
        guard let timeout else {
            await work()
            return .inTime
        }
        return await withoutActuallyEscaping(work) { work in
            // Keeps this closure in the caller's isolation.
            _ = isolation
            return await race(work, against: timeout, ifStuck: ifStuck)
        }
    }

    private func race(
        _ work: @escaping () async -> Void, against timeout: Duration, ifStuck: @escaping @Sendable () async -> Void
    ) async -> Lateness {
        let loan = Loan(work)
        defer { loan.work = nil }
        let end = loop.clock.now + .nanoseconds(timeout.clampedNanoseconds)
        return await withTaskGroup(of: Bool.self, returning: Lateness.self) { group in
            group.addTask {
                await loan.run()
                return false
            }
            group.addTask { await self.sleep(until: end) }
            let isLate = await group.next() == true
            group.cancelAll()
            guard isLate else { return .inTime }
            let waiting = Task { () async -> Lateness in
                guard await self.sleep(until: end + Self.grace) else { return .late }
                await ifStuck()
                return .stuck
            }
            await group.waitForAll()
            waiting.cancel()
            return await waiting.value
        }
    }

    /// Returns true once the handler has run for this long without a request, and false if the task is cancelled.
    func outlast(_ timeout: Duration) async -> Bool {
        let timeout = Duration.nanoseconds(timeout.clampedNanoseconds)
        while true {
            let end = state.withLockedValue { [now = loop.clock.now] (state: inout State) -> Duration? in
                let end = (state.replay.gate.running > 0 ? now : state.startOfStretch) + timeout
                // It stays so, since two tasks ask.
                if end <= now { state.hasTimedOut = true }
                return state.hasTimedOut ? nil : end
            }
            guard let end else { return true }
            guard await sleep(until: end) else { return false }
        }
    }

    private func sleep(until end: Duration) async -> Bool { (try? await loop.clock.sleep(until: end)) != nil }
}
