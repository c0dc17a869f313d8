import Consensus
import DiskSimulation
import EventLog
import NodeEngine
import NodeStorage
import PeerProtocol
import WireFormat

/// The same block is corrupt on all nodes, but in different bytes, so that it can be restored by combining the copies.
extension SimulatedCluster {
    /// Corrupts one block on all disks, where the log must tell corruption from a torn tail. No byte is corrupt on two disks.
    /// Does nothing while any other data is corrupt.
    mutating func corruptEverywhere() {
        let choice = random.next()
        let isRange = random.below(3) == 0
        guard nodes.count > 1, nodes.allSatisfy({ $0.isRunning && !$0.isDamaged && !$0.disk.isCorrupt }) else { return }
        let logs = nodes.map { $0.log! }
        let first = logs.map { $0.base.index + 1 }.max()!
        let last = nodes.map { $0.engine!.replica.commit }.min()!
        // Not the last block: its digest is recorded only in the block after it, and without a digest no copy can be checked.
        guard first < last else { return }
        let index = first + choice % (last - first)
        let offsets = logs.compactMap { $0.locationOfBlock(index) }
        guard offsets.count == nodes.count, let entry = try? logs[0].read(from: index, through: index, maxBytes: 0).first,
            zip(logs, offsets).allSatisfy({ log, offset in
                log.covered.contains { $0.file == offset.file && $0.bytes.contains(offset) }
            })
        else { return }
        report.coverage.add(.sharedCorruption)
        faults.sharedCorruption[entry.digest] = entry.block
        trace.note(time, "entry \(index) becomes corrupt on all disks")
        note(0x58, index, time)
        let count = entry.block.count
        for node in nodes.indices {
            for offset in corruptBytes(of: count, node, isRange: isRange) {
                let mask = UInt8(1 + random.below(255))
                nodes[node].disk.corrupt(mask, ofByte: offsets[node].start + UInt64(offset), in: offsets[node].file)
            }
            nodes[node].folder.becomeCorrupt()
        }
        // Until the faults end, one node can write neither the repaired block nor a snapshot, while the others release the block.
        if choice >> 32 % 3 == 0 { nodes[Int(choice >> 40) % nodes.count].disk.asksUntilScarce = 0 }
    }

    /// The offsets to corrupt at this node and at no other: a few single bytes or one range. Few enough that two nodes' copies
    /// are sufficient to restore the block.
    private mutating func corruptBytes(of count: Int, _ node: Int, isRange: Bool) -> [Int] {
        let share = count / nodes.count
        if isRange, share > 0 { return Array(node * share..<node * share + 1 + Int(random.below(UInt64(share)))) }
        return (0..<1 + Int(random.below(4))).compactMap { _ in
            let offset = Int(random.below(UInt64(max(1, share)))) * nodes.count + node
            return offset < count ? offset : nil
        }.uniqued()
    }

    /// A node that lacks a block only through this fault must find its corrupt copy, even if the header is unreadable.
    func checkCorruptCopy(in answer: Transfer, _ missing: MissingBlocks?, of node: Int) throws(Violation) {
        guard case .corruptBlock(let index, let digest, nil) = answer, faults.sharedCorruption[digest] != nil,
            plan.corruptionEvery == 0, plan.emptyingEvery == 0, plan.oldCopyEvery == 0, plan.diskErrorEvery == 0,
            missing?.wanted == [MissingBlock(index: index, digest: digest)]
        else { return }
        throw Violation("node \(nodes[node].id) does not find its corrupt copy of entry \(index)")
    }

    mutating func planCombination(_ work: BlockCombination, at node: Int) {
        queue.plan(.combine(node: node, incarnation: nodes[node].incarnation, work), at: time + 1 + random.below(50_000))
    }

    mutating func combine(_ work: BlockCombination, at node: Int, incarnation: UInt64) throws {
        guard nodes[node].incarnation == incarnation, nodes[node].isUp else { return }
        let bytes = work.run()
        if let bytes {
            report.coverage.add(.blocksCombined)
            trace.note(time, "node \(nodes[node].id) restores entry \(work.block.index) from all copies")
            if let original = faults.sharedCorruption[work.block.digest], original != bytes {
                throw Violation("node \(nodes[node].id) restores entry \(work.block.index) with wrong content")
            }
        }
        note(0x59, UInt64(node), work.block.index)
        guard nodes[node].isRunning else { return try repairCombined(node, work.block, bytes) }
        if let bytes { try takeBlock(bytes, at: node) }
        try step(node, [.blockCombined(work.block, succeeded: bytes != nil)])
    }

    /// Whether no node lacks a block that it can still get. Blocks covered by the node's own snapshot don't count.
    var lacksNothing: Bool { hasLostOnlyCopy || nodes.allSatisfy { Self.lack(of: $0) == nil } }

    private var hasLostOnlyCopy: Bool { nodes.count == 1 && nodes[0].hasLost }

    /// Without peers, only scrubbing finds a block again after a read error. A real node scrubs when it is idle, too.
    mutating func scrubSoleVoter() throws {
        let all = inService
        guard all.count == 1, let node = all.first, nodes[node].isRunning, !lacksNothing else { return }
        try scrub(node, maxBytes: .max)
    }

    /// Checks that all corrupt blocks were repaired.
    func checkSharedCorruption() throws(Violation) {
        guard !hasLostOnlyCopy else { return }
        for node in nodes {
            guard let index = Self.lack(of: node) else { continue }
            let bases = nodes.map { $0.log?.base.index ?? 0 }
            let snapshots = nodes.map { $0.engine?.replica.snapshot?.index ?? 0 }
            throw Violation(
                "node \(node.id) still lacks entry \(index); logs begin after \(bases), snapshots are at \(snapshots)")
        }
    }

    private static func lack(of node: SimulatedNode) -> LogIndex? {
        let snapshot = node.engine?.replica.snapshot?.index ?? 0
        return node.log?.missing?.indexes.last { $0 > snapshot }
    }
}

extension Range<UInt64> {
    fileprivate func contains(_ offset: (file: String, start: UInt64, count: Int)) -> Bool {
        lowerBound <= offset.start && offset.start + UInt64(offset.count) <= upperBound
    }
}

extension [Int] {
    fileprivate func uniqued() -> [Int] { Set(self).sorted() }
}
