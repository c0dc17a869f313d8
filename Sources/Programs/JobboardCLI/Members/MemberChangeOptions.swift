import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import NodeEngine
import WireFormat

/// The options and the steps that all changes of members share.
struct MemberChangeOptions: ParsableArguments {
    /// A refusal may only mean that a node is just connecting, or that the leader is new.
    private static let refusalTimeout = Duration.seconds(3)
    /// Kubernetes takes minutes to deliver a new cluster file, and more to start the new pods.
    private static let arrivalTimeout = Duration.seconds(600)
    private static let pause = Duration.milliseconds(50)

    @OptionGroup var confirmation: ConfirmationOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    /// `voters`: returns the voters that the cluster should have. Without `waits`, only --timeout makes it wait for new nodes.
    func change(waits: Bool = false, to voters: (MembershipStatus) throws(CommandFailure) -> [UInt64]) async throws {
        let reports = try await ClusterStatus.ask(cluster)
        if let failure = ClusterStatus.failure(reports) { throw failure }
        guard let members = ClusterStatus.bestInformed(ClusterStatus.serving(reports))?.membership else {
            throw CommandFailure(.unavailable, code: "unavailable", "no node knows the members yet; see 'jobboard status'")
        }
        let wanted = Set(try voters(members)).sorted()
        guard !wanted.contains(0) else { throw CommandFailure.usage("node ids must be at least 1") }
        let change = MemberChange(voters: wanted, seen: members.index)
        let isNew = wanted != members.wanted
        if isNew || members.phase != .stable {
            let isDone = try await cluster.withClient { client in
                var watch = Watch(addresses: reports.map(\.address), client: client)
                if isNew {
                    let limit: Duration = ClusterOptions.isTimeoutGiven ? cluster.timeout : waits ? Self.arrivalTimeout : .zero
                    try await check(change, adding: wanted.filter { members.role(of: $0) == .outside }, within: limit, &watch)
                    let warnings = await watch.cost(of: wanted)?.warnings ?? []
                    for warning in warnings { Console.warn(warning) }
                    // The question is asked at the terminal, where the warnings may not be.
                    let risk = warnings.isEmpty ? "" : ", at the risk of losing finished jobs or events"
                    guard try confirmation.allows(Self.plan(members, wanted) + risk) else { return false }
                    try await send(change, client)
                } else if confirmation.dryRun {
                    return try confirmation.allows("wait for the change to \(wanted.asNodes), which is in progress")
                }
                try await wait(for: change, &watch)
                return true
            }
            guard isDone else { return }
        }
        let when = isNew || members.phase != .stable ? "now" : "already"
        let line = "the \(wanted.count == 1 ? "only voter is" : "voters are") \(when) \(wanted.asNodes)"
        try output.print([line], ids: wanted.map { "\($0)" }) { json in
            json.key("voters")
            json.beginArray()
            for voter in wanted { json.number(voter) }
            json.endArray()
        }
    }

    private static func plan(_ members: MembershipStatus, _ wanted: [UInt64]) -> String {
        let added = wanted.filter { !members.ids(.voter).contains($0) }
        let removed = (members.ids(.voter) + members.ids(.learner)).filter { !wanted.contains($0) }
        let steps = [
            members.phase == .catchingUp ? "cancel the change" : nil, added.isEmpty ? nil : "add \(added.asNodes)",
            removed.isEmpty ? nil : "remove \(removed.asNodes) for good",
        ]
        let down = members.nodes.filter { $0.role == .voter && !$0.isConnected }.map(\.id).filter(wanted.contains)
        return steps.compactMap(\.self).joined(separator: " and ") + ", leaving \(wanted.asNodes) to vote"
            + (down.isEmpty ? "" : ", although there is no contact with \(down.asNodes)")
    }

    /// Throws if the leader would refuse the change, if it would leave no successor, or if a running voter is not connected to a
    /// new node: that one could neither follow it nor vote for it. First waits for the new nodes, unless another change is in
    /// the way.
    private func check(_ change: MemberChange, adding added: [UInt64], within limit: Duration, _ watch: inout Watch) async throws
    {
        let start = ContinuousClock.now
        var deadline = start + Self.refusalTimeout
        var told = ""
        while true {
            do {
                try await send(MemberChange(voters: change.voters, seen: change.seen, isDryRun: true), watch.client)
                let serving = await watch.serving()
                if let (voter, node) = Self.missingLink(to: added, serving) {
                    throw JobboardError(
                        MemberChange.refused,
                        "node \(voter) is not connected to node \(node); update its cluster file and send it SIGHUP")
                }
                if let reason = Self.obstacleToElection(among: change.voters, serving) {
                    throw JobboardError(MemberChange.refused, reason)
                }
                return
            } catch let error as JobboardError where error.code == MemberChange.refused {
                if !confirmation.dryRun, .now - start < limit, Self.isAwaiting(added, for: change, await watch.serving()) {
                    deadline = min(.now + Self.refusalTimeout, start + max(limit, Self.refusalTimeout))
                }
                guard .now < deadline else { throw error }
                if .now - start >= Self.refusalTimeout {
                    let line = Console.printable("waiting for \(added.asNodes): \(error.message)")
                    if line != told { Console.note(line) }
                    told = line
                }
                try await Task.sleep(for: Self.pause * 4)
            }
        }
    }

