import DiskSimulation
import Consensus
import EventLog
import NodeEngine
import NodeStorage
import PeerProtocol
import WireFormat

/// Data folders that are replaced by old copies, and the handshakes between nodes that detect this.
extension SimulatedCluster {
    /// A real node's folder grows older every five minutes.
    static var growthPause: UInt64 { 600_000 }

    /// Does what the disk thread does from time to time: the folder grows older, and the peers are told. Sometimes an operator
    /// copies the folder then.
    mutating func growOlder(_ node: Int) throws {
        queue.plan(.growth(node: node), at: time + Self.growthPause)
        guard let log = nodes[node].log, time >= nodes[node].faults.freeAt else { return }
        let opening: OpeningMark
        do throws(EventLogError) {
            opening = try log.growOlder()
        } catch {
            return try diskFailed(node, error)
        }
        try step(node, [.grewOlder(opening)])
        keepCopy(of: node)
    }

    /// The node may have ended since it got the news.
    mutating func note(growth opening: OpeningMark, of peer: NodeID, at node: Int) throws {
        do throws(EventLogError) {
            _ = try nodes[node].log?.meet(peer.rawValue, grownTo: opening)
        } catch {
            try diskFailed(node, error)
        }
    }

    /// Sometimes keeps a copy of the folder as it is now.
    mutating func keepCopy(of node: Int) {
        guard plan.oldCopyEvery > 0, nodes[node].folder.hasBegun, !nodes[node].isDamaged, !nodes[node].disk.isCorrupt else {
            return
        }
        // The old copy of an only voter would lead without meeting any peer.
        if plan.memberChangeEvery > 0, !faults.mayChangeMembers || !nodes[node].isRunning || mayBeOnlyVoter(nodes[node].id) {
            return
        }
        if nodes[node].folder.keptCopy == nil || random.below(3) == 0 { nodes[node].folder.keptCopy = nodes[node].disk.copy() }
    }

    /// Kills the node and replaces its folder by the copy that was kept.
    ///
    /// Only if the folder has grown older since, and all peers have recorded that: otherwise they can't recognise the copy.
    mutating func putOldCopy(at node: Int) throws {
        guard nodes[node].isRunning, !nodes[node].isDamaged, let copy = nodes[node].folder.keptCopy, mayDamage(node) else {
            return
        }
        let id = nodes[node].id
        let newest = nodes[node].log!.history.newest
        let copied = EventLog.history(on: copy)?.newest
        guard copied != newest, nodes.allSatisfy({ $0.id == id || $0.openings?.met[id.rawValue] == newest || isGone($0) })
        else { return }
        report.coverage.add(copied?.number == newest?.number ? .runningCopies : .oldCopies)
        try loseProcess(node, withPower: false)
        nodes[node].disk.replace(with: copy)
        nodes[node].folder.replaceByOldCopy(knownBetterBy: inService.map { nodes[$0].id })
        loseNotes(of: node)
        trace.note(time, "the folder of node \(id) is replaced by an old copy")
        note(0x59, UInt64(node), time)
    }

    /// The node may have lost its record of the openings of its peers' folders.
    mutating func loseNotes(of node: Int) {
        for other in nodes.indices { nodes[other].folder.knownBetterBy.remove(nodes[node].id) }
    }

    /// Whether two nodes have completed a handshake, so that messages between them arrive. If not, plans one.
    mutating func haveMet(_ node: Int, _ other: Int) -> Bool {
        guard !network.haveMet(node, other) else { return true }
        if network.beginGreeting(node, other) {
            queue.plan(.greeting(node, other), at: time + 1 + random.below(2 * plan.delay))
        }
        return false
    }

    /// Each node tells the other which opening of its folder it met last, and records the current one before any other message.
    mutating func greet(_ node: Int, _ other: Int) throws {
        network.endGreeting(node, other)
        let isCut = network.cutLinks.contains(link(node, other)) || network.cutLinks.contains(link(other, node))
        guard !isCut, let first = nodes[node].openings, let second = nodes[other].openings else { return }
        if plan.memberChangeEvery > 0, try !agreeOnCluster(node, other) { return }
        let firstID = nodes[node].id
        let secondID = nodes[other].id
        let meeting = Meeting(
            own: first.own, isMetAs: second.met[firstID.rawValue], other: second.own, met: first.met[secondID.rawValue])
        if case .lacks = meeting {
            try requireOneHistory(node, other, knowsBetter: true)
        } else {
            try requireOneHistory(node, other, knowsBetter: false)
            try requireOneHistory(other, node, knowsBetter: meeting != .isFine)
        }
        switch meeting {
        case .isFine:
            for (one, peer) in [(node, secondID), (other, firstID)] where nodes[one].folder.oldCopy == .believed {
                guard !nodes[one].folder.knownBetterBy.contains(peer) else {
                    throw Violation("node \(peer) accepts an old copy of the folder of node \(nodes[one].id) as current")
                }
            }
        case .lacks(let opening): return try findOldCopy(at: node, opening)
        case .otherLacks(let opening): return try findOldCopy(at: other, opening)
        }
        guard try note(second.own, of: secondID, at: node), try note(first.own, of: firstID, at: other) else { return }
        network.meet(node, other)
        try exchangeFormats(node, other)
    }

    /// The simulated operator never founds a second cluster, so no fault may make a node stop, or take a peer for a rival.
    private func requireOneHistory(_ node: Int, _ peer: Int, knowsBetter: Bool) throws {
        func facts(_ node: Int) -> PeerFacts {
            var facts = PeerFacts(membership: Digest(high: 0, low: 0), members: [], epoch: 0)
            facts.nodeHistory = nodes[node].engine.flatMap { NodeHistory($0.replica, cluster: "simulated", generation: 0) }
            return facts
        }
        var rivals = Rivals(of: nodes[node].id)
        let encounter = Rivals.Encounter(isDialled: true, knowsBetter: knowsBetter)
        let verdict = rivals.meet(nodes[peer].id, facts(peer), ours: facts(node), encounter, now: time)
        guard verdict == .isFine else {
            throw Violation("node \(nodes[node].id) takes node \(nodes[peer].id) for another cluster: \(verdict)")
        }
    }

    /// False if the disk failed.
    private mutating func note(_ openings: OpeningHistory, of peer: NodeID, at node: Int) throws -> Bool {
        guard let newest = openings.newest else { return true }
        do {
            try nodes[node].meet(peer, newest)
            return true
        } catch let error as EventLogError {
            try diskFailed(node, error)
            return false
        }
    }

    private mutating func findOldCopy(at node: Int, _ opening: OpeningMark) throws {
        guard nodes[node].hasLost else {
            throw Violation("node \(nodes[node].id) is told that its folder is an old copy, but it is not")
        }
        report.coverage.add(.oldCopiesFound)
        trace.note(time, "node \(nodes[node].id) is told that its folder lacks opening \(opening.number) at age \(opening.age)")
        try loseProcess(node, withPower: false)
        // The node may be killed before it records that. Its peers then tell it again.
        if random.below(4) > 0 { nodes[node].folder.lacking = opening }
    }
}
