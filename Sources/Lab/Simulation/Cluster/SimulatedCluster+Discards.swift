import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeEngine
import NodeStorage
import WireFormat

/// Checks that nothing leaves the archive without an order.
extension SimulatedCluster {
    /// The fewest nodes that a node may take for a majority. It may be behind with a change of members.
    private var minMajority: Int {
        plan.memberChangeEvery > 0 ? 1 : setup.voters.count / 2 + 1
    }

    mutating func noteDurable(at node: Int) throws {
        let durable = try nodes[node].archive.durable()
        for part in ArchivePart.allCases {
            checker.discards.nodes[node, default: .init()].everDurable[part].formUnion(durable[part])
        }
    }

    mutating func checkDiscards(at node: Int) throws {
        for (part, discard) in exchange(&nodes[node].archive.discards.all, with: []) {
            try check(RangeSet(discard.positions), of: part, discardedFor: discard.reason, at: node)
        }
    }

    mutating func check(_ positions: RangeSet<UInt64>, of part: ArchivePart, discardedFor reason: Discard.Reason, at node: Int)
        throws
    {
        let what = "node \(nodes[node].id) discards the \(part.contents) of \(positions) (\(reason))"
        trace.note(time, what)
        let machine = checker.reference.state.machine
        let end = positions.ranges.last?.upperBound ?? 0
        switch reason {
        case .retention:
            guard nodes[node].archive.options.maxBytes < SimulatedArchive.ampleBytes else {
                throw Violation("\(what) within its limits")
            }
            report.coverage.add(.archivesRetired)
            checker.discards.excuse(RangeSet(0..<end), of: part)
        case .plan:
            guard end <= machine.archive[part]?.first ?? 0 else { throw Violation("\(what), which the cluster keeps") }
            let rest = positions.subtracting(checker.discards.excused[part])
            guard rest.isEmpty || isLossAllowed(before: end) else { throw Violation("\(what), but no node's limits say so") }
        case .replicated:
            report.coverage.add(.pagesDropped)
            let rest = checker.discards.lacking(positions, of: part, onAtLeast: minMajority, besides: nil)
            guard rest.subtracting(checker.discards.taken[part]).isEmpty else {
                throw Violation("\(what), but no majority has \(rest)")
            }
        case .shortage:
            report.coverage.add(.archivesGivenUp)
            var rest = positions.subtracting(checker.discards.excused[part])
            for other in nodes.indices where other != node && !rest.isEmpty {
                rest.subtract(try nodes[other].archive.durable()[part])
            }
            guard rest.isSubset(of: checker.discards.taken[part]) else {
                throw Violation("\(what), but no other disk has \(rest)")
            }
            // A disk that was damaged a moment ago may not know that yet.
            let isDamaged = nodes.indices.contains { $0 != node && nodes[$0].archive.disk.isCorrupt }
            checker.discards.excuse(isDamaged ? positions : positions.intersection(checker.discards.taken[part]), of: part)
        case .retiredElsewhere:
            let others = nodes.filter { $0.id != nodes[node].id }
            guard others.contains(where: { $0.archive.options.maxBytes < SimulatedArchive.ampleBytes }) else {
                throw Violation("\(what) to make room, although no node's limits say so")
            }
            checker.discards.excuse(positions, of: part)
        case .replay: return checker.discards.taken[part].formUnion(positions)
        // The node may still be replaying the log of an older format.
        case .unreplicated:
            guard
                nodes[node].engine?.state.machine.hasArchive != true
                    || end <= checker.reference.results.lastPositionWithoutArchive + 1
            else { throw Violation("\(what) in format \(machine.format)") }
            checker.discards.excuse(positions, of: part)
        }
        if reason == .shortage || reason == .retiredElsewhere, checker.discards.nodes[node]?.wasShort != true {
            throw Violation("\(what), but its disk has room")
        }
        checker.discards.nodes[node, default: .init()].discarded[part].formUnion(positions)
    }

