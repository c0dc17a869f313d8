import CommandSupport
import Consensus
import Jobboard

// What each fault does, and how it ends.
extension FaultInjector {
    /// Enough posts of a large job to fill more than two segments.
    private static let largePosts = 100
    /// Enough posts for the running nodes to take two snapshots and release the log before them.
    private static let manyLargePosts = 130
    private static let longestGrowth: Duration = .seconds(12)

    mutating func perform(_ episode: Episode) async throws {
        let order = victims(episode)
        let majority = order.count / 2 + 1
        switch episode.fault {
        case .kill(let victims): try await kill(Self.some(victims, order), episode)
        case .stop(let victims): try await stop(Self.some(victims, order), episode)
        case .restartLoop: try await restartLoop(order[0], episode)
        case .cut(let shape):
            notes.count(shape)
            try await cut(shape.cuts(order[0], Array(order.dropFirst())), "\(shape.rawValue), node \(order[0])", episode.lasts)
        case .unseenDeath: try await unseenDeath(order[0], episode)
        case .deathInTwoParts:
            notes.count(.halves)
            let cuts = CutShape.halves.cuts(order[0], Array(order.dropFirst()))
            let victim = order[order.count - Int(episode.luck % UInt64(majority)) - 1]
            try await change(cuts, "two parts, node \(order[0]) in the smaller one; killed node \(victim)")
            await nodes.kill([victim])
            try await rest(episode.lasts)
            try nodes.restart([victim])
            try await change(LinkCuts(), "all links restored, node \(victim) restarted")
        case .diskFull: try await fillDisk(order[0], episode)
        case .leftBehind: try await leaveBehind(order[0], episode)
        case .members(let change): try await changeMembers(change, order, episode)
        }
    }

    private func victims(_ episode: Episode) -> [Int] {
        let voters = harness.voters
        // Voters beyond the usual number come last.
        let order = episode.order.map { voters[$0 - 1] } + voters.dropFirst(episode.order.count)
        guard episode.prefersLeader, let leader = pulse.leader, order.contains(leader) else { return order }
        return [leader] + order.filter { $0 != leader }
    }

    private static func some(_ victims: Fault.Victims, _ order: [Int]) -> [Int] {
        switch victims {
        case .one: [order[0]]
        case .minority: Array(order.prefix((order.count - 1) / 2))
        case .all: order
        }
    }

    func names(_ victims: [Int]) -> String {
        (victims.count == 1 ? "node " : "nodes ")
            + victims.map { "\($0)" + ($0 == pulse.leader ? " (leader)" : "") }.joined(separator: ", ")
    }

    private func kill(_ victims: [Int], _ episode: Episode) async throws {
        notes.tell("SIGKILL to \(names(victims))")
        await nodes.kill(victims)
        try await rest(episode.lasts)
        try nodes.restart(victims)
        notes.tell("started \(names(victims))")
    }

    private func stop(_ victims: [Int], _ episode: Episode) async throws {
        notes.tell("SIGSTOP to \(names(victims))")
        nodes.stop(victims)
        try await rest(episode.lasts)
        nodes.resume(victims)
        notes.tell("SIGCONT to \(names(victims))")
    }

    private func restartLoop(_ node: Int, _ episode: Episode) async throws {
        let times = 3 + Int(episode.luck % 3)
        notes.tell("\(names([node])) is killed and restarted \(times) times")
        for time in 0..<times {
            await nodes.kill([node])
            try nodes.restart([node])
            // Often short enough to interrupt the node's recovery.
            try await rest(.milliseconds(Int64((episode.luck >> (8 * UInt64(time))) % 600)))
        }
    }

    private mutating func cut(_ cuts: LinkCuts, _ what: String, _ time: Duration) async throws {
        try await change(cuts, "cut: \(what)")
        try await rest(time)
        try await change(LinkCuts(), "all links restored")
    }

    private mutating func change(_ cuts: LinkCuts, _ what: String) async throws {
        let network = harness.network
        precondition(network != nil, "there is no private network to cut")
        if !cuts.cuts.isEmpty {
            notes.tell(what)
            measure(with: cuts)
        }
        try network?.apply(cuts)
        // Links work again only once the packet filters have changed, so measure from then on.
        measure(with: cuts)
        if cuts.cuts.isEmpty { notes.tell(what) }
    }

    private mutating func measure(with cuts: LinkCuts) {
        self.cuts = cuts
        meter.connected(cuts.hasConnectedMajority(of: harness.voters.count, up: nodes.up))
    }

    private mutating func unseenDeath(_ node: Int, _ episode: Episode) async throws {
        notes.count(.clients)
        var cuts = CutShape.clients.cuts(node, [])
        try await change(cuts, "clients cut off from \(names([node])), which then dies")
        try await rest(.milliseconds(300))
        await nodes.kill([node])
        // Wait until the node's kernel has stopped telling the clients that their connections are closed.
        try await rest(episode.lasts + .seconds(2))
        try nodes.restart([node])
        cuts = LinkCuts()
        try await change(cuts, "all links restored")
    }

    /// Fills the disk and posts a large job meanwhile, so that the log needs a new segment.
    private func fillDisk(_ node: Int, _ episode: Episode) async throws {
        let disk = harness.disks[node - 1]
        nodes.setFull(true, node)
        let filled = try disk.fill()
        notes.count(.diskFull)
        notes.tell(
            "the disk of \(names([node])) is full (\(Figures.bytes(filled)) of ballast); a large job is posted repeatedly")
        let posts = try await postLarge(Self.largePosts, episode, notAt: node) { nodes.hasEnded(node) }
        let end = nodes.hasEnded(node) ? "it exited" : "it is still running"
        notes.tell("\(posts) large posts later \(end)")
        try await rest(episode.lasts)
        disk.empty()
        nodes.setFull(false, node)
        notes.tell("the disk of node \(node) has free space again")
    }

    /// Keeps a node down until the other logs no longer have the entries that it lacks, so that it needs a peer's snapshot.
    private func leaveBehind(_ node: Int, _ episode: Episode) async throws {
        notes.count(.leftBehind)
        notes.tell("SIGKILL to \(names([node])) until the other nodes have compacted their logs")
        await nodes.kill([node])
        let posts = try await postLarge(Self.manyLargePosts, episode, notAt: node) { false }
        try nodes.restart([node])
        notes.tell("\(posts) large posts later node \(node) is restarted")
    }

    /// Posts until `most` posts were made, the time is up or `isEnough` returns true. Returns the number of posts. The client
    /// does not connect to `victim` first.
    private func postLarge(
        _ most: Int, _ episode: Episode, notAt victim: Int, until isEnough: () -> Bool
    ) async throws -> Int {
        let client = try harness.makeClient(beginningWith: harness.voters[0] == victim ? 1 : 0, timeout: .seconds(2))
        var probe = ChaosProbe("large", client, recorder, seed: episode.luck)
        var posts = 0
        let deadline = ContinuousClock.now + Self.longestGrowth
        while posts < most, !isEnough(), .now < deadline {
            posts += 1
            await probe.postLarge()
            try Task.checkCancellation()
        }
        await client.shutdown()
        return posts
    }
}
