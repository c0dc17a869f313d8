import NIOConcurrencyHelpers
import WireFormat

/// Work of which only a few pieces run at a time. The others wait, in the order in which they came.
final class Turns: Sendable {
    private struct State {
        var running = 0
        /// Each is told whether it has the turn.
        var waiting: [(ticket: UInt64, continuation: CheckedContinuation<Bool, Never>)] = []
        var nextTicket: UInt64 = 0
        var refused: UInt64 = 0
    }

    private let state = NIOLockedValueBox(State())
    private let limit: Int
    private let mostWaiting: Int

    init(limit: Int, mostWaiting: Int) {
        self.limit = limit
        self.mostWaiting = mostWaiting
    }

    var waiting: Int { state.withLockedValue { $0.waiting.count } }

    func reading(_ name: String) -> BudgetReading {
        state.withLockedValue { BudgetReading(name, $0.running, of: limit, refused: $0.refused) }
    }

    /// Waits for a turn. `giveBack` must follow, and nothing in between may wait for a client.
    /// - Returns: false, without a turn, when too many wait or the task is cancelled.
    func take() async -> Bool {
        let ticket = state.withLockedValue { state in
            state.nextTicket += 1
            return state.nextTicket
        }
        return await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                if let hasTurn = enter(ticket, continuation) { continuation.resume(returning: hasTurn) }
            }
        } onCancel: {
            let left = state.withLockedValue { state in
                state.waiting.firstIndex { $0.ticket == ticket }.map { state.waiting.remove(at: $0) }
            }
            left?.continuation.resume(returning: false)
        }
    }

    /// Like `take`, but also false once the deadline has passed.
    func take(until deadline: ContinuousClock.Instant) async -> Bool {
        await withTaskGroup(of: Bool.self) { group in
            group.addTask { await self.take() }
            group.addTask {
                try? await Task.sleep(until: deadline)
                return false
            }
            var hasTurn = false
            for await result in group {
                hasTurn = hasTurn || result
                group.cancelAll()
            }
            return hasTurn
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
            guard state.waiting.count < mostWaiting else {
                state.refused += 1
                return false
            }
            state.waiting.append((ticket, continuation))
            return nil
        }
    }

    func giveBack() {
        let next = state.withLockedValue { state -> CheckedContinuation<Bool, Never>? in
            guard state.waiting.isEmpty else { return state.waiting.removeFirst().continuation }
            state.running -= 1
            return nil
        }
        next?.resume(returning: true)
    }
}
