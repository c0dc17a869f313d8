import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeEngine
import NodeStorage

extension SimulatedCluster {
    mutating func perform(_ work: DetailsWork, at node: Int) {
        let lane: SimulatedDetails.Lane = if case .read = work { .reading } else { .writing }
        if nodes[node].details.queues[lane.rawValue].isEmpty { plan(lane, at: node) }
        nodes[node].details.queues[lane.rawValue].append(work)
    }

    private mutating func plan(_ lane: SimulatedDetails.Lane, at node: Int) {
        // Now and then so slow that the peers are asked too.
        let isSlow = phase == .faulty && plan.slowSyncs > 0 && nodes[node].details.random.below(64) == 0
        let delay = 1 + nodes[node].details.random.below(isSlow ? 600_000 : 2 * plan.syncTime)
        queue.plan(.details(node: node, incarnation: nodes[node].incarnation, lane), at: time + delay)
    }

    /// Carries out some of the work that waits, and gives the engine the reports.
    mutating func carryOut(_ lane: SimulatedDetails.Lane, at node: Int, incarnation: UInt64) throws {
        guard nodes[node].incarnation == incarnation, let service = nodes[node].details.service else { return }
        guard time >= nodes[node].faults.freeAt else {
            // In steps, since the end of the faults ends a pause early.
            return queue.plan(
                .details(node: node, incarnation: incarnation, lane), at: min(nodes[node].faults.freeAt, time + 100_000))
        }
        let waiting = nodes[node].details.queues[lane.rawValue]
        let count = nodes[node].details.random.below(4) == 0 ? 1 : waiting.count
        nodes[node].details.queues[lane.rawValue].removeFirst(count)
        if count < waiting.count { plan(lane, at: node) }
        var reports: [DetailsWorkResult] = []
        for work in waiting.prefix(count) {
            let files = nodes[node].detailsFiles
            if work.isDrop { nodes[node].details.putOffCopies() }
            let isStoring = if case .store = work { true } else { false }
            let cutsPower = phase == .faulty && plan.powerLossEvery > 0 && !isStoring && nodes[node].details.random.below(24) == 0
            if cutsPower { nodes[node].disk.callsUntilPowerLoss = 1 + Int(nodes[node].details.random.below(6)) }
            do throws(EventLogError) { reports += try service.carryOut(work) } catch {
                guard cutsPower, nodes[node].disk.callsUntilPowerLoss == 0 else {
                    nodes[node].disk.callsUntilPowerLoss = nil
                    return try diskFailed(node, error)
                }
            }
            if cutsPower, nodes[node].disk.callsUntilPowerLoss.take() == 0 {
                report.coverage.add(.tornDetails)
                return try loseProcess(node, withPower: true)
            }
            if reports.contains(where: \.isOfDamage) { nodes[node].details.lose() }
            guard case .tend(let orders) = work else { continue }
            if !orders.isLacking, !reports.contains(where: \.isOfDamage) {
                let wasLost = nodes[node].details.mayLack
                nodes[node].details.settle(files: files)
                if wasLost { try checkMajorityHasDetails() }
            }
            if !Set(files).isSubset(of: nodes[node].detailsFiles) {
                report.coverage.add(.detailsFilesRemoved)
                try checkPromisedDetails(at: node)
                try checkMajorityHasDetails()
            }
            if phase == .faulty, plan.corruptionEvery > 0, nodes[node].details.random.below(8) == 0 { damageDetails(of: node) }
        }
        for case .read(_, let found?) in reports where !found.isEmpty { report.coverage.add(.detailsRead) }
        // Full disks alone lose nothing. It takes damage too.
        let lacking = nodes.filter { !$0.details.isWhole && $0.installed.isInService }
        if lacking.count > (mayBeOnlyVoter(nodes[node].id) ? 0 : 1), lacking.contains(where: \.details.mayLack) {
            checker.mayHaveLostDetails = true
        }
        try step(node, reports.map { .details($0) })
    }

    // MARK: Checks

    /// The node relies on a snapshot with this state from now on.
    mutating func promiseDetails(of state: AppliedState, at node: Int) throws {
        guard state.machine.largeDetailsBytes > 0, nodes[node].details.isWhole, !checker.mayHaveLostDetails else { return }
        guard !nodes[node].details.queues.joined().contains(where: \.isDrop) else { return }
        var keys = state.machine.detailsReferences.map(\.key)
        if nodes[node].details.mayLackEnded {
            guard nodes.allSatisfy(\.details.isWhole) else { return }
            let live = Set(checker.reference.state.machine.detailsReferences.map(\.key))
            keys = keys.filter(live.contains)
        }
        nodes[node].details.promised[state.index] = keys
        try checkPromisedDetails(at: node, also: state.index)
    }

    /// What would survive a loss of power has every record that its snapshots name.
    private mutating func checkPromisedDetails(at node: Int, also coming: LogIndex? = nil) throws {
        let disk = nodes[node].disk.copy()
        let cluster = BlockCodec.clusterTag(setup.settings.cluster)
        disk.crash { _ in .old }
        let durable = try nodes[node].durableDetails(of: setup)
        let kept = try SnapshotStore(on: disk, cluster: cluster, chunkBytes: SnapshotContents.usualChunkBytes).indexes()
        for index in kept.filter({ [base = nodes[node].engine?.replica.log.base.index ?? 0] in $0 >= base })
            + (coming.map { [$0] } ?? [])
        {
            guard let key = nodes[node].details.promised[index]?.first(where: { !durable.contains($0) }) else { continue }
            throw Violation("node \(nodes[node].id) could lose the details of position \(key), which its snapshot \(index) names")
        }
    }

    // MARK: Faults

    /// Corrupts one of the node's details files, if it has any, and the other nodes can make up for that.
    private mutating func damageDetails(of node: Int) {
        let files = nodes[node].detailsFiles
        guard !files.isEmpty, !nodes[node].isDamaged, mayDamage(node), !mayBeOnlyVoter(nodes[node].id) else { return }
        let file = files[Int(nodes[node].details.random.below(UInt64(files.count)))]
        report.coverage.add(.corruptDetails)
        trace.note(time, "\(file) of node \(nodes[node].id) is damaged")
        nodes[node].details.lose()
        nodes[node].details.corruptFiles.insert(file)
        let size = UInt64(nodes[node].disk.contents(file)?.count ?? 1)
        let start = nodes[node].details.random.below(size)
        for offset in start..<min(size, start + (nodes[node].details.random.below(2) == 0 ? 1 : 512)) {
            nodes[node].disk.corrupt(0x10, ofByte: offset, in: file)
        }
    }
}

extension SimulatedNode {
    /// The closed ones.
    var detailsFiles: [String] { disk.names.filter { $0.hasPrefix("details-0") } }
}

extension DetailsWork {
    fileprivate var isDrop: Bool { if case .drop = self { true } else { false } }
}

extension DetailsWorkResult {
    fileprivate var isOfDamage: Bool { if case .damaged = self { true } else { false } }
}
