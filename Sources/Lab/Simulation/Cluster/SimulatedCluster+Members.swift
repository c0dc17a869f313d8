import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeEngine
import NodeStorage
import WireFormat

/// An operator adds, replaces and removes nodes during all other faults. Cluster files reach the nodes late, and the operator
/// skips the command's check that new nodes are connected.
extension SimulatedCluster {
    static let maxNodes = 11

    /// The nodes that run or will run again.
    var inService: [Int] { nodes.indices.filter { nodes[$0].installed.isInService } }

    func isRemoved(_ id: NodeID) -> Bool { checker.members.committed.removed.contains(id) }
    func isGone(_ node: SimulatedNode) -> Bool { !node.installed.isInService && isRemoved(node.id) }

    /// A node for a client to try.
    mutating func anyServer() -> Int {
        let known = plan.memberChangeEvery > 0 ? inService.filter { $0 < setup.voters.count || nodes[$0].folder.hasBegun } : []
        return known.isEmpty ? Int(random.below(UInt64(nodes.count))) : known[Int(random.below(UInt64(known.count)))]
    }

    /// Whether any configuration that is not outdated has or wants this node as its only voter.
    func mayBeOnlyVoter(_ id: NodeID) -> Bool {
        let own = nodes[Int(id.rawValue) - 1].engine?.replica.members.logged
        let all = checker.members.current + [own?.committed, own?.pending].compactMap(\.self)
        return all.contains { ($0.voterSets + [$0.wanted]).contains([id]) }
    }

    mutating func changeMembers(_ node: Int) throws {
        if nodes.allSatisfy({ $0.isRunning && $0.format >= .oldestServed }) { faults.mayChangeMembers = true }
        guard faults.mayChangeMembers else { return }
        for other in inService where random.below(3) > 0 { try updateFile(of: other) }
        let leaders = nodes.indices.filter { nodes[$0].engine?.replica.isLeader == true }
        guard let leader = leaders.randomElement(using: &random), let view = nodes[leader].engine?.replica.configuration else {
            return
        }
        switch random.below(24) {
        case 0 where view.phase == .catchingUp: try ask(leader, for: view.voters, seen: view.index)
        case 1:
            // An undetected old copy and a removed node could be a majority of an old configuration.
            guard let gone = nodes.indices.filter({ isGone(nodes[$0]) }).randomElement(using: &random),
                nodes.allSatisfy({ $0.folder.oldCopy != .believed })
            else { return }
            trace.note(time, "node \(nodes[gone].id), which was removed, is started again")
            nodes[gone].installed.isInService = true
            queue.plan(.start(node: gone), at: time + 1)
        case 2 where view.voters.count > 1 && nodes.allSatisfy { $0.installed.isInService || isRemoved($0.id) }:
            try retire(node, "dies until the faults end")
        default: if view.phase == .stable { try beginChange(of: view, at: leader) }
        }
    }

    private mutating func beginChange(of view: Configuration, at leader: Int) throws {
        var wanted = view.voters.shuffled(using: &random)
        // A dead node goes first.
        let alive = inService.map { nodes[$0].id }
        wanted = wanted.filter(alive.contains) + wanted.filter { !alive.contains($0) }
        let (added, removed) = [(2, 0), (0, 2), (1, 1), (1, 1), (2, 2), (3, 1)][Int(random.below(6))]
        guard removed <= wanted.count, Configuration.allows(voters: wanted.count + added - removed) else { return }
        let waiting = inService.filter { !nodes[$0].folder.hasBegun }.map { nodes[$0].id }
            .filter { !view.members.contains($0) && !view.removed.contains($0) }
        guard waiting.count >= added else { return addNode() }
        wanted = wanted.dropLast(removed) + waiting.prefix(added)
        if wanted.count == 1, let only = nodes.first(where: { $0.id == wanted[0] }), only.hasLost, only.folder.hasBegun { return }
        try ask(leader, for: wanted, seen: view.index)
    }

    private mutating func ask(_ leader: Int, for voters: [NodeID], seen: LogIndex) throws {
        trace.note(time, "node \(nodes[leader].id) is asked for the voters \(voters)")
        let client = ClientReference(connection: Self.operatorConnection, request: 1)
        let request = EngineInput.request(client, .changeMembers(MemberChange(voters: voters.map(\.rawValue), seen: seen)))
        try step(leader, [.connectionOpened(client.connection), request, .connectionClosed(client.connection)])
    }

