package import BoardRules

extension JobboardError {
    package static func cancelled(outcome: Outcome) -> JobboardError {
        JobboardError(.cancelled, "the calling task was cancelled", outcome: outcome)
    }

    /// The node's answer is not of the kind that the request asks for.
    static var unexpectedResponse: JobboardError {
        JobboardError(.internal, "unexpected response from the node", outcome: .unknown)
    }
}
