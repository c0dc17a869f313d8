import Consensus
import DiskSimulation
import EventLog
import NodeEngine

extension SimulatedCluster {
    /// Makes the next disk call of a random kind fail, now or during the next start.
    mutating func breakDisk(of node: Int) {
        // Writes and syncs together fail as often as all other calls together.
        let calls: [SimulatedDisk.Call] = [.write, .write, .sync, .sync, .read, .open, .rename, .syncFolder]
        let call = calls[Int(random.below(UInt64(calls.count)))]
        guard nodes[node].faults.failingCall == nil else { return }
        nodes[node].faults.failingCall = call
        nodes[node].disk.failNext(call)
    }

    /// Another process fills nearly the whole disk for up to three seconds. The log continues until it needs a new segment.
    ///
    /// Details are in danger only if several nodes have no room for them. So with those it often fills all followers' disks.
    mutating func fillDisk(of node: Int) {
        let areAll = setup.workload.hasSmallDetailsFiles && random.below(2) == 0
        for node in areAll ? nodes.indices.filter({ nodes[$0].engine?.replica.isLeader != true }) : [node] {
            report.coverage.add(.fullDisks)
            let free = random.below(areAll ? setup.segmentBytes / 2 : 2 * setup.segmentBytes)
            nodes[node].disk.capacity = nodes[node].disk.usedSpace + free
            nodes[node].details.wasFull = true
            trace.note(time, "the disk of node \(nodes[node].id) is nearly full")
            queue.plan(.spaceRestored(node: node), at: time + 1000 * random.below(3000))
        }
    }

    /// Tells the engine what is free while the disk is full, and once when that ends.
    mutating func reportFullDisk(at node: Int) throws {
        let isFull = nodes[node].disk.capacity < .max
        guard isFull || nodes[node].details.isReportedFull, time >= nodes[node].faults.freeAt else { return }
        nodes[node].details.isReportedFull = isFull
        guard isFull else { return try step(node, [.diskReport(DiskReport())]) }
        try checkFreeSpace(at: node)
        try reportDisk(at: node)
    }

    mutating func reportDisk(at node: Int) throws {
        guard let log = nodes[node].log else { return }
        var report = DiskReport()
        report.spaceBytes = log.spaceBytes
        try step(node, [.diskReport(report)])
    }

    /// Other processes use up the descriptors or memory for up to three seconds. That begins after a random number of the node's
    /// next disk calls.
    mutating func makeScarce(_ node: Int) {
        report.coverage.add(.scarcities)
        nodes[node].disk.asksUntilScarce = Int(random.below(12))
        trace.note(time, "descriptors become short at node \(nodes[node].id)")
        queue.plan(.endScarcity(node: node), at: time + 1000 * random.below(3000))
    }

    /// Whether the call failed for lack of descriptors or memory. Nothing is lost then: the node retries it and keeps running.
    mutating func isScarcity(_ node: Int, _ error: EventLogError) throws(Violation) -> Bool {
        guard error.code == .transient else { return false }
        guard nodes[node].disk.isScarce else {
            throw Violation("node \(nodes[node].id) reports a lack of descriptors, but there are enough: \(error)")
        }
        report.coverage.add(.scarcityWaits)
        trace.note(time, "node \(nodes[node].id) waits for descriptors: \(error)")
        return true
    }

    /// Spares are prepared ahead, as on a real node.
    var logOptions: EventLogOptions {
        EventLogOptions(segmentBytes: setup.segmentBytes, readySpares: 2)
    }

    /// Does what the disk thread does besides writing: prepares the next segments and tells the node its headroom.
    mutating func checkFreeSpace(at node: Int) throws {
        guard let log = nodes[node].log else { return }
        // A paused process checks later.
        guard time >= nodes[node].faults.freeAt else { return }
        log.expectsGrowth = nodes[node].engine?.expectsGrowth == true
        if let budget = nodes[node].engine?.diskBudget { log.reserve.budget = budget }
        if log.wantsSpare() {
            var failure: DiskError.Reason?
            do throws(DiskError) {
                try SparePreparer.prepare(on: nodes[node].disk, segmentBytes: setup.segmentBytes, atMost: 2)
            } catch {
                failure = error.reason
            }
            do throws(EventLogError) {
                try log.spareEnded(failure)
            } catch {
                return try diskFailed(node, error)
            }
        }
        guard log.headroom != nodes[node].work.headroom else { return }
        nodes[node].work.headroom = log.headroom
        trace.note(time, "the disk of node \(nodes[node].id) has headroom: \(log.headroom.description)")
        try step(node, [.headroom(log.headroom)])
    }

    /// The next write needs a segment for which there is no space. Retry the ordered writes after a while.
    mutating func waitForSpace(_ node: Int) {
        report.coverage.add(.fullDiskWaits)
        trace.note(time, "node \(nodes[node].id) waits for disk space")
        planSync(node, at: time + 50_000)
    }

    /// Whether the failure was the injected one. Counts it if so.
    mutating func isFailureAskedFor(_ node: Int) -> Bool {
        guard let call = nodes[node].faults.takeFailure(of: nodes[node].disk) else { return false }
        switch call {
        case .write: report.coverage.add(.writeErrors)
        case .sync: report.coverage.add(.syncErrors)
        case .read: report.coverage.add(.readErrors)
        default: report.coverage.add(.folderErrors)
        }
        return true
    }

