import Consensus
package import EventLog

/// Reads a node's snapshots again and again, a few chunks at a time, so that corruption is found while other nodes still have
/// good copies.
package struct SnapshotScrubber {
    private let store: SnapshotStore
    /// The next chunk to read, and the snapshot that it belongs to.
    private var offset: (index: LogIndex, chunk: Int) = (0, 0)

    package init(_ store: SnapshotStore) {
        self.store = store
    }

    /// Reads the next chunks, `maxBytes` or slightly more. Returns what is corrupt, if anything. Throws disk errors.
    package mutating func step(maxBytes: UInt64) throws(EventLogError) -> SnapshotCheck? {
        let indexes = try store.indexes().sorted()
        guard let index = indexes.first(where: { $0 >= offset.index }) ?? indexes.first else { return nil }
        if index != offset.index { offset = (index, 0) }
        let check: SnapshotCheck
        do throws(EventLogError) {
            check = try store.check(index, from: offset.chunk, maxBytes: maxBytes)
        } catch  where error.code == .notInLog {
            // The snapshot was removed meanwhile.
            offset = (index + 1, 0)
            return nil
        }
        // Don't read the rest of a corrupt snapshot: it will be repaired from the peers' copies anyway.
        offset = check.next.map { check.faults.isEmpty ? (index, $0) : (index + 1, 0) } ?? (index + 1, 0)
        return check.faults.isEmpty ? nil : check
    }
}
