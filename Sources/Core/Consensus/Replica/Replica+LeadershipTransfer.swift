/// A leadership transfer that has begun and is not finished.
struct LeadershipTransfer: Sendable, Equatable {
    var transferee: NodeID
    var since: UInt64
    /// TimeoutNow has been sent to the transferee.
    var isAsked = false
}

/// Why a leader can't begin the transfer that an operator asks for.
package enum TransferRefusal: Error, Equatable {
    /// The node is not an established leader, or a transfer is in progress or has just failed.
    case notNow
    case noFollower
    /// The wanted node is the leader, or not a voter.
    case notFollower
    case silent
    case shortOfDisk
    case sick
    case behind
}

/// Leadership transfer (dissertation, section 3.10). It begins when the leader is sick or short of disk headroom and another node
/// is not, when a follower reaches a majority with more room, when the leader's process is shutting down or the leader is leaving
/// the cluster, or when an operator asks for it.
///
/// The leader proposes nothing more until the transferee's log equals its own on disk, and then sends it TimeoutNow. The
/// transferee's RequestVote says that the leader asked for the election, so voters answer although they still hear the leader.
/// Otherwise the same rules apply as in any election. A transfer that does not succeed within an election timeout is given up.
extension Replica {
    /// Writes wait while the transferee catches up, so an operator can't choose one that lacks more committed entries than this.
    private static let maxTransferLag: LogIndex = 256

    /// While this is true, the leader must not propose anything.
    package var isTransferringLeadership: Bool {
        guard case .leader(let leadership) = role else { return false }
        return leadership.leadershipTransfer != nil
    }

    /// Begins a transfer if there is a reason for one, and gives up a transfer that takes too long.
    mutating func considerLeadershipTransfer(_ outputs: inout [ReplicaOutput]) {
        guard case .leader(var leadership) = role else { return }
        if let leadershipTransfer = leadership.leadershipTransfer {
            guard now.monotonic - leadershipTransfer.since > settings.electionTimeout else {
                return finishLeadershipTransfer(&outputs)
            }
            leadership.leadershipTransfer = nil
            leadership.nextLeadershipTransfer = now.monotonic + 4 * settings.electionTimeout
            role = .leader(leadership)
        } else if !fitness.choice.better.isEmpty, now.monotonic >= leadership.nextLeadershipTransfer,
            let transferee = betterLeader(leadership)
        {
            // Even before the term's start is committed: full followers may never take that entry.
            beginLeadershipTransfer(to: transferee, &outputs)
        } else if fitness.isLow || isSick, isTermStartCommitted, now.monotonic >= leadership.nextLeadershipTransfer,
            let transferee = transferee(leadership)
        {
            beginLeadershipTransfer(to: transferee, &outputs)
        }
    }

    mutating func beginLeadershipTransfer(to transferee: NodeID, _ outputs: inout [ReplicaOutput]) {
        guard case .leader(var leadership) = role else { return }
        leadership.leadershipTransfer = LeadershipTransfer(transferee: transferee, since: now.monotonic)
        role = .leader(leadership)
        finishLeadershipTransfer(&outputs)
    }

    /// This leader is no longer a voter. It tries one transfer, and otherwise steps down.
    mutating func resign(_ outputs: inout [ReplicaOutput]) {
        guard case .leader(let leadership) = role, now.monotonic >= leadership.nextLeadershipTransfer,
            let transferee = transferee(leadership)
        else { return follow(nil, term: term, because: .transfer, &outputs) }
        beginLeadershipTransfer(to: transferee, &outputs)
    }

    /// This leader steps down at once, so an election is needed anyway. TimeoutNow may save the followers their timeout.
    func nameSuccessor(_ leadership: Leadership, needing lastIndex: LogIndex, _ outputs: inout [ReplicaOutput]) {
        let current = members.voterOffsets.first { slot in
            members.all[slot] != id && leadership.followers[slot].match >= max(commit, leadership.termStart)
        }
        guard let successor = transferee(leadership) ?? current.map({ members.all[$0] }) else { return }
        outputs.append(.send(to: successor, .timeoutNow(TimeoutNow(term: term, lastIndex: lastIndex))))
    }

