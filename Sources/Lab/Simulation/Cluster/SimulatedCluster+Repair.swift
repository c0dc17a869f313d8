import Consensus
import EventLog
import NodeEngine
import NodeStorage
import PeerProtocol
import WireFormat

/// Nodes that found their logs damaged and fetch the missing parts from peers.
extension SimulatedCluster {
    private static let repairTick: UInt64 = 50_000

    mutating func beginRepair(_ node: Int) throws(Violation) {
        // An injected read error may look like corruption.
        guard nodes[node].hasLost || nodes[node].faults.failingCall != nil else {
            throw Violation("node \(nodes[node].id) lost nothing but starts a repair: \(nodes[node].repair!.state.reason)")
        }
        nodes[node].folder.isInRepair = true
        faults.unheardMembers[node] = checker.members.committed.members.filter { $0 != nodes[node].id }
        report.coverage.add(nodes[node].repair!.state.isUnexplained ? .emptyLogs : .repairs)
        trace.note(time, "node \(nodes[node].id) starts a repair: \(nodes[node].repair!.state.reason)")
        note(0x57, UInt64(node), time)
        queue.plan(.repairTick(node: node, incarnation: nodes[node].incarnation), at: time + 1)
    }

    mutating func tickRepair(_ node: Int, incarnation: UInt64) throws {
        guard nodes[node].incarnation == incarnation, nodes[node].repair != nil else { return }
        queue.plan(.repairTick(node: node, incarnation: incarnation), at: time + Self.repairTick)
        guard time >= nodes[node].faults.pausedUntil else { return }
        let now = nodes[node].moment(time).monotonic
        try advanceRepair(node) { try $0.tick(now: now, send: $1) }
    }

    mutating func repairHears(_ node: Int, _ transfer: Transfer, from peer: NodeID) throws {
        if case .logEnd = transfer { faults.unheardMembers[node]?.removeAll { $0 == peer } }
        let now = nodes[node].moment(time).monotonic
        try advanceRepair(node) { try $0.receive(transfer, from: peer, now: now, send: $1) }
    }

    mutating func repairCombined(_ node: Int, _ block: MissingBlock, _ bytes: [UInt8]?) throws {
        let now = nodes[node].moment(time).monotonic
        try advanceRepair(node) { try $0.combined(block, bytes, now: now, send: $1) }
    }

    mutating func advanceRepair(
        _ node: Int, _ work: (FolderRepair, (NodeID, Transfer) -> Void) throws -> Void
    ) throws {
        guard let repair = nodes[node].repair else { return }
        var letters: [(NodeID, Transfer)] = []
        do {
            try work(repair) { letters.append(($0, $1)) }
        } catch let error as EventLogError {
            // The log end may be on the disk despite the error.
            if let end = repair.state.adoptingEnd { try adoptedEnd(end, repair, node) }
            return try diskFailed(node, error)
        }
        if let work = repair.takeCombination() { planCombination(work, at: node) }
        for (peer, transfer) in letters {
            try checkCorruptCopy(in: transfer, repair.state.log.missing, of: node)
            send(transfer, from: node, to: Int(peer.rawValue) - 1)
        }
        guard nodes[node].folder.hasBegun || !repair.state.log.isEndLost || node >= setup.voters.count else {
            throw Violation("node \(nodes[node].id) has never taken part, and takes itself for a node that has lost its log")
        }
        guard repair.state.isDone else { return }
        if let end = repair.state.adoptedEnd {
            report.coverage.add(.endsLearned)
            trace.note(time, "node \(nodes[node].id) learned from its peers that its log ends with entry \(end.index)")
            try adoptedEnd(end, repair, node)
        } else if repair.state.hasJoined {
            guard !nodes[node].folder.hasBegun else {
                throw Violation("node \(nodes[node].id) has lost its log and joins as new")
            }
            report.coverage.add(.learnersJoined)
            trace.note(time, "node \(nodes[node].id) joins as a learner")
        } else if repair.state.isBeginning {
            report.coverage.add(.beginnings)
            trace.note(time, "node \(nodes[node].id) learned that the cluster is new")
            // Other nodes may have committed entries meanwhile, but not with this node's help. It may have voted for itself
            // without any other node knowing.
            let kept = nodes[node].truth.newest(of: checker.committed)
            let vote = nodes[node].truth.hardState.vote
            guard node < setup.voters.count else { throw Violation("node \(nodes[node].id) founds a second cluster") }
            guard kept == 0, vote == nil || vote == nodes[node].id else {
                throw Violation("node \(nodes[node].id) starts as a new node, but had entry \(kept) or had voted")
            }
            nodes[node].truth.adoptedEnd(keeping: 0, isVoteLost: true)
            nodes[node].folder.isBeginning = true
        } else {
            trace.note(time, "node \(nodes[node].id): \(repair.state.outcome)")
        }
        repair.close()
        nodes[node].repair = nil
        try start(node)
    }

    private mutating func adoptedEnd(_ end: EntrySummary, _ repair: FolderRepair, _ node: Int) throws {
        let kept = nodes[node].truth.newest(of: checker.committed)
        guard end.index >= kept else {
            throw Violation("node \(nodes[node].id) adopts entry \(end.index) as its last, but had committed entry \(kept)")
        }
        if let unheard = faults.unheardMembers[node]?.first(where: { !isRemoved($0) }) {
            throw Violation("node \(nodes[node].id) adopts a log end without having heard node \(unheard), a member")
        }
        nodes[node].truth.adoptedEnd(keeping: kept, isVoteLost: repair.state.isVoteLost)
    }

    /// Scrubs the next part of a running node's log.
    mutating func scrub(_ node: Int, maxBytes: Int = 8 << 10) throws {
        let log = nodes[node].log!
        let before = log.missing?.indexes.count ?? 0
        _ = try? log.scrub(maxBytes: maxBytes)
        let count = log.missing?.indexes.count ?? 0
        guard count != before else { return }
        if count > before { report.coverage.add(.corruptionScrubbed) }
        try step(node, [BlockService.missing(in: log)])
    }

    /// Tells the node which blocks its log lacks.
    mutating func reportMissingBlocks(_ node: Int, incarnation: UInt64) throws {
        guard nodes[node].incarnation == incarnation, nodes[node].isRunning else { return }
        try step(node, [BlockService.missing(in: nodes[node].log!)])
    }

    /// If a block turns out to be corrupt when a peer asks for it, it counts as missing from then on, and the node is told. The
    /// real disk thread does the same.
    mutating func answerBlock(_ question: Transfer, to peer: NodeID, at node: Int) throws {
        let log = nodes[node].log!
        let before = log.missing?.indexes.count ?? 0
        do {
            guard let answer = try BlockService.answer(question, from: log) else { return }
            try checkCorruptCopy(in: answer, log.missing, of: node)
            send(answer, from: node, to: Int(peer.rawValue) - 1)
        } catch let error as EventLogError {
            return try diskFailed(node, error)
        }
        guard log.missing?.indexes.count ?? 0 != before else { return }
        queue.plan(.reportMissingBlocks(node: node, incarnation: nodes[node].incarnation), at: time + 1)
    }

    mutating func takeBlock(_ block: [UInt8], at node: Int) throws {
        do throws(EventLogError) {
            guard try BlockService.take(block, into: nodes[node].log!) == .taken else { return }
        } catch {
            return try diskFailed(node, error)
        }
        report.coverage.add(.blocksRepaired)
        try step(node, [BlockService.missing(in: nodes[node].log!)])
    }
}
