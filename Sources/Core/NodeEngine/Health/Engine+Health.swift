import BoardState
package import Consensus
import PeerProtocol
import WireFormat

// Connects the `HealthMonitor` with the peers, the replica and the node's status.
extension Engine {
    /// Called on each tick.
    mutating func tendHealth() {
        guard health.tick(now: turn.now.monotonic) else { return }
        guard !replica.peers.isEmpty || !health.findings.isEmpty else { return }
        let before = (findings: health.findings, avoided: health.avoided)
        health.readDelay = details.searches.readDelay(now: turn.now.monotonic)
        let storesNothing = replica.awaitsSnapshot || declinesEntries
        let report = health.update(replica, headroom: storesNothing ? .exhausted : replica.headroom, now: turn.now.monotonic)
        for peer in replica.peers {
            guard let format = routes.gate.offers[peer] else { continue }
            let (copy, channels) = health.address(report, to: peer, offering: format)
            let frame = PeerFrame(from: replica.id, hearsDatagrams: false, message: .health(copy))
            for channel in channels { effects.append(.send(to: peer, frame, via: channel)) }
        }
        if health.avoided != before.avoided { drive(.sick(health.avoided)) }
        if health.rooms.choice != replica.fitness.choice { drive(.leaderChoice(health.rooms.choice)) }
        if replica.peers.contains(where: { routes.gate.offers[$0] != nil }), health.isProbeDue(replica) { drive(.probeDisk) }
        for finding in health.findings where !before.findings.contains(finding) {
            effects.append(.notice(.health(finding.node, finding.sickness)))
        }
        for node in before.findings.map(\.node) where !health.findings.contains(where: { $0.node == node }) {
            effects.append(.notice(.health(node, nil)))
        }
    }

    mutating func take(_ frame: PeerFrame, via channel: PeerChannel) {
        if case .health(let report) = frame.message {
            guard replica.peers.contains(frame.from) else { return }
            health.take(report, from: frame.from, via: channel, now: turn.now.monotonic)
        } else {
            routes.heard(frame, via: channel, now: turn.now.monotonic)
        }
        if declinesEntries, case .appendEntries(let append) = frame.message, !append.entries.isEmpty { return }
        drive(.message(from: frame.from, frame.message))
    }

    /// With its details files far behind, a follower lags instead of filling its memory. The leader sends the entries again.
    private var declinesEntries: Bool { details.isBehind && details.cache.unwrittenBytes > 2 * settings.details.unwrittenBytes }

    /// This node is sick, and the cluster can do without it.
    package var isAvoided: Bool { health.avoided.contains(replica.id) }

    package func sickness(of node: NodeID) -> Sickness? { health.findings.first { $0.node == node }?.sickness }

    var healthStatus: HealthStatus {
        HealthStatus(
            sick: health.findings.map { HealthStatus.SickNode(node: $0.node.rawValue, sickness: $0.sickness) },
            hasHealthyMajority: !health.avoided.isEmpty || health.findings.isEmpty)
    }
}