    /// The leader checks only its own links, which are of no use once it has left.
    static func obstacleToElection(among wanted: [UInt64], _ serving: [NodeStatus]) -> String? {
        guard let leader = ClusterStatus.bestInformed(serving)?.leader, !wanted.contains(leader) else { return nil }
        let links = ClusterLinks(serving)
        guard !links.canElect(among: wanted, majority: wanted.count / 2 + 1) else { return nil }
        let reason = "without node \(leader), too few of \(wanted.asNodes) would hear each other to elect a leader"
        return ([reason] + links.faults(among: wanted)).joined(separator: "; ")
    }

    private static func missingLink(to added: [UInt64], _ serving: [NodeStatus]) -> (voter: UInt64, node: UInt64)? {
        for voter in serving where voter.isVoter {
            let connected = voter.membership?.nodes.filter(\.isConnected).map(\.id) ?? []
            if let node = added.first(where: { !connected.contains($0) }) { return (voter.node, node) }
        }
        return nil
    }

    private static func isAwaiting(_ added: [UInt64], for change: MemberChange, _ serving: [NodeStatus]) -> Bool {
        // Only the leader knows why it has refused.
        guard let members = serving.first(where: { $0.role == .leader })?.membership else { return !added.isEmpty }
        return members.index <= change.seen && members.phase == .stable && missingLink(to: added, serving) != nil
    }

    private func send(_ change: MemberChange, _ client: JobboardClient) async throws {
        let deadline = ContinuousClock.now + cluster.timeout
        while try await !client.changeMembers(change) {
            guard .now < deadline else {
                throw CommandFailure(.unavailable, code: "unavailable", "the leader can't commit; see 'jobboard status'")
            }
            try await Task.sleep(for: Self.pause)
        }
    }

    /// Waits as long as the cluster has a leader, since catching up can take any time.
    private func wait(for change: MemberChange, _ watch: inout Watch) async throws {
        var heard = ContinuousClock.now
        var told = (line: "", at: ContinuousClock.now)
        while true {
            if let leader = ClusterStatus.bestInformed(await watch.serving()), leader.role == .leader,
                let members = leader.membership
            {
                heard = .now
                if members.wanted == change.voters {
                    guard let line = members.progress else { return }
                    if line != told.line, .now - told.at > .seconds(1) {
                        Console.note(line)
                        told = (line, .now)
                    }
                } else if members.index <= change.seen {
                    // The leader that took the request was deposed before it was committed.
                    try await send(change, watch.client)
                } else {
                    throw CommandFailure.failed("the change was cancelled or overtaken; see 'jobboard members list'")
                }
            } else if .now - heard > cluster.timeout {
                throw CommandFailure(
                    .outcomeUnknown, code: "unavailable",
                    "the cluster has no leader; the change continues when it has one, see 'jobboard members list'")
            }
            try await Task.sleep(for: Self.pause)
        }
    }

    /// Asks all nodes that have ever been named, since those that the user named may be the ones that leave.
    private struct Watch {
        var addresses: [String]
        let client: JobboardClient

        mutating func serving() async -> [NodeStatus] {
            let reports = await ClusterStatus.survey(addresses, through: client, timeout: .seconds(1))
            addresses = reports.map(\.address)
            return ClusterStatus.serving(reports)
        }

        /// Also asks the future voters that don't serve yet for their limits.
        mutating func cost(of wanted: [UInt64]) async -> MemberChangeCost? {
            var nodes = await serving()
            guard let view = ClusterStatus.bestInformed(nodes) else { return nil }
            for node in view.membership?.nodes ?? [] where wanted.contains(node.id) && node.isConnected {
                guard !nodes.contains(where: { $0.node == node.id }),
                    let status = try? await client.status(of: node.clientAddress, timeout: .seconds(1)), status.node == node.id
                else { continue }
                nodes.append(status)
            }
            return MemberChangeCost(view: view, nodes: nodes, wanted: wanted, now: .now)
        }
    }
}
