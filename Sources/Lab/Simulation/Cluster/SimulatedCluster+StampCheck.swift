import Consensus
import NodeEngine

extension SimulatedCluster {
    /// A leader's timestamps must not be later than most clocks, so that a single clock far ahead can't expire leases. If log
    /// time is already ahead of the clocks, it still advances, but at no more than nine tenths of the leader's monotonic clock.
    mutating func checkStamps(_ effects: [EngineEffect], of engine: Engine, at node: Int) throws(Violation) {
        guard effects.contains(where: { if case .persist = $0 { true } else { false } }) else { return }
        let now = nodes[node].moment(time).monotonic
        // After a jump, the other nodes don't know the clock's new value yet.
        let isChecked = plan.clockJumpEvery == 0 && clocksAreKnown && engine.replica.isLeader
        let limit = latestClock(for: engine.replica) + (plan.clockDrift == 0 ? 50 : 2000)
        for effect in effects {
            guard case .persist(let write) = effect else { continue }
            if write.reset != nil { nodes[node].clock.lastStored = now }
            for entry in write.entries {
                let slowed = (now - nodes[node].clock.lastStored) * 9 / 10 + 1
                nodes[node].clock.lastStored = now
                guard isChecked, entry.term == engine.replica.term else { continue }
                let before = engine.replica.log.summary(at: entry.index - 1)?.time ?? 0
                guard entry.time <= max(before + slowed, limit) else {
                    throw Violation(
                        "entry \(entry.index) is stamped \(entry.time); the clocks allow \(limit) at most, and the entry before, "
                            + "at \(before), allows \(before + slowed)")
                }
            }
        }
    }

    /// Whether all messages from before the clocks were corrected have arrived: those still show the old times.
    private var clocksAreKnown: Bool {
        guard plan.clocksAhead > 0 else { return true }
        return plan.replayEvery == 0 && faults.correctedAt.map { time > $0 + 10_000_000 } ?? false
    }

    /// With changes of members, only voters' clocks may count.
    private func latestClock(for replica: Replica) -> UInt64 {
        guard plan.memberChangeEvery > 0 else { return latestAgreedClock }
        let logged = replica.members.logged
        let voters = nodes.indices.filter { logged.latest.isVoter(nodes[$0].id) || logged.committed.isVoter(nodes[$0].id) }
        return voters.map { nodes[$0].moment(time).wall }.max() ?? 0
    }

    /// An upper bound for the lower median of the leader's clock and any set of other clocks.
    private var latestAgreedClock: UInt64 {
        let clocks = nodes.map { $0.moment(time).wall }.sorted()
        guard clocks.count > 1 else { return clocks[0] }
        return (2...clocks.count).map { clocks[clocks.count - $0 + ($0 - 1) / 2] }.max()!
    }
}
