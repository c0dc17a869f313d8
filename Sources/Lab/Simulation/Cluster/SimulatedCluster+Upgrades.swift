import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeEngine
import NodeStorage
import WireFormat

/// Nodes change their versions while the cluster's format rises.
///
/// A node of an earlier version is the same code with other formats. The real one closes a stream that brings something newer;
/// this one hears nothing from a node whose folder has a newer format.
extension SimulatedCluster {
    /// Data of an old format has at least this many events before the operator begins.
    private static let oldEvents: UInt64 = 12

    /// Restarts the node with another version, or asks every node to raise the format.
    mutating func upgrade(_ node: Int) throws {
        let machine = checker.reference.state.machine
        guard !plan.hasOldData || machine.lastPosition >= Self.oldEvents else { return }
        switch random.below(16) {
        case 0:
            // Only a folder that is known to allow it: nothing else models the old version's refusal.
            guard nodes[node].installed.formats.upperBound > plan.firstFormat, node < setup.voters.count,
                let format = EventLog.format(on: nodes[node].disk.copy()), format <= plan.firstFormat
            else { return }
            report.coverage.add(.downgrades)
            try install(plan.firstProgram, at: node)
        case 1 where plan.hasOldData && machine.format < .oldestServed:
            guard let format = EventLog.format(on: nodes[node].disk.copy()), format <= .oldestServed else { return }
            try install(plan.firstFormat ... .oldestServed, at: node)
        // Without the flag, it stands for a node that has joined because it couldn't tell the cluster's format.
        case let dice where dice <= 8: try install(.oldestServed ... .newest, upgrades: dice > 2, at: node)
        default:
            let client = ClientReference(connection: Self.operatorConnection, request: 1)
            let request = EngineInput.request(client, .raiseFormat(DataFormat.newest.rawValue))
            // With old data, that is left to the nodes.
            for node in nodes.indices where machine.format >= .oldestServed {
                try step(node, [.connectionOpened(client.connection), request, .connectionClosed(client.connection)])
            }
        }
    }

    mutating func install(_ formats: ClosedRange<DataFormat>, upgrades: Bool = false, at node: Int) throws {
        // The flag matters only with old data, but is often left in place.
        let needsFlag = upgrades && !nodes[node].installed.upgrades && checker.reference.state.machine.format < .oldestServed
        guard nodes[node].installed.formats != formats || needsFlag && plan.hasOldData else { return }
        trace.note(time, "node \(nodes[node].id) gets the version with formats \(formats)\(upgrades ? " and --upgrade" : "")")
        try loseProcess(node, withPower: false)
        nodes[node].installed.formats = formats
        nodes[node].installed.upgrades = upgrades
        // Sooner than after a crash.
        queue.plan(.start(node: node), at: time + 1000 * random.below(200))
    }

    /// The leader has refused the cluster's format and exits. The operator follows its advice.
    mutating func refusedOldFormat(at node: Int) throws {
        guard plan.hasOldData else { throw Violation("node \(nodes[node].id) takes a new cluster for an old one") }
        nodes[node].installed.upgrades = true
        queue.plan(.kill(node: node), at: time)
    }

    func understands(_ node: Int, _ sender: Int) -> Bool {
        let versions = [node, sender].map { nodes[$0].installed.formats.upperBound }
        let refuseEachOther = versions.contains(.newest) && versions.contains { $0 < .oldestServed }
        return versions[0] >= nodes[sender].format && !refuseEachOther
    }

    /// No client is served in a format that is too old for the node's version: it gets no answer about the boards, and no command
    /// is logged.
    mutating func checkServing(_ effects: [EngineEffect], of engine: Engine, at node: Int) throws {
        let format = engine.state.machine.format
        guard format < nodes[node].installed.formats.lowerBound else { return }
        for effect in effects {
            switch effect {
            case .reply(_, .failed): if format > .one { report.coverage.add(.refusalsInOldFormats) }
            case .reply(_, .elsewhere), .reply(_, .otherTerm), .reply(_, .status), .reply(_, .ready): break
            case .reply(_, let response):
                throw Violation("node \(nodes[node].id) serves a client in format \(format): \(response)")
            case .persist(let write) where engine.replica.isLeader:
                guard write.entries.contains(where: { $0.kind == .commands && $0.term == engine.replica.term }) else { break }
                throw Violation("node \(nodes[node].id) logs commands in format \(format)")
            default: break
            }
        }
    }

    /// Two nodes have completed a handshake.
    mutating func exchangeFormats(_ node: Int, _ other: Int) throws {
        for (own, peer) in [(node, other), (other, node)] {
            faults.offers[link(own, peer)] = nodes[peer].installed.formats.upperBound
            // A paused process reads the hello before any message that follows it.
            let pausedUntil = exchange(&nodes[own].faults.pausedUntil, with: 0)
            try step(own, [.peerOffers(nodes[peer].id, nodes[peer].installed.formats.upperBound)])
            nodes[own].faults.pausedUntil = pausedUntil
        }
    }

    /// A leader may raise the format only if it and all its peers have offered the format. A new cluster doesn't wait for nodes
    /// that it has never met.
    mutating func checkFormat(of write: LogWrite, by leader: Replica, at node: Int) throws {
        guard leader.isLeader, let entry = write.entries.last(where: { $0.kind == .configuration && $0.term == leader.term }),
            let format = entry.configuration?.format, format > leader.members.logged.committed.format
        else { return }
        report.coverage.add(.formatsRaised)
        let isNew = leader.log.nextCommand == 0 && leader.members.logged.committed.format == .one
        // Machines that wait to be added are not asked.
        for peer in nodes.indices where leader.configuration.members.contains(nodes[peer].id) {
            let offer = peer == node ? nodes[node].installed.formats.upperBound : faults.offers[link(node, peer)]
            guard offer ?? .one < format, !isNew || hasMet(peer, offering: offer, at: node) else { continue }
            throw Violation("node \(leader.id) raises the format, which node \(nodes[peer].id) has not offered")
        }
    }

    /// Whether the node's current process has got this offer, from a version that it works with.
    private func hasMet(_ peer: Int, offering offer: DataFormat?, at node: Int) -> Bool {
        network.haveMet(node, peer) && offer ?? .one >= nodes[node].installed.formats.lowerBound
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
