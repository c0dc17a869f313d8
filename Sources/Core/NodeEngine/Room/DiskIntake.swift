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
    /// What was finished since the disk's last report, and since the one before. Neither may show that yet.
    private var results: (now: UInt64, before: UInt64) = (0, 0)

    /// `inFlight`: what was accepted and is not applied yet.
    mutating func heard(_ rounds: Replica.RoomRounds, inFlight: Int) {
        if rounds.confirmed > posts.since || rounds.sent < posts.since { posts = (UInt64(inFlight), rounds.sent) }
    }

    mutating func diskReported() { results = (0, results.now) }

    mutating func admitsPost(of bytes: Int, limit: UInt64) -> Bool {
        guard posts.bytes < limit else { return false }
        posts.bytes += UInt64(bytes)
        return true
    }

    /// `queued`: what the archive has yet to write. `room`: what the disk had for results at its last report.
    mutating func admitsResult(of bytes: Int, queued: Int, room: UInt64) -> Bool {
        guard max(results.now + results.before, UInt64(queued)) + UInt64(bytes) <= room else {
            hasRefusedResults = true
            return false
        }
        results.now += UInt64(bytes)
        return true
    }
}
