/// Why the log of a cluster's node is empty.
package enum EmptyLog: Sendable {
    /// Not known yet, so the node asks all others. If none of them has any history, the cluster is new, and begins when all
    /// know that. If one has, this node has missed that history or lost it. It can't tell which, so it must not vote as if it
    /// had never voted.
    case unexplained
    /// The operator says that the node has lost its data.
    case lost
    /// The cluster is new: all nodes know it, or the operator has said so.
    case beginning
}
