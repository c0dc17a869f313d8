/// Why a node has another leader than before, as far as the node itself can tell. Reasons that tell more come first.
package enum LeaderChangeReason: UInt8, Sendable, CaseIterable {
    /// The leader transferred its leadership, because it was shutting down or its disk was nearly full.
    case transfer = 0
    /// This node led, and a write to its disk took too long.
    case slowDisk = 1
    /// This node led, and did not hear a majority in time.
    case lostQuorum = 2
    /// The connection to the leader broke: most likely its process has ended.
    case disconnected = 3
    /// The leader was not heard for an election timeout.
    case silence = 4
    /// Other nodes elected a leader before this node missed the last one.
    case newerTerm = 5
    /// This node has just started, and knew no leader.
    case start = 6

    /// As metrics, logs and JSON name it.
    package var name: String {
        switch self {
        case .transfer: "transfer"
        case .slowDisk: "slow_disk"
        case .lostQuorum: "lost_quorum"
        case .disconnected: "disconnected"
        case .silence: "silence"
        case .newerTerm: "newer_term"
        case .start: "start"
        }
    }
}
