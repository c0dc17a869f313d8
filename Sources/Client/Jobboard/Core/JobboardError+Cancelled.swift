package import BoardRules

extension JobboardError {
    package static func cancelled(outcome: Outcome) -> JobboardError {
        JobboardError(.cancelled, "the calling task was cancelled", outcome: outcome)
    }
}
