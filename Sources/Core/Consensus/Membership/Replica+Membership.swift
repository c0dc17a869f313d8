/// Changes of members by joint consensus (dissertation, section 4.3). A configuration is in force as soon as it is in the log.
/// Any leader takes the next step on its tick, from the configuration alone.
extension Replica {
    /// Whether this node leads and may append a configuration now. Until its term's first entry is committed, a configuration
    /// of an earlier leader might still replace the latest one.
    package var mayReconfigure: Bool { isTermStartCommitted && members.logged.pending == nil && !isTransferringLeadership }

    mutating func reconfigure(_ next: Configuration, _ outputs: inout [ReplicaOutput]) {
        invariant(mayReconfigure, "node \(id) may not append a configuration now")
        var next = next
        next.index = log.lastIndex + 1
        use(members.logged.appending(next), &outputs)
        propose(.configuration, payload: next.bytes, commandCount: 0, &outputs)
    }

    /// Puts the latest of these configurations in force.
    mutating func use(_ logged: LoggedConfigurations, _ outputs: inout [ReplicaOutput]) {
        let old = members
        members = Members(id, logged)
        guard old.logged.latest != logged.latest else { return }
        outputs.append(.reconfigured)
        guard case .leader(var leadership) = role else {
            // Votes were asked for under the old configuration.
            role = .follower
            return
        }
        let unknown = Progress(next: log.lastIndex + 1, now: now.monotonic)
        leadership.followers = members.all.map { old.offset(of: $0).map { leadership.followers[$0] } ?? unknown }
        leadership.medianClockOffset = medianClockOffset(leadership)
        role = .leader(leadership)
    }

    /// To be called whenever `commit` has grown.
    mutating func noteCommittedConfiguration() {
        if members.pendingIndex <= commit { members = Members(id, members.logged.committing(through: commit)) }
    }

    /// The leader's part of a change.
    mutating func continueChange(_ outputs: inout [ReplicaOutput]) {
        guard let next = configuration.nextStep, mayReconfigure, case .leader(var leadership) = role else { return }
        guard configuration.isVoter(id) else { return resign(&outputs) }
        if configuration.phase == .catchingUp {
            guard obstacles(to: configuration.wanted).isEmpty else {
                if now.monotonic - leadership.recentCommit.since >= settings.electionTimeout {
                    leadership.recentCommit = Leadership.RecentCommit(index: commit, since: now.monotonic)
                    role = .leader(leadership)
                }
                return
            }
        }
        reconfigure(next, &outputs)
    }

    /// The members that keep these nodes from becoming the voters: learners that are not ready, and unhealthy voters if the
    /// others are no majority, since a joint configuration could then never be left; or else voters whose clocks would
    /// take log time with them; or else those that lack parts of the archive. Nodes that are not members yet count as healthy.
    /// Empty if this node does not lead.
    package func obstacles(to wanted: [NodeID]) -> [(node: NodeID, trouble: MemberTrouble)] {
        let troubled = wanted.compactMap { node in trouble(of: node).map { (node: node, trouble: $0) } }
        let unready = troubled.count > (wanted.count - 1) / 2 ? troubled : troubled.filter { !configuration.isVoter($0.node) }
        guard unready.isEmpty else { return unready }
        let clocks = misleadingClocks(among: wanted).map { (node: $0.node, trouble: MemberTrouble.clock($0.offset)) }
        guard clocks.isEmpty, isLeader else { return clocks }
        return wanted.filter(fitness.lackingArchive.contains).map { (node: $0, trouble: .lacksArchive) }
    }

    private func trouble(of node: NodeID) -> MemberTrouble? {
        guard case .leader(let leadership) = role, let offset = members.offset(of: node) else { return nil }
        guard node != id else { return headroom == .exhausted ? .shortOfDisk : nil }
        let follower = leadership.followers[offset]
        // Its replies wait for space, so it seems silent.
        if follower.headroom == .exhausted { return .shortOfDisk }
        guard let headroom = follower.headroom, let clock = follower.clockOffset,
            now.monotonic - follower.lastContact <= settings.electionTimeout
        else { return .silent }
        guard follower.match >= max(leadership.recentCommit.index, leadership.termStart, configuration.index) else {
            return .behind
        }
        guard !configuration.isVoter(node) else { return nil }
        guard !headroom.isShort else { return .shortOfDisk }
        guard follower.memory == 0 || follower.memory >= fitness.neededMemory else { return .shortOfMemory }
        let offBy = clock &- leadership.medianClockOffset
        return offBy.magnitude > Self.maxClockOffset ? .clock(offBy) : nil
    }

    /// Milliseconds since the member last replied to this leader; nil if it never has, or if this node does not lead.
    package func silence(of node: NodeID) -> UInt64? {
        guard case .leader(let leadership) = role, let offset = members.offset(of: node) else { return nil }
        guard node != id else { return 0 }
        return leadership.followers[offset].headroom.map { _ in now.monotonic - leadership.followers[offset].lastContact }
    }
}