    /// The log before a snapshot will be released, so the pages that the node has made of it must be safe.
    mutating func checkArchive(beforeSnapshotOf state: AppliedState, at node: Int) throws {
        guard let start = checker.discards.nodes[node]?.start, start <= state.machine.lastPosition else { return }
        let own = checker.discards.nodes[node] ?? .init()
        let first = checker.reference.state.machine.archive[.finished]?.first ?? 0
        let made = RangeSet(start..<state.machine.lastPosition + 1).subtracting(RangeSet(0..<first))
        let open = [own.everDurable, own.discarded, checker.discards.taken, checker.discards.excused].reduce(made) {
            $0.subtracting($1.finished)
        }
        let rest = checker.discards.lacking(open, of: .finished, onAtLeast: minMajority, besides: node)
        guard rest.isEmpty else {
            throw Violation(
                "node \(nodes[node].id) takes a snapshot, but neither it nor a majority has synced the jobs of \(rest)")
        }
    }

    /// Once the ledger forgets a purge, no member may have the job without having met the purge, not even one that is down.
    mutating func checkForgottenPurges() throws {
        guard let erased = checker.reference.state.machine.archive[.finished]?.erased, erased > checker.discards.erased else {
            return
        }
        checker.discards.erased = erased
        let events = checker.reference.events.prefix(Int(erased) - 1).filter { $0.board == SimulatedResults.board }
        let purges = events.filter { $0.kind == .purged && $0.position >= checker.reference.state.machine.purges.start }
        for node in nodes where !purges.isEmpty && checker.members.committed.voters.contains(node.id) {
            let files = try node.archive.copyOfFiles()
            for purge in purges {
                guard let id = purge.job, let consume = events.first(where: { $0.job == id && $0.kind == .consumed }),
                    case .some(.some) = stored(id, at: consume.position, in: files), node.archive.reportedEnd <= purge.position
                else { continue }
                throw Violation("the purge of job \(id) is forgotten, but node \(node.id) has the job and knows nothing of that")
            }
        }
    }

    /// A leader must not go on with a change of members that takes the only copy of something from a node with room.
    func checkArchives(leavingWith configuration: Configuration, ledBy replica: Replica) throws {
        guard setup.workload.hasJournals, let first = checker.reference.state.machine.archive[.finished]?.first else { return }
        let staying = nodes.indices.filter { configuration.voters.contains(nodes[$0].id) }
        let areHeard = configuration.members.allSatisfy { replica.silence(of: $0) ?? .max < setup.settings.archiveInterval }
        guard areHeard, staying.allSatisfy({ nodes[$0].archive.options.maxBytes == SimulatedArchive.ampleBytes }) else { return }
        for node in nodes.indices where configuration.oldVoters.contains(nodes[node].id) && !staying.contains(node) {
            let shortUntil = nodes[node].archive.shortUntil
            guard shortUntil == 0 || time > shortUntil + 1_000_000, nodes[node].engine?.status.archive[.finished].isShort == false
            else { continue }
            var only = try nodes[node].archive.durable().finished.subtracting(RangeSet(0..<first))
            only.subtract(checker.discards.taken.finished)
            // A file that it has just discarded is durable until the next sync. Discards have a check of their own.
            if let readable = nodes[node].archive.service?.readable(.finished) { only.formIntersection(readable) }
            for other in staying {
                let known = checker.discards.nodes[other] ?? .init()
                only.subtract(known.everDurable.finished.union(nodes[other].archive.service?.readable(.finished) ?? RangeSet()))
                // The leader goes by reports, which lack the newest positions.
                only.remove(contentsOf: (nodes[other].archive.reportedEnds.first ?? 0)..<UInt64.max)
            }
            guard only.isEmpty else {
                throw Violation("node \(nodes[node].id) is removed with the only copy of the jobs of \(only)")
            }
        }
    }
}
