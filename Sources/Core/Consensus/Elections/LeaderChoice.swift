/// How other leaders would fare with the disks that they reach. Empty on a follower, and while no disk is short.
package struct LeaderChoice: Sendable, Equatable {
    /// The followers that reach a majority with more room than the leader does, and those that reach one with less.
    package var better: [NodeID] = []
    package var worse: [NodeID] = []

    package init() {}
}
