/// The size of the log, and what it has done since it was opened.
package struct LogCounters: Sendable, Equatable {
    /// The number of batches that were synced.
    package var syncs: UInt64 = 0
    /// The number of batches that were written, with one disk write each.
    package var writes: UInt64 = 0
    package var frames: UInt64 = 0
    package var blocks: UInt64 = 0
    /// The size of all payloads before compression, including those found when the log was opened.
    package var rawBytes: UInt64 = 0
    /// The size of all blocks with their headers, including those found when the log was opened.
    package var storedBytes: UInt64 = 0
    /// The bytes used in segments, with frame prefixes and padding, including those found when the log was opened.
    package var diskBytes: UInt64 = 0

    package init() {}
}
