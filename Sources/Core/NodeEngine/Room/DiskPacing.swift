import BoardRules
import Consensus

/// Slows down posts and results while disks are nearly full. The leader hears of a full disk with some delay, and must not accept
/// more in that time than the reserve can take. Only a leader uses it.
struct DiskPacing: Sendable {
    /// Whether commands must be checked. True while some disk is nearly full.
    var checksCommands = false
    /// A result was refused since the last snapshot mark.
    var hasRefusedResults = false
    /// The bytes posted since the round of heartbeats with the number `since` was sent.
    private var posts: (bytes: UInt64, since: UInt64) = (0, 0)
    /// The bytes of results accepted since the disk's last report, and in each of the two intervals before it.
    private var results: (now: UInt64, before: UInt64, earlier: UInt64) = (0, 0, 0)

    /// Restarts the count of posted bytes once a majority with room has answered a later heartbeat. `inFlight`: the bytes that
    /// are accepted but not applied yet.
    mutating func heard(_ rounds: Replica.RoomRounds, inFlight: Int) {
        if rounds.confirmed > posts.since || rounds.sent < posts.since { posts = (UInt64(inFlight), rounds.sent) }
    }

    mutating func diskReported() { results = (0, results.now, results.before) }

    mutating func admitsPost(of bytes: Int, limit: UInt64) -> Bool {
        guard posts.bytes < limit else { return false }
        posts.bytes += UInt64(bytes)
        return true
    }

    /// The bytes of accepted results that the disks' last reports may not include yet.
    var recentResultBytes: UInt64 { results.now + results.before + results.earlier }

    mutating func acceptedResult(of bytes: UInt64) { results.now += bytes }
}
