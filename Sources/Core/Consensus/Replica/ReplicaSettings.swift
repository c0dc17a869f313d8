/// The limits of a replica, and its times in milliseconds.
package struct ReplicaSettings: Sendable, Equatable {
    /// The interval at which a leader sends heartbeats.
    package var heartbeat: UInt64 = 50
    /// A follower starts a pre-vote when it has heard no leader for a random time between this long and twice as long.
    package var electionTimeout: UInt64 = 500
    /// After the connection to the leader is lost, the followers start their pre-votes one after another, this far apart.
    package var electionStagger: UInt64 = 30
    /// The maximum number of AppendEntries sent to a follower and not yet acknowledged.
    package var inFlightBlocks = 16
    /// The maximum size of the entries sent to a follower and not yet acknowledged, in bytes.
    package var inFlightBytes = 4 << 20
    /// The maximum size of the entries in one AppendEntries, in bytes. A single larger entry is still sent.
    package var appendBytes = 1 << 20
    /// Bytes of applied entries kept in memory for followers that lag a little.
    package var cacheBytes = 32 << 20
    /// The maximum number of reads that wait for a read round.
    package var maxPendingReads = 65_536
    /// Whether log time continues while the wall clocks stand still or were set back. The exhaustive search sets it to false:
    /// its clocks stand still, and log times that depend on when things happen would make equal states differ.
    package var timePassesWithoutClocks = true

    /// This node's memory limit; 0 for none. Replicas only report and compare it; its meaning is defined by the engine.
    package var memoryBytes: UInt64 = 0

    package init() {}
}
