package import BoardRules

extension JobboardError {
    package static func cancelled(outcome: Outcome) -> JobboardError {
        JobboardError(.cancelled, "the calling task was cancelled", outcome: outcome)
    }

    package static var olderCluster: JobboardError {
        JobboardError(
            .unsupported, "this cluster is older than format 6; upgrade its nodes to 0.6.0 and run 'jobboard upgrade finalize'")
    }

    /// The node's answer is not of the kind that the request asks for.
    static var unexpectedResponse: JobboardError {
        JobboardError(.internal, "unexpected response from the node", outcome: .unknown)
    }
}
