import BoardState
import Consensus
import WireFormat

/// Operators' requests to change the voters. The replica carries them out; see `Docs/Design/Membership.md`.
extension Engine {
    mutating func changeMembers(_ change: MemberChange, _ client: ClientReference) {
        guard leader.term > 0 else { return redirectToLeader(client) }
        guard replica.mayReconfigure, turn.acceptsWrites else { return effects.append(.reply(client, .ready(false))) }
        do throws(JobboardError) {
            if let next = try configuration(for: change), !change.isDryRun { drive(.reconfigure(next)) }
            effects.append(.reply(client, .ready(true)))
        } catch {
            effects.append(.reply(client, .failed(error)))
        }
    }

    /// The configuration to append; nil if the cluster has these voters or is on its way to them.
    private func configuration(for change: MemberChange) throws(JobboardError) -> Configuration? {
        let current = replica.configuration
        let wanted = Set(change.voters).sorted().map { NodeID($0) }
        guard !settings.hasTestClock else { throw JobboardError(.unsupported, "a node with a test clock stays on its own") }
        // A change that is stuck would block the upgrade, so it can be cancelled.
        guard servesClients || current.phase != .stable else { throw oldFormatRefusal }
        guard wanted != current.finalVoters else { return nil }
        if current.phase == .catchingUp, wanted == current.voters, change.seen == current.index { return current.cancelled }
        guard current.phase == .stable else {
            throw Self.refused("a change to \(current.finalVoters.asNodes) is in progress; see 'jobboard members list'")
        }
        guard change.seen == current.index else {
            throw Self.refused("the members have changed meanwhile; see 'jobboard members list'")
        }
        try Self.check(wanted, after: current)
        let learners = try wanted.filter { !current.isVoter($0) }.map(learner)
        let obstacles = replica.obstacles(to: wanted)
        if case .clock? = obstacles.first?.trouble {
            throw Self.refused(
                "log time would follow the clocks of \(wanted.asNodes), but \(text(obstacles)); correct the wrong clocks first")
        }
        guard obstacles.isEmpty else {
            throw Self.refused("a majority of \(wanted.asNodes) must be healthy, but \(text(obstacles))")
        }
        return current.changing(to: wanted, learners: learners)
    }

    private static func check(_ wanted: [NodeID], after current: Configuration) throws(JobboardError) {
        guard Configuration.allows(voters: wanted.count) else {
            throw JobboardError(.invalidArgument, "a cluster must have 1, 3, 5 or 7 voters, but this would leave \(wanted.count)")
        }
        if let used = wanted.first(where: current.removed.contains) {
            throw JobboardError(.invalidArgument, "node \(used) was removed, and ids can't be reused; give the node a new id")
        }
        guard current.removed.count + 2 * Configuration.maxVoters <= Configuration.maxRemoved else {
            throw refused("too many nodes have been removed from this cluster; restore a backup into a new one")
        }
    }

    private func learner(_ node: NodeID) throws(JobboardError) -> Configuration.Learner {
        guard routes.directory.addresses[node] != nil else {
            throw Self.refused("node \(node) is not in the cluster file of node \(replica.id); add it there and send SIGHUP")
        }
        guard let learner = routes.directory.learner(node, now: turn.now.monotonic) else {
            throw Self.refused("node \(node) is not connected to the leader; start it with an empty data folder, and see its log")
        }
        return learner
    }

    private static func refused(_ message: String) -> JobboardError { JobboardError(MemberChange.refused, message) }

    func text(_ obstacles: [(node: NodeID, trouble: MemberTrouble)]) -> String {
        obstacles.map { node, trouble in
            switch trouble {
            case .silent where routes.directory.learner(node, now: turn.now.monotonic) != nil:
                "node \(node) is still asking the members about their logs"
            case .silent: "node \(node) does not answer"
            case .behind: "node \(node) is catching up"
            case .shortOfDisk: "node \(node) is short of disk space"
            case .shortOfMemory: "node \(node) has too little memory for the jobs"
            case .lacksArchive where ArchivePart.allCases.contains(where: { archive.inventory($0, of: node)?.isShort == true }):
                "node \(node) has no disk space for the archive of the nodes that leave"
            case .lacksArchive where lacksDetails(node) && detailsReport(of: node)?.isWhole == true:
                "node \(node) lacks details that a silent node may have (see 'jobboard declare-lost')"
            case .lacksArchive where lacksDetails(node): "node \(node) is still copying the details of jobs"
            case .lacksArchive: "node \(node) is still copying the archive"
            case .clock(let offset): ClockStatus.text(node: node.rawValue, offset: offset)
            }
        }.joined(separator: " and ")
    }

    /// To be called before each tick of the replica, which may promote learners.
    mutating func tendMembers() {
        guard state.configuration != nil else { return }
        if !replica.configuration.learners.isEmpty {
            // Posts are refused at nine tenths of the lowest limit. A learner that doesn't lower it changes nothing.
            drive(.neededMemory(min(UInt64(countedBytes) / 9 * 10, replica.clusterMemory ?? .max)))
        }
        if state.machine.hasArchive, replica.isLeader { drive(.lackingArchive(membersLackingArchive)) }
        let unlisted = replica.peers.filter { routes.directory.addresses[$0] == nil }
        // A node that catches up passes through configurations whose members are long gone.
        guard unlisted != routes.directory.reportedUnlisted, replica.configuration.isVoter(replica.id) else { return }
        routes.directory.reportedUnlisted = unlisted
        if !unlisted.isEmpty { effects.append(.notice(.unlisted(unlisted))) }
    }

    /// The state has a new configuration, from an entry or a snapshot.
    mutating func reportConfiguration(formerFormat: DataFormat) {
        guard let configuration = state.configuration else { return }
        if configuration.format > formerFormat { effects.append(.notice(.format(configuration.format))) }
        if !formerFormat.has(.archive), state.machine.hasArchive, state.recentEvents.hasJournal {
            archive.submit(.beginArchive, into: &effects)
        }
        effects.append(.notice(.members(configuration)))
    }
}
