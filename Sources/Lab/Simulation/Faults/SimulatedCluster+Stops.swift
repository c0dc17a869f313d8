import BoardRules
import Consensus
import DiskSimulation
import NodeEngine
import WireFormat

// The steps of a `StopTrial` or `TakeoverTrial`. It has no clients but an operator, who keeps writing. Times are in microseconds.
extension SimulatedCluster {
    /// A silent stream is noticed after six election timeouts.
    private static let noticingTime: UInt64 = 3_500_000

    /// Returns the node that leads.
    mutating func start() throws -> Int {
        // A tiny limit would refuse the writes.
        for node in nodes.indices { nodes[node].installed.memoryBytes = 0 }
        planStarts()
        guard try commitsAgain(), let leader else { throw Violation("a healthy cluster commits nothing:\n\(description)") }
        return Int(leader.id.rawValue) - 1
    }

    mutating func cut(_ cuts: [StopTrial.Cut], countedFrom first: Int) throws {
        for cut in cuts {
            let link = link((first + cut.from) % nodes.count, (first + cut.to) % nodes.count)
            switch cut.kind {
            case .everything: network.cutLinks.insert(link)
            case .stream: network.cutStreams.insert(link)
            case .datagrams: network.cutDatagrams.insert(link)
            }
        }
        try keepWriting(for: Self.noticingTime + random.below(500_000))
    }

    /// Takes all space of a disk, its reserve too, and writes until its node is short of space. `isWholly`: otherwise
    /// there is enough left for snapshots, so that the node goes on storing entries.
    mutating func exhaustDisk(of node: Int, isWholly: Bool) throws {
        try nodes[node].disk.setReservedSpace(0)
        nodes[node].disk.capacity = isWholly ? 0 : nodes[node].disk.usedSpace + setup.segmentBytes
        nodes[node].details.wasFull = true
        for _ in 0..<100 where nodes[node].engine?.replica.headroom ?? .ample > (isWholly ? .exhausted : .reserve) {
            try keepWriting(for: 50_000)
        }
        guard nodes[node].engine?.replica.headroom.isShort == true else {
            throw Violation("node \(nodes[node].id) has room on a full disk:\n\(description)")
        }
    }

    /// A real node also adds what it knows of its sockets. Here all seem open, as behind a filter that drops packets silently.
    var statuses: [NodeStatus] {
        nodes.compactMap(\.engine?.status).map { status in
            var status = status
            for member in status.members.indices { status.members[member].reachable = true }
            return status
        }
    }

    /// Stops the node for good, by SIGTERM or by a kill. Returns whether the others go on committing.
    mutating func survivesStop(of node: Int) throws -> Bool {
        if random.below(2) == 0 {
            try step(node, [.shutdown])
            try advance(until: time + random.below(20_000))
        }
        // The last entry reaches only some nodes, so that their logs differ.
        try write()
        try advance(until: time + random.below(2 * plan.delay))
        nodes[node].installed.isInService = false
        try loseProcess(node, withPower: false)
        // A leader that can't last has stepped down by then.
        try keepWriting(for: 2_000_000)
        return try commitsAgain()
    }

    /// Whether an entry that no node has yet is committed in time.
    mutating func commitsAgain() throws -> Bool {
        let last = nodes.compactMap(\.engine?.replica.log.lastIndex).max() ?? 0
        let end = time + 1000 * Self.leaderBound
        while time < end {
            try keepWriting(for: 100_000)
            if let leader, leader.commit > last { return true }
        }
        return false
    }

    mutating func keepWriting(for duration: UInt64) throws {
        let end = time + duration
        while time < end {
            try write()
            try advance(until: min(end, time + 250_000))
        }
    }

    /// Opens a session at each node that thinks it leads, which takes an entry.
    private mutating func write() throws {
        let client = ClientReference(connection: Self.operatorConnection, request: 1)
        for node in nodes.indices where nodes[node].engine?.replica.isLeader == true {
            let token = SessionToken(high: random.next(), low: random.next())
            let request = Request.session(local: 1, token, ttlMilliseconds: 60_000, resumed: false)
            try step(
                node, [.connectionClosed(client.connection), .connectionOpened(client.connection), .request(client, request)])
        }
    }

    /// The links that are cut, by the nodes' ids.
    var cutsText: String {
        let kinds = [("", network.cutLinks), (" (TCP)", network.cutStreams), (" (UDP)", network.cutDatagrams)]
        return kinds.flatMap { kind, links in links.sorted().map { "\($0 / 16 + 1) to \($0 % 16 + 1)\(kind)" } }
            .joined(separator: ", ")
    }
}