    mutating func addNode() {
        guard nodes.count < Self.maxNodes else { return }
        let id = NodeID(UInt64(nodes.count + 1))
        let node = nodes.count
        nodes.append(Self.node(id, file: currentFile(for: id), seed: report.seed, plan, setup.workload, &random))
        trace.note(time, "node \(id) is installed")
        if setup.workload.hasShortArchives, phase == .faulty, random.below(4) > 0 { shorten(node, for: 10_000_000) }
        queue.plan(.start(node: node), at: time + 1)
        queue.plan(.tick(node: node), at: time + 1000)
        if plan.oldCopyEvery > 0 { queue.plan(.growth(node: node), at: time + Self.growthPause) }
    }

    private func currentFile(for id: NodeID) -> [NodeID] { Set(nodes.filter { !isGone($0) }.map(\.id) + [id]).sorted() }

    /// Installs the current file and sends SIGHUP.
    mutating func updateFile(of node: Int) throws {
        let file = currentFile(for: nodes[node].id)
        guard file != nodes[node].installed.file, time >= nodes[node].faults.pausedUntil else { return }
        nodes[node].installed.file = file
        guard let repair = nodes[node].repair.take() else { return try step(node, [.addresses(nodes[node].addresses)]) }
        repair.close()
        try start(node)
    }

    private mutating func retire(_ node: Int, _ why: String) throws {
        trace.note(time, "node \(nodes[node].id) \(why)")
        try loseProcess(node, withPower: false)
        nodes[node].installed.isInService = false
    }

    /// The first part of a handshake between two running processes. Returns false if it ends there.
    mutating func agreeOnCluster(_ first: Int, _ second: Int) throws -> Bool {
        let pairs = [(first, second), (second, first)]
        let dialled = pairs.count { nodes[$0].installed.file.contains(nodes[$1].id) }
        guard dialled > 0 else { return false }
        guard nodes[first].cluster == nodes[second].cluster else {
            for (node, peer) in pairs {
                guard nodes[peer].format >= .two, let theirs = nodes[peer].cluster else { continue }
                try advanceRepair(node) { repair, _ in try repair.heard(of: theirs) }
            }
            return false
        }
        for (node, peer) in pairs where nodes[peer].engine?.state.configuration?.removed.contains(nodes[node].id) == true {
            report.coverage.add(.nodesRemoved)
            try retire(node, "learns that it was removed")
            return false
        }
        return dialled == 2
    }

    /// A real node reconnects whenever it reopens its folder. Here handshakes outlive a repair, unless they named other founders.
    mutating func dropOutdatedHandshakes(of node: Int) {
        for other in nodes.indices where network.haveMet(node, other) && nodes[node].cluster != nodes[other].cluster {
            network.part(node, other)
        }
    }

    /// When the faults end, dead members come back and every node gets the current file.
    mutating func returnToService(_ node: Int) throws {
        guard !isGone(nodes[node]) else { return }
        nodes[node].installed.isInService = true
        if faults.mayChangeMembers { try updateFile(of: node) }
    }

    /// Every change must be completed, and every removed node must stop. The operator cancels only a change that waits for a
    /// clock or for memory, and stops the nodes that were never added.
    mutating func finishChanges(until deadline: UInt64) throws {
        while time < deadline {
            try advance(until: time + 50_000)
            guard let leader, leader.configuration == checker.members.committed, leader.commit >= checker.committed.count else {
                continue
            }
            let configuration = leader.configuration
            let isStuck = leader.obstacles(to: configuration.wanted).contains {
                if case .clock = $0.trouble { true } else { $0.trouble == .shortOfMemory }
            }
            if isStuck { try ask(Int(leader.id.rawValue) - 1, for: configuration.voters, seen: configuration.index) }
            guard configuration.phase == .stable, !inService.contains(where: { isRemoved(nodes[$0].id) }) else { continue }
            for node in inService where !configuration.isVoter(nodes[node].id) { try retire(node, "was never added") }
            return
        }
        throw Violation("the change of members is not complete in time after all faults ended:\n\(description)")
    }
}
