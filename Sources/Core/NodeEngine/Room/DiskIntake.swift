import BoardRules
import Consensus

/// Paces posts and results while disks are nearly full, so that no more is acknowledged than their reserves can take before the
/// leader hears that they are. Only a leader uses it.
struct DiskIntake: Sendable {
    /// Some disk is nearly full. Until then, no command needs to be looked at.
    var isWatchful = false
    /// A result was refused since the last snapshot mark.
    var hasRefusedResults = false
    /// What was posted since this round of heartbeats was sent.
    private var posts: (bytes: UInt64, since: UInt64) = (0, 0)
    /// What was finished since the disk's last report, and in the two intervals before.
    private var results: (now: UInt64, before: UInt64, earlier: UInt64) = (0, 0, 0)

    /// `inFlight`: what was accepted and is not applied yet.
    mutating func heard(_ rounds: Replica.RoomRounds, inFlight: Int) {
        if rounds.confirmed > posts.since || rounds.sent < posts.since { posts = (UInt64(inFlight), rounds.sent) }
    }

    mutating func diskReported() { results = (0, results.now, results.before) }

    mutating func admitsPost(of bytes: Int, limit: UInt64) -> Bool {
        guard posts.bytes < limit else { return false }
        posts.bytes += UInt64(bytes)
        return true
    }

    /// What the disks' last reports may not show yet.
    var recentResultBytes: UInt64 { results.now + results.before + results.earlier }

    mutating func acceptedResult(of bytes: UInt64) { results.now += bytes }
}
