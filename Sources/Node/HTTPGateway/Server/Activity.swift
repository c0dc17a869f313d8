import NIOConcurrencyHelpers
import WireFormat

/// Waits and streams that are in flight: each ends when its client goes away, and all when the gateway shuts down.
final class Activity: Sendable {
    private struct State {
        var cancels: [UInt64: @Sendable () -> Void] = [:]
        var next: UInt64 = 0
        var isClosing = false
        var refused: UInt64 = 0
    }

    private let state = NIOLockedValueBox(State())
    private let limit: Int

    init(limit: Int) {
        self.limit = limit
    }

    var count: Int { state.withLockedValue { $0.cancels.count } }
    var isClosing: Bool { state.withLockedValue { $0.isClosing } }

    var reading: BudgetReading {
        state.withLockedValue { BudgetReading("http_waits", $0.cancels.count, of: limit, refused: $0.refused) }
    }

    /// Runs something that lasts, in a task that is cancelled when the client goes away or the gateway shuts down.
    /// - Throws: `overloaded` when there are too many.
    func run<Answer: Sendable>(
        for connection: Connection, _ body: @escaping @Sendable () async throws -> Answer
    ) async throws -> Answer {
        let number = try begin()
        let task = Task(executorPreference: connection.executor) { try await body() }
        let isClosing = state.withLockedValue { state in
            state.cancels[number] = { task.cancel() }
            return state.isClosing
        }
        if isClosing { task.cancel() }
        connection.whenWaitsEnd { task.cancel() }
        let answer = await task.result
        connection.whenWaitsEnd(nil)
        state.withLockedValue { state in _ = state.cancels.removeValue(forKey: number) }
        return try answer.get()
    }

    private func begin() throws(Problem) -> UInt64 {
        let number = state.withLockedValue { state -> UInt64? in
            guard !state.isClosing else { return nil }
            guard state.cancels.count < limit else {
                state.refused += 1
                return nil
            }
            state.next += 1
            state.cancels[state.next] = {}
            return state.next
        }
        guard let number else {
            throw isClosing ? .shuttingDown : .overloaded("too many long polls and streams; the limit is \(limit)")
        }
        return number
    }

    /// Ends all, and takes no more.
    func close() {
        let cancels = state.withLockedValue { state in
            state.isClosing = true
            return state.cancels.values.map { $0 }
        }
        for cancel in cancels { cancel() }
    }
}
