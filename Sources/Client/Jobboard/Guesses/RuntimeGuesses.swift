/// Guesses from task addresses, real time, reflection and the types of errors.
struct RuntimeGuesses: Guesses {
    /// A task's address, which a later task may reuse.
    var currentBranch: Int { withUnsafeCurrentTask { $0?.hashValue ?? 0 } }

    /// In real time, like the branches' work.
    func waitForBranches(isFinal: Bool) async throws { try await Task.sleep(for: .milliseconds(isFinal ? 100 : 20)) }

    /// Errors have no common way to name their causes, so this searches the stored properties. The limit ends cycles.
    func causes<Cause>(_ type: Cause.Type, of error: any Error) -> [Cause] {
        var found: [Cause] = []
        var values: [Any] = [error]
        var index = 0
        while index < values.count {
            if let cause = values[index] as? Cause {
                found.append(cause)
            } else {
                values += Mirror(reflecting: values[index]).children.prefix(1000 - values.count).map(\.value)
            }
            index += 1
        }
        return found
    }

    /// Errors have no identity, so their types must do.
    func isThrownByStep(_ error: any Error, stepErrors: [any Error]) -> Bool {
        stepErrors.contains { type(of: $0) == type(of: error) }
    }
}
