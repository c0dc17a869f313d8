/// What a node knows about the leader of its term.
package struct KnownLeader: Sendable {
    /// Nil if the leader is not known.
    package internal(set) var node: NodeID?
    /// This log is known to equal the leader's up to here.
    var matchedThrough: LogIndex = 0
    /// When the leader was last heard; nil if its connection has been lost since.
    private(set) var lastContact: UInt64?

    /// Whether the leader was heard within this time.
    func isHeard(within timeout: UInt64, now: UInt64) -> Bool { lastContact.map { now - $0 < timeout } ?? false }

    mutating func heard(now: UInt64) { lastContact = now }
    mutating func connectionLost() { lastContact = nil }
}
