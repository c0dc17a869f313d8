import NIOConcurrencyHelpers

/// Decides when one run of a handler begins to unwind: once a wait is pending and no step is running. After that nothing begins,
/// since code that caught the error can't be told from a concurrent task.
final class SuspensionGate: Sendable {
    private struct State: Sendable {
        var running = 0
        var watchers: [AsyncStream<Void>.Continuation] = []
        var waits: [(ticket: Int, wait: SuspensionPlan.Wait)] = []
        var lastTicket = 0
        var isUnwinding = false
        var failures: [String: any Error] = [:]
        var hasDroppedWaits = false
    }

    private let state = NIOLockedValueBox(State())

    var isUnwinding: Bool { state.withLockedValue { $0.isUnwinding } }
    /// What the job must wait for; nil unless the run is unwinding, and after `dropWaitsIfStepFailed`.
    var waits: [SuspensionPlan.Wait]? {
        state.withLockedValue { (state: inout State) -> [SuspensionPlan.Wait]? in
            guard state.isUnwinding, !state.hasDroppedWaits else { return nil }
            return state.waits.map { $0.wait }
        }
    }
    /// The errors of the steps whose last try has thrown, by name.
    var failures: [String: any Error] { state.withLockedValue { $0.failures } }

    /// Call it before the step leaves, and so before the run can unwind. Nil for a success.
    func note(_ error: (any Error)?, of step: String) {
        state.withLockedValue { (state: inout State) in state.failures[step] = error }
    }

    /// For a handler that has ended with an error of its own. Returns whether that counts instead of the waits.
    func dropWaitsIfStepFailed() -> Bool {
        state.withLockedValue { (state: inout State) -> Bool in
            state.hasDroppedWaits = !state.failures.isEmpty
            return state.hasDroppedWaits
        }
    }

    /// Counts a step as running, until `leave` or `leave(for:)`.
    /// - Throws: `Suspend`.
    func enter() throws {
        let mayBegin = state.withLockedValue { (state: inout State) -> Bool in
            if !state.isUnwinding { state.running += 1 }
            return !state.isUnwinding
        }
        guard mayBegin else { throw JobboardWorker.Suspend() }
    }

    func leave() {
        let watchers = state.withLockedValue { (state: inout State) -> [AsyncStream<Void>.Continuation] in
            state.running -= 1
            guard state.running == 0 else { return [] }
            defer { state.watchers = [] }
            return state.watchers
        }
        for watcher in watchers { watcher.finish() }
    }

    /// Returns the error with which a pending wait ends, once the other steps have ended. To throw it earlier would cancel those
    /// of the same task group, and their work would be repeated.
    func leave(for wait: SuspensionPlan.Wait) async -> any Error {
        let ticket = state.withLockedValue { (state: inout State) -> Int in
            state.lastTicket += 1
            state.waits.append((state.lastTicket, wait))
            return state.lastTicket
        }
        leave()
        while true {
            await untilIdle()
            // Tasks that were started together with this one get a chance to begin.
            for _ in 0..<4 { await Task.yield() }
            if let error = decide(ticket, isCancelled: Task.isCancelled) { return error }
        }
    }

    private func decide(_ ticket: Int, isCancelled: Bool) -> (any Error)? {
        state.withLockedValue { (state: inout State) -> (any Error)? in
            if isCancelled, !state.isUnwinding {
                state.waits.removeAll { $0.ticket == ticket }
                return CancellationError()
            }
            guard state.running == 0 else { return nil }
            state.isUnwinding = true
            return JobboardWorker.Suspend()
        }
    }

    /// Also returns if the task is cancelled.
    private func untilIdle() async {
        let (ends, watcher) = AsyncStream.makeStream(of: Void.self)
        let isBusy = state.withLockedValue { (state: inout State) -> Bool in
            if state.running > 0 { state.watchers.append(watcher) }
            return state.running > 0
        }
        if isBusy { for await _ in ends {} }
    }
}
