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

    /// Runs the work to its end, and cancels it at the timeout. Returns the timeout if it has come to that.
    func limit(
        step name: String, to timeout: Duration?, isolation: isolated (any Actor)? = #isolation, _ work: () async -> Void
    ) async -> Duration? {
        guard let timeout else {
            await work()
            return nil
        }
        return await withoutActuallyEscaping(work) { work in
            // Keeps this closure in the caller's isolation.
            _ = isolation
            return await race(work, against: timeout, step: name) ? timeout : nil
        }
    }

    private func race(_ work: @escaping () async -> Void, against timeout: Duration, step name: String) async -> Bool {
        let loan = Loan(work)
        defer { loan.work = nil }
        let end = loop.clock.now + .nanoseconds(timeout.clampedNanoseconds)
        return await withTaskGroup(of: Bool.self, returning: Bool.self) { group in
            group.addTask {
                await loan.run()
                return false
            }
            group.addTask { await self.sleep(until: end) }
            let isLate = await group.next() == true
            group.cancelAll()
            guard isLate else { return false }
            let waiting = Task {
                guard await self.sleep(until: end + Self.grace) else { return }
                let reason = "step '\(name)' still runs a minute after its timeout of \(timeout)"
                _ = self.halt(.hold(reason))
                self.overdue.continuation.yield(reason)
            }
            await group.waitForAll()
            waiting.cancel()
            return true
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
