/// Determines which session loses kept outcomes first if all of them together are too large: the one in the highest class, and
/// among those the one that was opened first. This depends only on what the sessions keep, so all nodes decide alike, including
/// those that started from a snapshot.
///
/// Classes are powers of two of the kept bytes. Sessions with less than 1 KiB have class 0 and no entry, since all of them
/// together can't exceed the limit.
struct RetentionOrder: Sendable {
    private struct Entry: Sendable, Comparable {
        let itsClass: UInt8
        let session: UInt64

        static func < (left: Entry, right: Entry) -> Bool {
            left.itsClass != right.itsClass ? left.itsClass > right.itsClass : left.session < right.session
        }
    }

    private var entries = SortedPages<Entry>()

    /// The class for this many bytes; 0 for sessions without an entry.
    static func `class`(of bytes: Int) -> UInt8 {
        bytes < 1024 ? 0 : UInt8(Int.bitWidth - bytes.leadingZeroBitCount)
    }

    /// The session that loses outcomes first.
    var first: UInt64? { entries.first?.session }

    mutating func move(_ session: UInt64, from old: UInt8, to new: UInt8) {
        if old > 0 { entries.remove(Entry(itsClass: old, session: session)) }
        if new > 0 { entries.insert(Entry(itsClass: new, session: session)) }
    }
}

/// The limits for outcomes that sessions keep for retries.
struct RetentionBounds {
    /// For each session.
    let count: Int
    let bytes: Int
    /// For all sessions together.
    let allBytes: Int

    init(_ limits: BoardLimits) {
        count = limits.sessionWindow
        bytes = limits.sessionBytes
        allBytes = limits.retainedBytes
    }
}

/// The effect on a session of keeping or forgetting outcomes.
struct RetentionChange {
    /// The change of the kept bytes.
    var bytes = 0
    /// Whether the session's class still matches its kept bytes.
    var isOfClass = true
}