    /// The follower that an operator's transfer would go to now. `wanted`: nil for the best one.
    package func transferee(wanted: NodeID?) throws(TransferRefusal) -> NodeID {
        guard case .leader(let leadership) = role, isTermStartCommitted, leadership.leadershipTransfer == nil,
            now.monotonic >= leadership.nextLeadershipTransfer
        else { throw .notNow }
        guard let node = wanted ?? transferee(leadership) else { throw .noFollower }
        guard node != id, configuration.voters.contains(node), let slot = members.offset(of: node) else { throw .notFollower }
        let follower = leadership.followers[slot]
        if fitness.sick.contains(node) {
            throw now.monotonic - follower.diskDelay.reportedAt <= settings.electionTimeout ? .sick : .silent
        }
        // Stricter than for other transfers: writes would wait a whole election timeout for a node that has just died.
        guard now.monotonic - follower.lastContact <= 3 * settings.heartbeat else { throw .silent }
        guard isEligibleTransferee(node, follower) else { throw follower.headroom == nil ? .silent : .shortOfDisk }
        guard follower.match >= leadership.termStart, follower.match + Self.maxTransferLag >= commit else { throw .behind }
        return node
    }

    /// The follower that should lead next: one with disk headroom if possible, and of these the one with the longest matching
    /// log.
    private func transferee(_ leadership: Leadership) -> NodeID? {
        let fit = fitFollowers(leadership)
        let healthy = fit.filter { !fitness.sick.contains(members.all[$0]) && !fitness.choice.worse.contains(members.all[$0]) }
        func preference(_ slot: Int) -> (UInt64, LogIndex) {
            let follower = leadership.followers[slot]
            return (follower.headroom?.isShort == false ? 1 : 0, follower.match)
        }
        // A sick leader is better than an election timeout.
        let choice = healthy.isEmpty && fitness.isShuttingDown ? fit : healthy
        return choice.max { preference($0) < preference($1) }.map { members.all[$0] }
    }

    /// It may be sick, which is better than a leader that can't commit.
    private func betterLeader(_ leadership: Leadership) -> NodeID? {
        let better = fitFollowers(leadership).filter { fitness.choice.better.contains(members.all[$0]) }
        return better.max { leadership.followers[$0].match < leadership.followers[$1].match }.map { members.all[$0] }
    }

    /// The offsets of the voters that could take over now.
    private func fitFollowers(_ leadership: Leadership) -> [Int] {
        members.voterOffsets.filter { slot in
            let node = members.all[slot]
            let follower = leadership.followers[slot]
            return node != id && configuration.voters.contains(node) && isEligibleTransferee(node, follower)
                && follower.match >= leadership.termStart
        }
    }

    /// The follower answered recently, and has disk headroom or at least more than this leader's majority. When this node is
    /// shutting down, any recently heard follower will do.
    private func isEligibleTransferee(_ node: NodeID, _ follower: Progress) -> Bool {
        guard let headroom = follower.headroom,
            fitness.isShuttingDown || !headroom.isShort || fitness.choice.better.contains(node)
        else { return false }
        return now.monotonic - follower.lastContact <= settings.electionTimeout
    }

    /// Sends TimeoutNow once the transferee has the whole log. If the transferee is not eligible any more, the transfer ends,
    /// so that another can be chosen.
    mutating func finishLeadershipTransfer(_ outputs: inout [ReplicaOutput]) {
        guard case .leader(var leadership) = role, let leadershipTransfer = leadership.leadershipTransfer,
            !leadershipTransfer.isAsked,
            let slot = members.offset(of: leadershipTransfer.transferee)
        else { return }
        if !isEligibleTransferee(leadershipTransfer.transferee, leadership.followers[slot]) {
            leadership.leadershipTransfer = nil
        } else if leadership.followers[slot].match == log.lastIndex {
            leadership.leadershipTransfer?.isAsked = true
            outputs.append(
                .send(to: leadershipTransfer.transferee, .timeoutNow(TimeoutNow(term: term, lastIndex: log.lastIndex))))
        }
        role = .leader(leadership)
    }

    /// Starts an election because the leader asked for it. A request that comes late, or not from the leader, is ignored.
    mutating func receive(_ order: TimeoutNow, from: NodeID, _ outputs: inout [ReplicaOutput]) {
        guard order.term == term, leader == from, role == .follower, log.lastIndex >= order.lastIndex, members.mayStand else {
            return
        }
        election.retry(now: now.monotonic, settings)
        startElection(in: hardState.nextFreeTerm, isLeadershipTransfer: true, &outputs)
    }
}
