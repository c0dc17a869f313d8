import Consensus
import DiskSimulation
import EventLog
import NodeEngine

/// The writes to a node's log.
extension SimulatedCluster {
    mutating func startSync(_ node: Int) {
        nodes[node].work.startSync()
        var duration = 1 + random.below(2 * plan.syncTime)
        if random.below(1000) < plan.slowSyncs {
            report.coverage.add(.slowSyncs)
            duration = random.below(1_000_000)
        }
        if time < nodes[node].faults.slowSyncs.until { duration += nodes[node].faults.slowSyncs.extra }
        planSync(node, at: max(time, nodes[node].faults.stalledUntil) + duration)
    }

    mutating func planSync(_ node: Int, at time: UInt64) {
        queue.plan(.syncDone(node: node, incarnation: nodes[node].incarnation, sync: nodes[node].work.sync), at: time)
    }

    /// The disk no longer hangs: the running sync takes its usual time from now on.
    mutating func hurrySync(_ node: Int) {
        guard nodes[node].isRunning, nodes[node].work.isSyncing else { return }
        nodes[node].work.reschedule()
        planSync(node, at: time + 1 + random.below(2 * plan.syncTime))
    }

    mutating func finishSync(_ node: Int, _ incarnation: UInt64, _ sync: UInt64) throws {
        guard nodes[node].incarnation == incarnation, nodes[node].work.sync == sync, nodes[node].isRunning else { return }
        let free = nodes[node].faults.freeAt
        guard time >= free else { return planSync(node, at: free) }
        if nodes[node].faults.losesPowerInNextWrite, phase == .faulty, isWorthTearing(nodes[node].work.writes) {
            return try loseProcess(node, withPower: true, tearing: true)
        }
        let writes = nodes[node].work.inFlight
        let done: Int
        do throws(EventLogError) {
            done = try nodes[node].log!.appendFitting(writes)
            // The real disk thread does this when it is idle.
            if random.below(16) == 0 { try nodes[node].log!.markDurable() }
        } catch {
            // The writes stay queued in order.
            if try isScarcity(node, error) { return planSync(node, at: time + 50_000) }
            return try diskFailed(node, error)
        }
        let written = Array(writes[..<done])
        nodes[node].work.finish(done)
        nodes[node].truth.apply(written)
        try noteShorterLog(at: node)
        if done < writes.count { waitForSpace(node) }
        if let last = written.last { try step(node, [.persisted(upTo: last.number)]) }
        if nodes[node].isRunning, !nodes[node].work.writes.isEmpty, !nodes[node].work.isSyncing { startSync(node) }
        if nodes[node].isRunning, random.below(16) == 0 {
            try scrub(node)
            plan(.scrub, at: node)
        }
        try checkFreeSpace(at: node)
    }

    /// A write within one sector happens or does not; only a larger one can be torn.
    private func isWorthTearing(_ writes: [LogWrite]) -> Bool {
        plan.deepPowerLoss == 0 || writes.reduce(0) { $0 + $1.entries.reduce(0) { $0 + $1.block.count } } > 512
    }
}
