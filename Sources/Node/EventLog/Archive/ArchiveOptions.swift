/// How much one part of the archive keeps.
package struct ArchiveOptions: Sendable, Equatable {
    package enum Kind: Sendable {
        case events
        /// A block covers consecutive positions too, but holds only the jobs that were consumed at them.
        case finished

        var prefix: String { self == .events ? "events-" : "finished-" }
        var indexPrefix: String { self == .events ? "index-" : "finished-index-" }
    }

    /// Ages can be added to times up to this one.
    package static let latestTime: UInt64 = 1 << 62

    /// The maximum size of all files, in bytes.
    package var maxBytes: UInt64
    /// Set if the limit is a default. The cluster may have a higher one, so `maxBytes` is only a ceiling until `inheritLimit`.
    package var defaultBytes: UInt64?
    /// How long events are kept, in milliseconds of log time.
    package var maxAge: UInt64
    package var kind = Kind.events
    package var maxSegmentBytes: UInt64 = 64 << 20
    /// Before format 4, this much may wait in memory while descriptors are short.
    package var maxUnwrittenBytes = 0

    package init(maxBytes: UInt64 = 1 << 30, maxAge: UInt64 = 30 * 86_400_000) {
        self.maxBytes = maxBytes
        self.maxAge = maxAge
    }

    /// A file ends at this size. The oldest file is removed as a whole, which is at most a sixteenth of the part.
    var segmentBytes: UInt64 { min(max((defaultBytes ?? maxBytes) / 64, 4 << 10), maxSegmentBytes) }
    /// What the last file and its index may still take.
    var reservedBytes: UInt64 { segmentBytes + segmentBytes / 4 + UInt64(ArchiveIndexPage.byteCount) }
    /// A file ends when its first event is this old.
    package var segmentAge: UInt64 { max(maxAge / 32, 1) }
}
