/// The snapshots that a node has and fetches.
package struct KnownSnapshots: Sendable {
    package internal(set) var newest: SnapshotReference?
    /// The snapshot that is being fetched, and how many of its pieces have arrived.
    private(set) var fetching: (snapshot: SnapshotReference, pieces: UInt64)?
    /// No fetch begins before this time, in milliseconds.
    private(set) var nextFetch: UInt64 = 0
    /// The last offer of a snapshot that the node lacked: its last entry, and when it came.
    var offered: (index: LogIndex, at: UInt64) = (0, 0)

    init(newest: SnapshotReference?) {
        self.newest = newest
    }

    /// Returns false if another fetch is running, or the next one has to wait.
    mutating func fetch(_ snapshot: SnapshotReference, now: UInt64) -> Bool {
        guard fetching == nil, now >= nextFetch else { return false }
        fetching = (snapshot, 0)
        return true
    }

    mutating func arrived(pieces: UInt64) { fetching?.pieces = pieces }

    /// Ends the fetch of this snapshot. Returns false if it was not being fetched.
    mutating func endFetch(of snapshot: SnapshotReference) -> Bool {
        guard fetching?.snapshot == snapshot else { return false }
        fetching = nil
        return true
    }

    mutating func wait(until time: UInt64) { nextFetch = time }
}
