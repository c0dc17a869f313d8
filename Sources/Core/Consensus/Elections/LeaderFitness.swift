/// Whether this node should lead, or leave that to another one.
package struct LeaderFitness: Sendable {
    /// The headroom of this node's disk.
    package internal(set) var headroom = DiskHeadroom.ample
    /// The process is shutting down.
    var isShuttingDown = false
    /// The lowest memory limit with which a learner may become a voter.
    var neededMemory: UInt64 = 0
    /// The members that the next change of voters must wait for.
    var lackingArchive: [NodeID] = []

    /// The sick voters, which may include this node. Empty unless the others are a majority.
    var sick: [NodeID] = []
    package internal(set) var choice = LeaderChoice()
    /// See `Replica.stalled`.
    var graceUntil: UInt64?

    /// Another node should lead if one can.
    var isLow: Bool { headroom.isShort || isShuttingDown }
}
