import NIOConcurrencyHelpers
import WireFormat

/// Limits how many tasks do some work at a time. The others wait for a permit, in the order in which they came.
final class Semaphore: Sendable {
    private struct State {
        var running = 0
        /// Each is told whether it got a permit.
        var waiting: [(ticket: UInt64, continuation: CheckedContinuation<Bool, Never>)] = []
        var nextTicket: UInt64 = 0
        var refused: UInt64 = 0
    }

    private let state = NIOLockedValueBox(State())
    private let limit: Int
    private let maxWaiting: Int

    init(limit: Int, maxWaiting: Int) {
        self.limit = limit
        self.maxWaiting = maxWaiting
    }

    var waiting: Int { state.withLockedValue { $0.waiting.count } }

    func reading(_ name: String) -> BudgetReading {
        state.withLockedValue { BudgetReading(name, $0.running, of: limit, refused: $0.refused) }
    }

    /// Waits for a permit. `release` must follow, and nothing in between may wait for a client.
    /// - Returns: false, without a permit, when too many wait or the task is cancelled.
    func acquire() async -> Bool {
        let ticket = state.withLockedValue { state in
            state.nextTicket += 1
            return state.nextTicket
        }
        return await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                if let hasPermit = enter(ticket, continuation) { continuation.resume(returning: hasPermit) }
            }
        } onCancel: {
            let left = state.withLockedValue { state in
                state.waiting.firstIndex { $0.ticket == ticket }.map { state.waiting.remove(at: $0) }
            }
            left?.continuation.resume(returning: false)
        }
    }

    /// Like `acquire`, but also false once the deadline has passed.
    func acquire(until deadline: ContinuousClock.Instant) async -> Bool {
        await withTaskGroup(of: Bool.self) { group in
            group.addTask { await self.acquire() }
            group.addTask {
                try? await Task.sleep(until: deadline)
                return false
            }
            var hasPermit = false
            for await result in group {
                hasPermit = hasPermit || result
                group.cancelAll()
            }
            return hasPermit
        }
    }

    /// Nil when it has to wait.
    private func enter(_ ticket: UInt64, _ continuation: CheckedContinuation<Bool, Never>) -> Bool? {
        state.withLockedValue { state in
            guard !Task.isCancelled else { return false }
            if state.running < limit {
                state.running += 1
                return true
            }
            guard state.waiting.count < maxWaiting else {
                state.refused += 1
                return false
            }
            state.waiting.append((ticket, continuation))
            return nil
        }
    }

    func release() {
        let next = state.withLockedValue { state -> CheckedContinuation<Bool, Never>? in
            guard state.waiting.isEmpty else { return state.waiting.removeFirst().continuation }
            state.running -= 1
            return nil
        }
        next?.resume(returning: true)
    }
}
