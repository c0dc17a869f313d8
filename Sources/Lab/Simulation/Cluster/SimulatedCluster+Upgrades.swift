import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeEngine
import NodeStorage
import WireFormat

/// Nodes change their versions while the cluster's format rises.
///
/// A node of the old version is the same code with an older `newestFormat`. The real one closes a stream that brings something
/// newer; this one hears nothing from a node whose folder has a newer format.
extension SimulatedCluster {
    /// Restarts the node with the new or the old version, or asks every node to raise the format.
    mutating func upgrade(_ node: Int) throws {
        switch plan.firstFormat == .newest ? 15 : random.below(16) {
        case 0:
            // Only a folder that is known to allow it: nothing else models the old version's refusal.
            guard nodes[node].installed.newestFormat > plan.firstFormat, node < setup.voters.count,
                let format = EventLog.format(on: nodes[node].disk.copy()), format <= plan.firstFormat
            else { return }
            report.coverage.add(.downgrades)
            try install(plan.firstFormat, at: node)
        case 1...8: try install(.newest, at: node)
        default:
            let client = ClientReference(connection: Self.operatorConnection, request: 1)
            let request = EngineInput.request(client, .raiseFormat(DataFormat.newest.rawValue))
            for node in nodes.indices {
                try step(node, [.connectionOpened(client.connection), request, .connectionClosed(client.connection)])
            }
        }
    }

    mutating func install(_ format: DataFormat, at node: Int) throws {
        guard nodes[node].installed.newestFormat != format else { return }
        trace.note(time, "node \(nodes[node].id) gets the version with format \(format)")
        try loseProcess(node, withPower: false)
        nodes[node].installed.newestFormat = format
        // Sooner than after a crash.
        queue.plan(.start(node: node), at: time + 1000 * random.below(200))
    }

    func understands(_ node: Int, _ sender: Int) -> Bool {
        nodes[node].installed.newestFormat >= nodes[sender].format
    }

    /// Two nodes have completed a handshake.
    mutating func exchangeFormats(_ node: Int, _ other: Int) throws {
        for (own, peer) in [(node, other), (other, node)] {
            faults.offers[link(own, peer)] = nodes[peer].installed.newestFormat
            // A paused process reads the hello before any message that follows it.
            let pausedUntil = exchange(&nodes[own].faults.pausedUntil, with: 0)
            try step(own, [.peerOffers(nodes[peer].id, nodes[peer].installed.newestFormat)])
            nodes[own].faults.pausedUntil = pausedUntil
        }
    }

    /// A leader may raise the format only if it and all its peers have offered the format.
    mutating func checkFormat(of write: LogWrite, by leader: Replica, at node: Int) throws {
        guard leader.isLeader, let entry = write.entries.last(where: { $0.kind == .configuration && $0.term == leader.term }),
            let format = entry.configuration?.format, format > leader.members.logged.committed.format
        else { return }
        report.coverage.add(.formatsRaised)
        // Machines that wait to be added are not asked.
        for peer in nodes.indices where leader.configuration.members.contains(nodes[peer].id) {
            let offer = peer == node ? nodes[node].installed.newestFormat : faults.offers[link(node, peer)]
            guard offer ?? .one < format else { continue }
            throw Violation("node \(leader.id) raises the format, which node \(nodes[peer].id) has not offered")
        }
    }

    /// If the disk fails, the process ends, and with it the write that was to follow.
    mutating func raiseFolder(of node: Int, to format: DataFormat) throws {
        do throws(EventLogError) {
            try nodes[node].log?.raise(to: format)
        } catch {
            try diskFailed(node, error)
        }
    }
}
