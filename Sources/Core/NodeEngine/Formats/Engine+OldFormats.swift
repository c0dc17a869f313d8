import BoardState
import Consensus
import WireFormat

/// A state whose format is too old to be served. Every log begins with one, and a node that catches up may pass through several.
/// See `Docs/Design/FormatGate.md`.
extension Engine {
    /// A node says at most this often what it waits for, in milliseconds.
    private static let reportPause: UInt64 = 1000

    private var oldestFormat: DataFormat { min(settings.oldestFormat, settings.newestFormat) }

    var servesClients: Bool { state.machine.format >= oldestFormat }

    /// The leader needs nothing but a commit to serve.
    var isAboutToServe: Bool { isClusterNew || replica.configuration.format >= oldestFormat }

    private var isClusterNew: Bool {
        replica.configuration.format == .one && replica.log.nextCommand == 0 && state.machine.lastPosition == 0
    }

    var oldFormatRefusal: JobboardError {
        let reason =
            isAboutToServe ? "is starting" : "serves no clients in format \(state.machine.format): \(obstacleToServing)"
        return JobboardError(.unavailable, "node \(replica.id) \(reason)")
    }

    /// Only a leader knows for certain that no entry of a newer format is to come.
    mutating func leaveOldFormat() {
        guard replica.mayReconfigure, replica.configuration.format < oldestFormat else { return }
        guard isClusterNew || settings.upgrades else { return say(.tooOldToLead(state.machine.format)) }
        // A new cluster has no older version to go back to, so it doesn't wait for nodes that it has never met.
        guard isClusterNew || refusal(ofRaisingTo: oldestFormat) == nil else { return }
        let offers = replica.peers.compactMap { routes.gate.offers[$0] }
        propose(max(oldestFormat, offers.reduce(settings.newestFormat, min)))
    }

    /// Called on each tick.
    mutating func reportOldFormat() {
        let due = routes.gate.nextReport ?? turn.now.monotonic + Self.reportPause
        routes.gate.nextReport = due
        guard turn.now.monotonic >= due else { return }
        routes.gate.nextReport = nil
        if !isAboutToServe { say(.notServing(state.machine.format, reason: obstacleToServing)) }
    }

    private mutating func say(_ notice: Notice) {
        if exchange(&routes.gate.reported, with: notice) != notice { effects.append(.notice(notice)) }
    }

    private var obstacleToServing: String {
        guard settings.upgrades else { return "unless it is catching up, \(DataFormat.waysOn)" }
        let absent = replica.peers.filter { routes.gate.offers[$0] == nil || replica.isLeader && !isReachable($0) }
        guard absent.isEmpty else { return "waiting for \(absent.asNodes) to start with --upgrade" }
        guard replica.configuration.phase == .stable else { return "waiting for a change of members to end, or to be cancelled" }
        return replica.leader.map { "waiting for node \($0), the leader, to finalize" } ?? "waiting for a leader"
    }
}
