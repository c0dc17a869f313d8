import DequeModule

/// A read that arrived at a follower and waits for the leader's commit index.
struct FollowerRead: Sendable, Equatable {
    var read: UInt64
    /// Never used for another read: a reply must not confirm a read that arrived after its request (etcd#20418). A repeated
    /// request has the same nonce, since a reply to any of the attempts is valid.
    var nonce: UInt64
    var sentAt: UInt64
}

/// The reads that arrived while this node follows, in order.
struct FollowerReads: Sendable {
    private(set) var waiting: Deque<FollowerRead> = []
    private var nextNonce: UInt64

    init(firstNonce: UInt64) {
        nextNonce = firstNonce
    }

    var count: Int { waiting.count }

    /// Returns the nonce for the request to the leader.
    mutating func add(_ read: UInt64, now: UInt64) -> UInt64 {
        let nonce = takeNonce()
        waiting.append(FollowerRead(read: read, nonce: nonce, sentAt: now))
        return nonce
    }

    private mutating func takeNonce() -> UInt64 {
        defer { nextNonce += 1 }
        return nextNonce
    }

    /// Removes the read that was confirmed by a reply with this nonce.
    mutating func take(nonce: UInt64) -> UInt64? {
        waiting.firstIndex { $0.nonce == nonce }.map { waiting.remove(at: $0).read }
    }

    /// The nonces of the requests that have had no reply for this long; they are sent again now.
    mutating func repeated(after pause: UInt64, now: UInt64) -> [UInt64] {
        waiting.indices.filter { now - waiting[$0].sentAt >= pause }.map { offset in
            waiting[offset].sentAt = now
            return waiting[offset].nonce
        }
    }

    /// Removes and returns all reads.
    mutating func removeAll() -> [UInt64] {
        defer { waiting.removeAll() }
        return waiting.map(\.read)
    }
}
