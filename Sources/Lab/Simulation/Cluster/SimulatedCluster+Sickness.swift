import Consensus
import NodeEngine
import WireFormat

// Checks progress: while a majority is healthy, writes hardly pause, the sick node is named and stops leading, and nothing
// that all nodes share costs an election.
extension SimulatedCluster {
    mutating func runSicknessTrial() throws {
        let trial = SicknessTrial(seed: plan.sicknessTrial)
        try advance(until: 3_000_000)
        guard let first = leader else { throw Violation("a healthy cluster has no leader:\n\(description)") }
        if trial.isIdle {
            phase = .healing
            try advance(until: time + 2_000_000)
        }
        let leading = Int(first.id.rawValue) - 1
        let victim = trial.strikesLeader ? leading : (leading + 1) % nodes.count
        report.coverage.add(.sicknessTrials)
        trace.note(time, "a trial begins: \(trial.kind) at node \(nodes[victim].id)")
        begin(trial, at: victim)
        try watch(trial, at: victim)
        guard trial.kind.isShared else { return }
        guard leader?.term == first.term else {
            throw Violation("the leader has changed, although \(trial.kind):\n\(description)")
        }
        let again = nodes.indices.reduce(0) { $0 + (network.slowLinks[link(leading, $1)]?.sent.again ?? 0) }
        guard again == 0 else { throw Violation("\(again) entries were sent again while they were on their way") }
        if trial.kind == .allDisksSlow { try checkElection(without: leading) }
    }

    private mutating func begin(_ trial: SicknessTrial, at victim: Int) {
        let others = nodes.indices.filter { $0 != victim }
        let syncTime = 300_000 + 900 * trial.severity
        switch trial.kind {
        case .frozen: nodes[victim].faults.pause(until: time + SicknessTrial.length + 100_000)
        case .cutOff: network.cutLinks = Set(others.flatMap { [link(victim, $0), link($0, victim)] })
        case .mute: network.cutLinks = Set(others.map { link(victim, $0) })
        case .deaf: network.cutLinks = Set(others.map { link($0, victim) })
        case .lossyLink: slowDown(linksOf: victim, to: SlowLink(until: .max, loss: 200))
        case .slowLink: slowDown(linksOf: victim, to: SlowLink(until: .max, delay: 20_000 + 100 * trial.severity))
        case .slowDisk: nodes[victim].faults.slowSyncs = (syncTime / 2 + 100_000, .max)
        case .hungDisk: nodes[victim].faults.stalledUntil = time + SicknessTrial.length + 100_000
        case .allDisksSlow: for node in nodes.indices { nodes[node].faults.slowSyncs = (syncTime, .max) }
        case .allLinksSlow:
            let slow = SlowLink(until: .max, largeEntryTime: 1_000_000 + 2000 * trial.severity)
            for node in nodes.indices { slowDown(linksOf: node, to: slow) }
        case .allStalled:
            let end = time + 600_000 + 3000 * trial.severity
            for node in nodes.indices { nodes[node].faults.pause(until: end + random.below(50_000)) }
        }
    }

    private mutating func watch(_ trial: SicknessTrial, at victim: Int) throws {
        let end = time + SicknessTrial.length
        let id = nodes[victim].id
        var progress = (commit: LogIndex(0), at: time)
        var wasNamed = false
        var wasNoticed = false
        while time < end {
            try advance(until: time + 10_000)
            let engine = servingLeader
            if let engine, engine.replica.commit > progress.commit || !engine.hasPendingWrites {
                progress = (engine.replica.commit, time)
            }
            if let longest = trial.longestPause, time - progress.at > longest {
                throw Violation("writes pause for over \(longest / 1000) ms, although only node \(id) is sick:\n\(description)")
            }
            for node in nodes.indices where nodes[node].engine?.isAvoided == true {
                guard node == victim, !trial.kind.isShared else {
                    throw Violation("the healthy node \(nodes[node].id) is unready")
                }
                wasNoticed = true
            }
            if let engine, engine.replica.id != id, engine.sickness(of: id) == trial.kind.sickness { wasNamed = true }
        }
        guard wasNamed || trial.kind.isShared else {
            throw Violation("no healthy leader has found that node \(id) is \(trial.kind):\n\(description)")
        }
        guard wasNoticed || !trial.kind.isNoticed else { throw Violation("node \(id) stays ready, although it is \(trial.kind)") }
    }

    /// The leader, if it takes writes.
    private var servingLeader: Engine? {
        guard let leader, leader.acceptsWrites, !leader.isTransferringLeadership else { return nil }
        let node = nodes[Int(leader.id.rawValue) - 1]
        return time < node.faults.pausedUntil ? nil : node.engine
    }

    private mutating func checkElection(without leading: Int) throws {
        let term = leader?.term ?? 0
        let end = time + 20_000_000
        nodes[leading].faults.pause(until: end)
        while leader?.term ?? 0 <= term, time < end { try advance(until: time + 10_000) }
        guard time < end else { throw Violation("nodes with slow disks can't elect a leader:\n\(description)") }
    }

    /// Once all faults have ended, no verdict stays.
    mutating func checkRecovery() throws {
        let end = time + 10_000_000
        while let node = nodes.first(where: { $0.engine?.status.health.sick.isEmpty == false }) {
            guard time < end else { throw Violation("node \(node.id) still finds a node sick after all faults ended") }
            try advance(until: time + 100_000)
        }
    }
}
