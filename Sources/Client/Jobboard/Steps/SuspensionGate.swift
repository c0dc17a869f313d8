import NIOConcurrencyHelpers

/// Decides when one run of a handler begins to unwind: once a wait is pending and no step is running. After that nothing begins,
/// since code that caught the error can't be told from a concurrent task.
final class SuspensionGate: Sendable {
    /// Why a task can't go on in this run.
    enum Halt: Sendable {
        case wait(SuspensionPlan.Wait)
        case continuing(details: [UInt8])
    }

    private struct State: Sendable {
        var running = 0
        /// Changes whenever a step enters or leaves.
        var activity = 0
        var watchers: [Int: AsyncStream<Void>.Continuation] = [:]
        var halts: [Int: Halt] = [:]
        /// The tickets of waits that are settled. They count as running again.
        var released: Set<Int> = []
        var lastTicket = 0
        var isUnwinding = false
        var failures: [String: any Error] = [:]
        var hasDroppedHalts = false

        var orderedHalts: [Halt] { halts.sorted { $0.key < $1.key }.map(\.value) }
    }

    /// How long other tasks get to reach their next step. It is real time, like their work.
    static let quietTime = Duration.milliseconds(20)

    private let state = NIOLockedValueBox(State())

    var isUnwinding: Bool { state.withLockedValue { $0.isUnwinding } }
    var isIdle: Bool { state.withLockedValue { $0.running == 0 } }
    var hasHalts: Bool { state.withLockedValue { !$0.halts.isEmpty } }
    var waits: [SuspensionPlan.Wait] { state.withLockedValue { $0.orderedHalts }.compactMap(\.wait) }
    /// Why the run ends; nil unless it is unwinding, and after `dropHaltsIfStepFailed`.
    var finalHalts: [Halt]? { state.withLockedValue { $0.isUnwinding && !$0.hasDroppedHalts ? $0.orderedHalts : nil } }
    /// The errors of the steps whose last try has thrown, by name.
    var failures: [String: any Error] { state.withLockedValue { $0.failures } }

    /// Call it before the step leaves, and so before the run can unwind. Nil for a success.
    func note(_ error: (any Error)?, of step: String) {
        state.withLockedValue { (state: inout State) in state.failures[step] = error }
    }

    /// For a handler that has ended with an error of its own. Returns whether that counts instead of the halts.
    func dropHaltsIfStepFailed() -> Bool {
        state.withLockedValue { (state: inout State) -> Bool in
            state.hasDroppedHalts = !state.failures.isEmpty
            return state.hasDroppedHalts
        }
    }

    /// Counts a step as running, until `leave`.
    /// - Throws: `Suspend`.
    func enter() throws {
        let mayBegin = state.withLockedValue { (state: inout State) -> Bool in
            if !state.isUnwinding { (state.running, state.activity) = (state.running + 1, state.activity + 1) }
            return !state.isUnwinding
        }
        guard mayBegin else { throw JobboardWorker.Suspend() }
    }

    func leave() {
        let watchers = state.withLockedValue { (state: inout State) -> [AsyncStream<Void>.Continuation] in
            (state.running, state.activity) = (state.running - 1, state.activity + 1)
            guard state.running == 0, !state.watchers.isEmpty else { return [] }
            defer { state.watchers = [:] }
            return Array(state.watchers.values)
        }
        for watcher in watchers { watcher.finish() }
    }

    /// Announces that a running step can't go on. It must then call `pause` with the ticket.
    func add(_ halt: Halt) -> Int {
        state.withLockedValue { (state: inout State) -> Int in
            state.lastTicket += 1
            state.halts[state.lastTicket] = halt
            return state.lastTicket
        }
    }

    /// Returns when the wait is released, and throws once the other steps have ended. To throw earlier would cancel those of the
    /// same task group, and their work would be repeated. Either way, the step counts as running again.
    /// - Parameter mayHaveBranches: whether other tasks may be on their way to a step.
    /// - Throws: `Suspend`, `CancellationError`.
    func pause(_ ticket: Int, mayHaveBranches: () -> Bool) async throws {
        leave()
        while true {
            await untilIdle(orReleased: ticket)
            let (activity, isReleased) = state.withLockedValue { ($0.activity, $0.released.contains(ticket)) }
            if !isReleased {
                // Tasks that were started together with this one get a chance to begin.
                for _ in 0..<4 { await Task.yield() }
                if !isUnwinding, mayHaveBranches() { try? await Task.sleep(for: Self.quietTime) }
            }
            if let end = decide(ticket, quietSince: activity, isCancelled: Task.isCancelled) { return try end.get() }
        }
    }

    /// Lets the waits that are settled go on. Returns whether there were any.
    func release(where isSettled: (SuspensionPlan.Wait) -> Bool) -> Bool {
        let tickets = state.withLockedValue { $0.halts }.filter { $0.value.wait.map(isSettled) ?? false }.keys
        let watchers = state.withLockedValue { (state: inout State) -> [AsyncStream<Void>.Continuation] in
            tickets.compactMap { ticket in
                guard !state.isUnwinding, state.halts.removeValue(forKey: ticket) != nil else { return nil }
                state.released.insert(ticket)
                state.running += 1
                return state.watchers.removeValue(forKey: ticket)
            }
        }
        for watcher in watchers { watcher.finish() }
        return !tickets.isEmpty
    }

    /// Lets no further step begin, and waits for the running ones, or until the task is cancelled.
    func close() async {
        let ticket = state.withLockedValue { (state: inout State) -> Int in
            (state.isUnwinding, state.lastTicket) = (true, state.lastTicket + 1)
            return state.lastTicket
        }
        await untilIdle(orReleased: ticket)
    }

    private func decide(_ ticket: Int, quietSince activity: Int, isCancelled: Bool) -> Result<Void, any Error>? {
        state.withLockedValue { (state: inout State) -> Result<Void, any Error>? in
            if state.released.remove(ticket) != nil { return .success(()) }
            if !state.isUnwinding, isCancelled {
                state.halts[ticket] = nil
                state.running += 1
                return .failure(CancellationError())
            }
            guard state.isUnwinding || state.running == 0 && state.activity == activity else { return nil }
            state.isUnwinding = true
            state.running += 1
            return .failure(JobboardWorker.Suspend())
        }
    }

    /// Also returns if the task is cancelled.
    private func untilIdle(orReleased ticket: Int) async {
        let (ends, watcher) = AsyncStream.makeStream(of: Void.self)
        let mustWait = state.withLockedValue { (state: inout State) -> Bool in
            guard state.running > 0, !state.released.contains(ticket) else { return false }
            state.watchers[ticket] = watcher
            return true
        }
        if mustWait { for await _ in ends {} }
    }
}

extension SuspensionGate.Halt {
    var wait: SuspensionPlan.Wait? { if case .wait(let wait) = self { wait } else { nil } }
}
