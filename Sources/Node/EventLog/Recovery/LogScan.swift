import Consensus

/// The state of a log, derived from its files.
struct LogScan {
    var state = LogState()
    /// The entries from `state.base.index + 1` on; nil if at most the entry's digest is known.
    var summaries: [EntrySummary?] = []
    /// Nil if every block can be read.
    var missing: MissingBlocks?
    /// Readable blocks that belong to no known entry, by digest. A block fetched during the repair may name one of them as its
    /// parent.
    var unplacedBlocks: [Digest: BlockLocation] = [:]
    /// The locations of blocks with a valid header and a corrupt body, by digest.
    var corrupt: [Digest: BlockLocation] = [:]
    /// The size of all blocks in the log: payloads before compression, and blocks as stored.
    var rawBytes: UInt64 = 0
    var storedBytes: UInt64 = 0
    /// The number of frames that were read and accepted.
    var frames = 0
    /// The number of the log's last frame, whether it can be read or not.
    var sequence: UInt64 = 0
    var incarnation: UInt32 = 0
    /// The index in the list of the segment with the last readable frame.
    var tailSegment = 0
    /// The offset in that segment at which the last readable frame ends.
    var end: UInt64 = 0
    /// The offset in that segment for the next batch: the first page after the last readable frame.
    var tailOffset: UInt64 { roundUp(end, to: pageBytes) }
    /// The last frames were acknowledged and can't be read. Their remains must not be overwritten: a repair may need them.
    var isEndCorrupt = false
    /// Entries after `state.last` were acknowledged and are lost, and it is unknown which.
    var isEndLost = false
    /// A hard state newer than `state.hardState` may have been acknowledged.
    var isHardStateLost = false
    var torn: TornTail?
    /// Describes what is missing; nil if nothing is.
    var damage: LogDamage?
    /// All unreadable locations, for `log verify`, including those that cost no data.
    var corruptLocations: [LogDamage.Location] = []
}

/// Frames that were being written when the node stopped. They were never acknowledged.
package struct TornTail: Sendable, Equatable {
    /// The file's name and the offset at which it is cut.
    package var file: String
    package var offset: UInt64
    /// The number of frames seen after the cut, including the torn one; there may have been more.
    package var frames: Int
    /// Bytes from the cut to the end of the last frame seen.
    package var bytes: UInt64
}
