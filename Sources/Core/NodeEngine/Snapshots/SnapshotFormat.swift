import BoardState

/// The bytes of an applied state: `jsnp`, the state's `DataFormat` as a `u32`, then records. A record is a `u32` length and as
/// many bytes, and starts with its kind where the place does not tell it.
///
///     the state     kind 0, the index of the last entry, its time, the last position, fence and session, the
///                   complete jobs of boards that were dropped, the bytes that the state counts for (`StateCost`), the time
///                   from which sessions may end, the bytes that the events count for, and from format 2 on the `Configuration`
///     by section    a section's kind and the number of its items, then the items:
///       1 boards    by name; each with the number of its keys that are held until a certain time, which follow it by the
///                   posting positions of their jobs
///       6 owning    sessions that own claims, by number; each with the number of its entities, which follow it
///       8 bulk      operations, by id; the section is left out if there are none
///       9 flow      by board: its groups by name, their clock, its schedules by name; then the deferred work; then batches
///                   and deletions; left out if there are none
///       2 jobs      on a board or in the trash: by board, priority, and posting order
///       3 complete  jobs, in the order in which they will be forgotten; after them those of each board with a memory of its
///                   own; then each board's pinned ones
///       4 sessions  by last use; each with the number of the outcomes it keeps, which follow it by sequence
///       5 events    by position
///     keys          kind 7 and the number of idempotency keys, then these, oldest first and automatic ones last; left out
///                   if there are none
///     output        kind 10 and the number of items, then each job's output by its posting position, and the requests by board
///                   and id; left out if there are none
///     the end       kind 255, the number of records before, the number of bytes before, the machine's fingerprint
///
/// All but the configuration has no more bytes than the state and the events count for, and a reader takes in nothing
/// that counts for more than the state record says. Numbers are little-endian or varints. States that are equal, with memories of
/// equal size, have equal bytes.
enum SnapshotFormat {
    /// `jsnp`.
    static let magic: UInt32 = 0x706e_736a
    static let stateKind: UInt8 = 0
    static let endKind: UInt8 = 255
    static let prefixLength = 4
    /// No record is longer; the longest is a job with all its parts.
    static let longestRecord = BoardLimits.frameBytes
}

/// A snapshot that is no snapshot: damaged, cut off, of a version that this one does not know, or of a state that no log
/// could have led to.
package struct SnapshotError: Error, Sendable, Equatable, CustomStringConvertible {
    package var description: String

    package init(_ description: String) {
        self.description = description
    }
}
