import Primitives

// The encoding of what a node counts and measures over time, in its status. Each part is left out while there is nothing in it.

extension ByteWriter {
    mutating func leaderChanges(_ changes: LeaderChanges) {
        for count in changes.counts { varint(count) }
        varint(UInt64(changes.latest.count))
        for change in changes.latest {
            varint(change.at)
            varint(change.term)
            varint(change.leader)
            u8(change.reason.rawValue)
        }
    }

    mutating func histogram(_ times: TimeHistogram) {
        varint(times.sum)
        for count in times.counts { varint(count) }
    }
}

extension ByteReader {
    /// The size of the smallest change in bytes: a time, a term, a node and a reason.
    private static let smallestChange = 4

    mutating func leaderChanges() throws(WireError) -> LeaderChanges {
        var changes = LeaderChanges()
        for reason in changes.counts.indices { changes.counts[reason] = try varint() }
        for _ in 0..<(try count(minimumSize: Self.smallestChange, maximum: LeaderChanges.kept)) {
            changes.latest.append(
                LeaderChange(at: try varint(), term: try varint(), leader: try varint(), reason: try tag("reason")))
        }
        guard changes != LeaderChanges() else { throw WireError("no changes of the leader") }
        return changes
    }

    mutating func histogram() throws(WireError) -> TimeHistogram {
        var times = TimeHistogram()
        times.sum = try varint()
        for bucket in times.counts.indices { times.counts[bucket] = try varint() }
        guard times != TimeHistogram() else { throw WireError("an empty histogram") }
        return times
    }
}
