import Consensus

/// Why a running node ends, or has to be attended to.
enum NodeEnding: Sendable {
    /// The process was asked to stop.
    case asked
    /// A peer has met this opening of the data folder, and the folder does not contain it: it is an old copy.
    case outdated(OpeningMark)
    /// The node has learned that it is on the wrong side; `KnownHistories.stop` says why.
    case wrongSide
    /// The cluster file lists other nodes. The node keeps running.
    case nodesChanged
    case broken(NodeError)
}
