/// Which writes a read must see.
@nonexhaustive public enum ReadConsistency: Sendable, Hashable {
    /// All writes, by any client, that were acknowledged before the read began. Costs the leader one round trip to a majority of
    /// the nodes.
    case linearizable
    /// Only the writes that the node has applied so far. It answers without asking others, even when it is cut off from them.
    case stale
}
