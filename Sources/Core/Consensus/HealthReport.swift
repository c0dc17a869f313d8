/// What a node measures of its disk and its links. Each node sends it to all others, which compare the reports. Times are in
/// milliseconds.
package struct HealthReport: Sendable, Equatable {
    /// The sender's view of one other member.
    package struct Link: Sendable, Equatable {
        package var node: NodeID
        package var isHeard = true
        /// A large message from the member is arriving.
        package var isReceiving = false
        /// The sender leads, and the member has long lacked entries that a majority has synced.
        package var isBehind = false
        /// How many of the member's last 32 reports were lost, and of its last 64.
        package var recentLosses: UInt8 = 0
        package var losses: UInt8 = 0
        /// How much longer than usual even the quickest of the last round trips took.
        package var queueDelay: UInt32 = 0

        package init(node: NodeID) { self.node = node }
    }

    /// What disks can still take. It is at most `low`, since more makes no difference to writes.
    package struct Room: Sendable, Equatable {
        /// `exhausted` if the sender stores no entries, for whatever lack of space.
        package var own: DiskHeadroom
        /// What the sender and a majority that is connected to it all have, and so what it could commit as the leader.
        package var ofMajority: DiskHeadroom

        package init(own: DiskHeadroom, ofMajority: DiskHeadroom) {
            self.own = own
            self.ofMajority = ofMajority
        }
    }

    package var term: Term
    package var isLeader = false
    /// Consecutive, so that the receiver can count losses.
    package var number: UInt64 = 0
    /// By the sender's monotonic clock.
    package var sentAt: UInt64 = 0
    /// The `sentAt` of the receiver's last datagram, plus the time that the sender has had it; 0 for none.
    package var echo: UInt64 = 0
    /// See `Replica.diskDelay`.
    package var diskDelay: UInt32 = 0
    /// How long the sender's event loop has lately kept inputs waiting, which inflates all its other times.
    package var loopLag: UInt32 = 0
    /// The sender moves enough bytes for a healthy link or disk to have a queue.
    package var isBusy = false
    /// The sender has synced all entries that it knows to be committed.
    package var hasSyncedCommit = true
    /// Nil unless both nodes know format 7.
    package var room: Room?
    package var links: [Link] = []

    package init(term: Term) { self.term = term }

    package func link(to node: NodeID) -> Link? { links.first { $0.node == node } }
}
