package import BoardRules

extension JobboardError {
    /// Reads what a write has done. If that fails, the error says that the write was applied, so that no caller takes it for a
    /// refusal.
    package static func reading<Answer>(
        after effect: String = "the change was made", _ read: () async throws -> Answer
    ) async throws -> Answer {
        do {
            return try await read()
        } catch var error as JobboardError {
            error.message = "\(effect), but its result can't be read: \(error.message)"
            error.outcome = .applied
            throw error
        }
    }
}
