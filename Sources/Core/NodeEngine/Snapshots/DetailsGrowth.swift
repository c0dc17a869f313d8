/// What large details have added to the log since the last snapshot mark, and how much of their files snapshots would free.
struct DetailsGrowth: Sendable {
    /// The lengths of the details that an entry has set, and of those in files that it has ended or purged.
    struct Step: Sendable {
        var added = 0
        var ended = 0
        var purged = 0
    }

    /// The part of the log's growth that is large details.
    private(set) var loggedBytes: UInt64 = 0
    /// The total length of the details that jobs refer to.
    private(set) var liveBytes: UInt64 = 0
    /// The bytes of details that have ended since the last snapshot mark, and between the last two. A record stays in its file
    /// until neither snapshot refers to it.
    private var ended: (now: UInt64, before: UInt64) = (0, 0)
    private var purged: (now: UInt64, before: UInt64) = (0, 0)
    /// The counts are incomplete, since a node that starts can't tell what had ended before its snapshot.
    private(set) var isUncounted = false

    /// When details in files last ended or were purged, in monotonic milliseconds.
    private(set) var endedAt: UInt64 = 0
    private(set) var marksSinceEnd = 0

    init(liveBytes: Int = 0, hasFiles: Bool = false) {
        self.liveBytes = UInt64(liveBytes)
        isUncounted = hasFiles
    }

    var endedBytes: UInt64 { ended.now + ended.before }
    var purgedBytes: UInt64 { purged.now + purged.before }

    mutating func add(_ step: Step, blockBytes: Int, liveBytes: Int, now: UInt64) {
        if step.ended + step.purged > 0 {
            endedAt = now
            marksSinceEnd = 0
        }
        loggedBytes += UInt64(min(step.added, blockBytes))
        ended.now += UInt64(step.ended)
        purged.now += UInt64(step.purged)
        self.liveBytes = UInt64(liveBytes)
    }

    mutating func marked() {
        loggedBytes = 0
        ended = (0, ended.now)
        purged = (0, purged.now)
        isUncounted = false
        marksSinceEnd += 1
    }
}
