/// How much more of the log a node's disk can take.
///
/// The log keeps a few preallocated spare segments. When the disk has no space for another one, the remaining spares are the
/// reserve: posts are refused, but commands that work on existing jobs may still use it.
package enum DiskHeadroom: UInt8, Sendable, Comparable, CaseIterable {
    /// The reserve is used up. What is left of the last segment is kept for votes.
    case exhausted = 0
    /// A spare was used and could not be replaced.
    case reserve = 1
    /// All spares are ready, and the disk has no space for one more.
    case low = 2
    case ample = 3

    package static func < (left: DiskHeadroom, right: DiskHeadroom) -> Bool { left.rawValue < right.rawValue }

    /// Posts are refused.
    package var isShort: Bool { self < .low }

    /// The word used in `status` and in log lines.
    package var description: String {
        switch self {
        case .exhausted: "exhausted"
        case .reserve: "reserve"
        case .low: "low"
        case .ample: "ample"
        }
    }
}
