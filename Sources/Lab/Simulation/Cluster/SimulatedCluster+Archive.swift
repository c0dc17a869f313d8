import BoardState
import Consensus
import EventLog
import NodeEngine
import NodeStorage
import WireFormat

/// Checks what the nodes' archives answer, and that all are whole in the end.
extension SimulatedCluster {
    /// How soon after the last write all holes must be filled and all purged jobs erased, in microseconds.
    private static let archiveTime: UInt64 = 10_000_000

    /// Whether an answer may lack something that no client has purged.
    var mayHaveLostArchive: Bool {
        let end = ArchivePart.allCases.compactMap { lostPositions(of: $0).ranges.last?.upperBound }.max()
        return checker.discards.allowsGaps || end.map(isLossAllowed) == true
    }

    /// A node that was out of reach when it was removed may have had the only copy of something, and before format 4 a torn write
    /// can damage a durable block.
    func isLossAllowed(before end: UInt64) -> Bool {
        !checker.members.committed.removed.isEmpty || end <= checker.reference.results.lastPositionWithoutArchive + 1
    }

    /// What the cluster has had, and no longer has.
    private func lostPositions(of part: ArchivePart) -> RangeSet<UInt64> {
        let machine = checker.reference.state.machine
        guard let plan = machine.archive[part] else { return RangeSet() }
        return plan.lost.union(RangeSet(min(part == .events ? 1 : machine.finishedStoredAfter + 1, plan.first)..<plan.first))
    }

    /// Whether the ledger has listed a purge at this position, so that it holds without its mark.
    func isListed(purgeAt position: UInt64) -> Bool {
        let machine = checker.reference.state.machine
        return machine.format >= .five && !machine.purges.uncovered.contains(position)
    }

    mutating func noteArchiveMessage(_ bytes: [UInt8]) {
        switch bytes.withUnsafeBytes({ try? ArchiveMessage.decode($0) }) {
        case .answer(_, .events), .answer(_, .finished): report.coverage.add(.readsFromPeers)
        default: break
        }
    }

    /// Slow archives must never delay a claim, or what its owner does to keep it.
    mutating func checkBackPressure(_ error: JobboardError, for goal: SimulatedClient.Goal) throws {
        guard error.message.contains(Budget.journalQueueBytes.name) else { return }
        switch goal {
        case .post, .consume, .board(.post), .board(.consume), .board(.workflow(.send)): report.coverage.add(.writesHeldBack)
        default: throw Violation("\(goal) is refused because the archives are slow")
        }
    }

    /// Within its limits, each node's own files must come to have every event, every finished job of `SimulatedResults`, and no
    /// purged one.
    mutating func checkArchives() throws {
        guard setup.workload.hasJournals, checker.reference.state.machine.hasArchive else { return }
        if let job = checker.reference.results.missedByPurge, !mayHaveLostArchive {
            throw Violation("a bulk purge has ended without job \(job)")
        }
        // Schedules may go on posting.
        let deadline = time + Self.archiveTime
        let events = checker.reference.events
        while let fault = inService.lazy.compactMap({ [self] in faultOfArchive(at: $0, events) }).first {
            guard time < deadline else { throw Violation(fault) }
            try advance(until: time + 500_000)
        }
    }

    private func faultOfArchive(at node: Int, _ events: [JobEvent]) -> String? {
        let machine = checker.reference.state.machine
        let name = "the archive of node \(nodes[node].id)"
        guard let service = nodes[node].archive.service, let ofEvents = machine.archive[.events],
            let ofJobs = machine.archive[.finished]
        else { return "\(name) has no plan" }
        for part in ArchivePart.allCases {
            let lost = lostPositions(of: part).subtracting(checker.discards.excused[part])
            if let end = lost.ranges.last?.upperBound, !isLossAllowed(before: end) {
                return "the \(part.contents) of \(lost) are lost"
            }
        }
        if let job = purgedJob(at: node, through: UInt64(events.count)) {
            return "\(name) still has job \(job), which was purged"
        }
        let retired = PerPart { service.files(of: $0)?.retired ?? 0 }
        // The newest ones are only in memory.
        var position = max(1, retired.events)
        while Int(position) + SimulatedArchive.rememberedEvents <= events.count {
            if !ofEvents.keeps(position) {
                position += 1
                continue
            }
            let end = UInt64(events.count) + 1
            guard case .events(let found, let next) = service.answer(.forward(from: position, end: end, board: nil, JobFilter())),
                found.elementsEqual(events[Int(position) - 1..<Int(next) - 1])
            else { return "\(name) lacks event \(position), with the plan \(ofEvents)" }
            position = next
        }
        let purged = Set(events.filter { $0.kind == .purged }.map(\.job))
        for event in events where event.board == SimulatedResults.board && event.kind == .consumed {
            guard let id = event.job, ofJobs.keeps(event.position), event.position >= retired.finished else { continue }
            guard let found = stored(id, at: event.position, in: service) else {
                return "\(name) lacks position \(event.position), with the plan \(ofJobs)"
            }
            if !purged.contains(id), found?.job.result != SimulatedResults.result(of: id) {
                return "\(name) lacks the result of job \(id)"
            }
        }
        return nil
    }

    /// A job in the node's files that was purged up to a position, unless neither its mark nor the ledger can tell.
    func purgedJob(at node: Int, through position: UInt64) -> JobID? {
        guard let service = nodes[node].archive.service, let plan = checker.reference.state.machine.archive[.finished] else {
            return nil
        }
        let events = checker.reference.events.prefix(Int(position)).filter { $0.board == SimulatedResults.board }
        for purge in events where purge.kind == .purged && purge.position > checker.reference.results.lastPositionWithoutArchive {
            guard isListed(purgeAt: purge.position) || plan.keeps(purge.position) && !checker.discards.isLossDeclared,
                let id = purge.job,
                let consume = events.first(where: { $0.job == id && $0.kind == .consumed })
            else { continue }
            if case .some(.some) = stored(id, at: consume.position, in: service) { return id }
        }
        return nil
    }

    /// Nil in a hole. Only this position is searched, so no mark hides the record.
    func stored(_ id: JobID, at position: UInt64, in service: ArchiveService) -> FinishedJob?? {
        let search = FinishedSearch(board: SimulatedResults.board, keys: [.job(.init(id: id))])
        guard case .finished(let found, _, _) = service.answer(.finished(search, SearchRange(position..<position + 1))) else {
            return nil
        }
        return found[0]
    }
}
