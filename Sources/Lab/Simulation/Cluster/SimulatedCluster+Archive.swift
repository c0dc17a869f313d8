import BoardState
import Consensus
import DiskSimulation
import NodeEngine
import NodeStorage
import WireFormat

/// Faults of the nodes' archives, and the check that all are whole in the end.
extension SimulatedCluster {
    /// How soon after the last write all holes must be filled and all purged jobs erased, in microseconds.
    private static let archiveTime: UInt64 = 10_000_000

    /// A node that was out of reach when it was removed may have had the only copy of something, and before format 4 a torn write
    /// can damage a durable block.
    var mayHaveLostArchive: Bool {
        let machine = checker.reference.state.machine
        let starts: [ArchivePart: UInt64] = [.events: 1, .finished: machine.finishedStoredAfter + 1]
        let ends = machine.archive.map { part, plan in
            plan.lost.ranges.last?.upperBound ?? (plan.first > starts[part] ?? 1 ? plan.first : 0)
        }
        guard let end = ends.max(), end > 0 else { return false }
        return !checker.members.committed.removed.isEmpty || end <= checker.reference.results.lastPositionWithoutArchive + 1
    }

    mutating func countArchiveMessage(_ bytes: [UInt8]) {
        switch bytes.withUnsafeBytes({ try? ArchiveMessage.decode($0) }) {
        case .answer(_, .events), .answer(_, .finished): report.coverage.add(.readsFromPeers)
        default: break
        }
    }

    /// Sometimes most nodes fall behind with their archives for a while.
    mutating func slowDownArchives() {
        guard checker.reference.state.machine.hasArchive, random.below(4) == 0 else { return }
        for node in nodes.indices where random.below(4) > 0 { plan(.report(.backlog(true)), at: node, after: 1) }
    }

    /// Slow archives must never delay a claim, or what its owner does to keep it.
    mutating func checkBackPressure(_ error: JobboardError, for goal: SimulatedClient.Goal) throws {
        guard error.message.contains(Budget.journalQueueBytes.name) else { return }
        switch goal {
        case .post, .consume, .board(.post), .board(.consume): report.coverage.add(.writesHeldBack)
        default: throw Violation("\(goal) is refused because the archives are slow")
        }
    }

    /// Damages a file of the node's archive, or gives it a new disk. A minority's loss is one that other voters can make up for.
    mutating func loseArchive(of node: Int) throws {
        guard checker.reference.state.machine.archive.count == ArchivePart.allCases.count, let own = nodes[node].journal.service
        else { return }
        let voters = nodes.indices.filter { $0 != node && checker.members.committed.finalVoters.contains(nodes[$0].id) }
        let others = voters.filter { !nodes[$0].journal.disk.isCorrupt }.compactMap { nodes[$0].journal.service }
        for voter in voters { try nodes[voter].journal.sync() }
        for part in ArchivePart.allCases {
            guard others.reduce(own.held(part), { $0.subtracting($1.held(part)) }).isEmpty else { return }
        }
        let disk = nodes[node].journal.disk
        let files = try disk.list().sorted().filter { disk.contents($0)?.isEmpty == false }
        if random.below(2) == 0, let file = files.randomElement(using: &random) {
            report.coverage.add(.archivesDamaged)
            trace.note(time, "\(file) of node \(nodes[node].id) is damaged")
            disk.flipBit(Int(random.below(8)), ofByte: random.below(UInt64(disk.contents(file)?.count ?? 1)), in: file)
        } else {
            report.coverage.add(.archivesEmptied)
            trace.note(time, "node \(nodes[node].id) loses its archive")
            try loseProcess(node, withPower: false)
            disk.empty()
        }
    }

    /// Each node's own files must come to have every event, every finished job of `SimulatedResults`, and no purged one.
    mutating func checkArchives() throws {
        guard setup.workload.hasJournals, checker.reference.state.machine.hasArchive else { return }
        if let job = checker.reference.results.missedByPurge, !mayHaveLostArchive {
            throw Violation("a bulk purge has ended without job \(job)")
        }
        // Schedules may go on posting.
        let (deadline, events) = (time + Self.archiveTime, checker.reference.events)
        while let fault = inService.lazy.compactMap({ [self] in faultOfArchive(at: $0, events) }).first {
            guard time < deadline else { throw Violation(fault) }
            try advance(until: time + 500_000)
        }
    }

    private func faultOfArchive(at node: Int, _ events: [JobEvent]) -> String? {
        let (machine, name) = (checker.reference.state.machine, "the archive of node \(nodes[node].id)")
        guard let service = nodes[node].journal.service, let ofEvents = machine.archive[.events],
            let ofJobs = machine.archive[.finished]
        else { return "\(name) has no plan" }
        // The newest ones are only in memory.
        var position: UInt64 = 1
        while Int(position) + SimulatedJournal.rememberedEvents <= events.count {
            if mayHaveLostArchive, !ofEvents.keeps(position) {
                position += 1
                continue
            }
            let end = UInt64(events.count) + 1
            guard case .events(let found, let next) = service.answer(.forward(from: position, end: end, board: nil, JobFilter())),
                found.elementsEqual(events[Int(position) - 1..<Int(next) - 1])
            else { return "\(name) lacks event \(position), with the plan \(ofEvents)" }
            position = next
        }
        let ends = events.filter { $0.board == SimulatedResults.board && ($0.kind == .consumed || $0.kind == .purged) }
        for event in ends where event.kind == .consumed && (!mayHaveLostArchive || ofJobs.keeps(event.position)) {
            guard let id = event.job else { continue }
            // Only this position is searched, so no mark hides the record.
            let search = FinishedSearch(board: event.board, keys: [.job(.init(id: id))])
            guard
                case .finished(let found, _, _) = service.answer(
                    .finished(search, SearchRange(event.position..<event.position + 1)))
            else { return "\(name) lacks position \(event.position), with the plan \(ofJobs)" }
            let result = found[0]?.job.result
            guard let purge = checker.reference.events.first(where: { $0.job == id && $0.kind == .purged }) else {
                if result != SimulatedResults.result(of: id) { return "\(name) lacks the result of job \(id)" }
                continue
            }
            let isMarked = purge.position > checker.reference.results.lastPositionWithoutArchive && purge.position <= events.count
            if result != nil, isMarked, ofJobs.keeps(purge.position) { return "\(name) still has job \(id), which was purged" }
        }
        return nil
    }
}