    // MARK: Corruption

    /// Whether the damaged disks would still be a minority with this one, or at most `least`.
    func mayDamage(_ node: Int, ofAtLeast least: Int = 0) -> Bool {
        guard plan.memberChangeEvery > 0 else { return nodes.count(where: \.isDamaged) < max(least, (nodes.count - 1) / 2) }
        // One disk is a minority of any voters that the node may yet be among, unless it is the only one.
        return faults.mayChangeMembers && !nodes.contains { $0.isDamaged && $0.folder.hasBegun && !isRemoved($0.id) }
            && !mayBeOnlyVoter(nodes[node].id)
    }

    /// Corrupts acknowledged bytes on one disk, where the log must tell corruption from a torn tail.
    ///
    /// At most a minority of the disks is corrupt at any time. A cluster of one node may lose its only copy.
    mutating func corrupt(_ node: Int) {
        let kind = random.below(4)
        let offset = random.next()
        guard nodes[node].isRunning, !nodes[node].isDamaged else { return }
        guard mayDamage(node, ofAtLeast: 1) else { return }
        var files = nodes[node].log!.covered.filter { !$0.bytes.isEmpty }
        // Choose the superblock and snapshots deliberately: among many segments they would hardly ever be hit.
        let superblock = random.below(6) == 0
        if superblock { files = [EventLog.superblockBytes] }
        let snapshots = random.below(6) == 0 ? nodes[node].snapshotFiles : []
        if !superblock, !snapshots.isEmpty { files = snapshots }
        guard !files.isEmpty else { return }
        let (file, bytes) = files[Int(offset % UInt64(files.count))]
        let contents = nodes[node].disk.contents(file)!
        // Most of a segment is padding, where corruption does no harm.
        var start = Int(bytes.lowerBound)
        for _ in 0..<32 {
            start = Int(bytes.lowerBound + random.below(bytes.upperBound - bytes.lowerBound))
            if contents[start] != 0 { break }
        }
        if superblock {
            report.coverage.add(.corruptSuperblocks)
            loseNotes(of: node)
        }
        if !superblock, !snapshots.isEmpty { report.coverage.add(.corruptSnapshots) }
        switch kind {
        case 0:
            report.coverage.add(.corruptBits)
            nodes[node].disk.corrupt(1 << UInt8(random.below(8)), ofByte: UInt64(start), in: file)
        case 1:
            report.coverage.add(.corruptBytes)
            nodes[node].disk.corrupt(1 + UInt8(random.below(255)), ofByte: UInt64(start), in: file)
        case 2:
            report.coverage.add(.corruptSectors)
            corrupt(start / 512 * 512, 512, of: file, on: node, until: Int(bytes.upperBound))
        default:
            report.coverage.add(.corruptRanges)
            corrupt(start / 512 * 512, 512 + Int(random.below(32 << 10)), of: file, on: node, until: Int(bytes.upperBound))
        }
        nodes[node].folder.becomeCorrupt()
        trace.note(time, "\(file) of node \(nodes[node].id) becomes corrupt at byte \(start)")
        note(0x55, UInt64(node), UInt64(start))
    }

    /// Overwrites the range with random bytes or zeros.
    private mutating func corrupt(_ start: Int, _ count: Int, of file: String, on node: Int, until end: Int) {
        let zeros = random.below(2) == 0 ? nodes[node].disk.contents(file) : nil
        for offset in start..<min(start + count, end) {
            let mask = zeros.map { $0[offset] } ?? UInt8(truncatingIfNeeded: random.next())
            nodes[node].disk.corrupt(mask, ofByte: UInt64(offset), in: file)
        }
    }

    /// Kills the node and deletes its data folder. At the next start the operator may or may not say so.
    mutating func empty(_ node: Int) throws {
        guard nodes.count > 1, nodes[node].isRunning, !nodes[node].isDamaged else { return }
        guard mayDamage(node) else { return }
        report.coverage.add(.emptiedFolders)
        try loseProcess(node, withPower: false)
        nodes[node].disk.empty()
        loseNotes(of: node)
        nodes[node].folder.empty()
        trace.note(time, "the folder of node \(nodes[node].id) is emptied")
    }

    /// A node whose log can't be repaired stays down until its files are restored from a backup. In half of the cases that
    /// happens soon, otherwise only after all faults have ended.
    mutating func refuse(_ node: Int) {
        report.coverage.add(.corruptionRefused)
        trace.note(time, "node \(nodes[node].id) finds its log damaged and does not start")
        note(0x56, UInt64(node), time)
        nodes[node].folder.isRefused = true
        nodes[node].disk.kill()
        // If the damage is found after all faults have ended, restore soon as well.
        if phase != .faulty || random.below(2) == 0 {
            queue.plan(.restore(node: node), at: time + 1000 * random.below(phase == .faulty ? 5000 : 500))
        }
    }

    mutating func restore(_ node: Int) throws {
        report.coverage.add(.backupsRestored)
        nodes[node].disk.restore()
        nodes[node].folder.isRefused = false
        try start(node)
    }
}
