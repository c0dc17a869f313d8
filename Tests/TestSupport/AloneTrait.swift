package import Testing

/// For tests with real sockets, timers or processes. They run one at a time, after the tests that only compute.
///
/// `swift test` starts all tests at once, on one thread for each core. A task can then wait for a thread for longer than a
/// connection or a session lasts.
package struct AloneTrait: SuiteTrait, TestTrait, TestScoping {
    private static let queue = TestQueue()

    package var isRecursive: Bool { true }

    /// Around a whole test, not its cases, so that the wait does not count towards its time limit.
    package func scopeProvider(for test: Test, testCase: Test.Case?) -> Self? {
        test.isSuite || testCase != nil ? nil : self
    }

    @concurrent
    package func provideScope(
        for test: Test, testCase: Test.Case?, performing function: @concurrent @Sendable () async throws -> Void
    ) async throws {
        await Self.queue.enter()
        // Each yield puts this task behind all that wait for a thread. A test that only computes needs a few rounds to start.
        for _ in 0..<1000 { await Task.yield() }
        do {
            try await function()
        } catch {
            await Self.queue.leave()
            throw error
        }
        await Self.queue.leave()
    }
}

extension Trait where Self == AloneTrait {
    /// See `AloneTrait`.
    package static var alone: Self { Self() }
}

/// Admits one test at a time, in the order of arrival.
private actor TestQueue {
    private var isTaken = false
    private var waiting: [CheckedContinuation<Void, Never>] = []

    func enter() async {
        if isTaken { await withCheckedContinuation { waiting.append($0) } }
        isTaken = true
    }

    func leave() {
        if waiting.isEmpty { isTaken = false } else { waiting.removeFirst().resume() }
    }
}
