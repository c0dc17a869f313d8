import BoardRules

extension JobboardError {
    /// For a status that lacks what all supported clusters tell.
    static let oldCluster = JobboardError(
        .unsupported, "this cluster is older than format 6; upgrade its nodes to 0.6.0 and run 'jobboard upgrade finalize'")
}
