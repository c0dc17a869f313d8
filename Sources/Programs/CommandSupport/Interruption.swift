import UnixSignals

/// Lets signals cancel the work of a command.
package enum Interruption {
    /// Runs `operation`; SIGINT and SIGTERM cancel it, and then the result is nil.
    package static func cancelling<Result: Sendable>(
        _ operation: @escaping @Sendable () async throws -> Result
    ) async throws -> Result? {
        let signals = await UnixSignalsSequence(trapping: .sigint, .sigterm)
        // Keep trapping the signals, so that a second one does not end the process while it cleans up.
        defer { withExtendedLifetime(signals) {} }
        return try await withThrowingTaskGroup(of: Result?.self) { group in
            group.addTask { try await operation() }
            group.addTask {
                for await _ in signals { return nil }
                // The sequence ends only when this task is cancelled, because the operation is done.
                throw CancellationError()
            }
            guard let first = try await group.next() else { preconditionFailure("a group of two tasks gave nothing") }
            group.cancelAll()
            if first == nil {
                // Wait until the cancelled operation has cleaned up. Its result does not matter.
                _ = try? await group.next()
            }
            return first
        }
    }
}
