extension Replica {
    /// The headroom of the whole cluster: the lower of the leader's own headroom and the one that a majority of the voters has
    /// reached. `ample` if this node does not lead.
    ///
    /// A voter that stores nothing, since it is silent or its disk hangs, can't stand in for one that is short of space. It
    /// counts as having the least headroom that any follower has reported, so silence alone refuses nothing. A follower that has
    /// yet to report to a new leader counts as ample.
    package var clusterHeadroom: DiskHeadroom {
        guard case .leader(let leadership) = role else { return .ample }
        if areFollowersDisksAmple { return headroom }
        func reported(_ slot: Int) -> DiskHeadroom? {
            let follower = leadership.followers[slot]
            return now.monotonic - follower.lastContact <= settings.electionTimeout ? follower.headroom ?? .ample : nil
        }
        // A follower whose reserve is used up stores nothing either, and so seems silent.
        let least = members.voterOffsets.compactMap { leadership.followers[$0].headroom }.min() ?? .ample
        let reached = members.quorumValue(own: UInt64(headroom.rawValue)) { UInt64((reported($0) ?? least).rawValue) }
        return min(headroom, DiskHeadroom(rawValue: UInt8(reached))!)
    }

    /// No follower has reported less than ample headroom to this leader.
    package var areFollowersDisksAmple: Bool {
        guard case .leader(let leadership) = role else { return true }
        return leadership.followers.allSatisfy { $0.headroom ?? .ample == .ample }
    }

    package var areAllDisksAmple: Bool { headroom == .ample && areFollowersDisksAmple }

    /// Rounds of heartbeats: the last one that was sent, and the last that a majority with room for posts has answered.
    package typealias RoomRounds = (sent: UInt64, confirmed: UInt64)

    package var roomRounds: RoomRounds {
        guard case .leader(let leadership) = role else { return (0, 0) }
        let confirmed = members.quorumValue(own: leadership.round) { slot in
            leadership.followers[slot].headroom?.isShort == false ? leadership.followers[slot].round : 0
        }
        return (leadership.round, confirmed)
    }

    /// A follower is short of space, and still takes entries.
    package var hasFullFollower: Bool { hasShortFollower { !isStalled($0) } }

    /// One takes no more, and this leader has no snapshot that would let it skip them.
    package var hasFollowerAwaitingSnapshot: Bool { hasShortFollower { isStalled($0) && offer(after: $0.match) == nil } }

    private func hasShortFollower(where isMeant: (Progress) -> Bool) -> Bool {
        guard case .leader(let leadership) = role else { return false }
        return leadership.followers.contains { $0.headroom?.isShort == true && isMeant($0) }
    }

    func isStalled(_ follower: Progress) -> Bool { now.monotonic - follower.lastProgress > progressTimeout(of: follower) }

    /// A node that is short of space applies only what its own log has. Its log may stop growing at any write, and only a
    /// snapshot of entries in it can release it.
    var lastApplicable: LogIndex { headroom.isShort ? disk.durableIndex : .max }

    /// The lowest memory limit of this leader and of all voters that it has heard in this term, as in
    /// `ReplicaSettings.memoryBytes`; nil if none has a limit, or if this node does not lead. A voter that falls silent keeps
    /// its limit, since it has to load the same state when it comes back.
    package var clusterMemory: UInt64? {
        guard case .leader(let leadership) = role else { return nil }
        var least = settings.memoryBytes
        for slot in members.voterOffsets where leadership.followers[slot].memory > 0 {
            least = min(least == 0 ? .max : least, leadership.followers[slot].memory)
        }
        return least == 0 ? nil : least
    }

    /// Whether a follower must ignore new entries because its disk is exhausted: they would use the space that is left for
    /// votes. Term starts are accepted, and so are snapshot marks, which lead to free space. No reply is sent, so the leader
    /// sends the entries again.
    func mustWaitForHeadroom(_ new: ArraySlice<Entry>) -> Bool {
        headroom == .exhausted && new.contains { $0.kind == .commands || $0.kind == .tick }
    }
}
