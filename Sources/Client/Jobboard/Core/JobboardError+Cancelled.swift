package import BoardRules

extension JobboardError {
    package static func cancelled(outcome: Outcome) -> JobboardError {
        JobboardError(.cancelled, "the task that made the call was cancelled", outcome: outcome)
    }
}
