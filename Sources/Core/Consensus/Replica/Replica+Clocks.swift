/// What a leader knows of the members' wall clocks. Offsets are in milliseconds, relative to the median of the voters' clocks.
extension Replica {
    /// Log time is the median of the voters' clocks, so new voters whose clocks are ahead could end all leases.
    static let maxClockOffset: Int64 = 1000

    /// The offsets of the members that have answered within an election timeout. Empty if this node does not lead.
    package var clockOffsets: [(node: NodeID, offset: Int64)] {
        members.all.compactMap { node in
            guard let silence = silence(of: node), silence <= settings.electionTimeout else { return nil }
            return lastClockOffset(of: node).map { (node: node, offset: $0) }
        }
    }

    /// How far the next entry's log time would be ahead of the median; 0 if this node does not lead.
    package var stampAhead: UInt64 {
        guard case .leader(let leadership) = role else { return 0 }
        let agreed = UInt64(max(0, Int64(clamping: now.wall) &+ leadership.medianClockOffset))
        return stamp() - min(stamp(), agreed)
    }

    /// The nodes whose clocks would move the median if these became the voters. A node that is not a member yet counts as
    /// agreeing, since it is promoted only if it does.
    func misleadingClocks(among wanted: [NodeID]) -> [(node: NodeID, offset: Int64)] {
        let known: [(node: NodeID, offset: Int64)] = wanted.compactMap { node in
            let offset: Int64? = configuration.isVoter(node) ? lastClockOffset(of: node) : 0
            return offset.map { (node: node, offset: $0) }
        }
        guard !known.isEmpty, Self.median(known.map(\.offset)).magnitude > Self.maxClockOffset else { return [] }
        return known.filter { $0.offset.magnitude > Self.maxClockOffset }
    }

    /// Takes a jump of the wall clock at once, as far as that can't move log time: a learner's clock does not count, and a
    /// voter's may go where log time already is. A leader or candidate holds offsets to its clock, which a jump would falsify.
    mutating func followJump(to wall: UInt64) {
        guard case .follower = role else { return }
        clock.jump(to: configuration.isVoter(id) ? min(wall, clock.earliest(after: log.lastTime, at: now.monotonic)) : wall)
    }

    /// Takes a jump of the wall clock at once. Only for a test clock, whose node has no peers.
    package mutating func jumpClock(to wall: UInt64) { clock.jump(to: wall) }

    private func lastClockOffset(of node: NodeID) -> Int64? {
        guard case .leader(let leadership) = role, let slot = members.offset(of: node) else { return nil }
        let toLeader: Int64? = node == id ? 0 : leadership.followers[slot].clockOffset
        return toLeader.map { $0 &- leadership.medianClockOffset }
    }
}
