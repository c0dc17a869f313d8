import Consensus
import Dispatch
import EventLog
import NodeEngine
import NodeStorage
import WireFormat

/// When the disk's thread does what is due only from time to time.
struct IdleChecks {
    /// While the log is being written, only one in this many checks scrubs: a step delays writes by about a millisecond.
    private static let busyScrub = 10
    /// One in this many checks tests whether the data folder is still in place: about once a second.
    private static let folderCheckRounds = 5

    private var count = 0
    /// When the folder was opened, or last grew older, in nanoseconds.
    private(set) var grownAt: UInt64
    private let growthPause: UInt64
    /// The number of a probe that has failed. It is repeated, and meanwhile the disk counts as hanging.
    var failedProbe: UInt64?

    init(openedAt: UInt64, growthPause: UInt64) {
        grownAt = openedAt
        self.growthPause = growthPause
    }

    mutating func next() { count += 1 }

    var isFolderChecked: Bool { count % Self.folderCheckRounds == 0 }

    func isScrubbed(isIdle: Bool) -> Bool { isIdle || count % Self.busyScrub == 0 }

    /// The folder grows older from time to time, if anything was written since.
    func isGrowthDue(lastWriteAt: UInt64, now: UInt64) -> Bool { lastWriteAt > grownAt && now - grownAt >= growthPause }

    mutating func grew(at now: UInt64) { grownAt = now }
}

extension DiskWorker {
    /// Bytes that one scrub step reads. Scrubbing finds corrupt blocks while other nodes still have a good copy.
    private static let scrubBytes = 64 << 10

    private var now: UInt64 { DispatchTime.now().uptimeNanoseconds }

    func runIdleChecks() throws(EventLogError) {
        let isIdle = now - writes.lastAt > 100_000_000
        checks.next()
        if let number = checks.failedProbe.take() { probe(number) }
        if checks.isFolderChecked { try log.checkFolderIsInPlace() }
        if checks.isScrubbed(isIdle: isIdle) {
            let scrubbed = try log.scrub(maxBytes: Self.scrubBytes)
            repairs.scrubbedBytes += UInt64(scrubbed.bytes)
            if scrubbed.isRoundDone { repairs.scrubRounds += 1 }
            reportMissing()
        }
        if spares.isCheckDue(now: now) || log.headroom != .ample { checkFreeSpace() }
        if writes.lastAt > 0, isIdle { try log.markDurable() }
        try growOlder()
        if log.isErasing { try erase() }
        var report = DiskReport()
        report.rawBytes = log.counters.rawBytes
        report.storedBytes = log.counters.storedBytes
        report.diskBytes = log.counters.diskBytes
        report.spaceBytes = log.spaceBytes
        report.syncs = log.counters.syncs
        report.repair = repairs
        report.repair.missingBlocks = UInt64(log.missing?.indexes.count ?? 0)
        report.syncTimes = writes.times.all
        report.syncP99Microseconds = writes.times.p99
        listener.report(.diskReport(report))
    }

    /// The replica orders a probe only when no write is pending, so reporting it says nothing of other writes.
    func probe(_ number: UInt64) {
        guard (try? log.probeDisk()) != nil else {
            checks.failedProbe = number
            return
        }
        listener.report(.persisted(upTo: number))
    }

    func erase() throws(EventLogError) {
        if let index = try log.erase() { listener.report(.logErased(through: index)) }
        checkFreeSpace()
    }

    /// The peers are told, so that they recognise an older copy of the folder.
    private func growOlder() throws(EventLogError) {
        let now = now
        guard checks.isGrowthDue(lastWriteAt: writes.lastAt, now: now), !log.metOpenings.isEmpty else { return }
        listener.noted(NodeID(log.node), try log.growOlder())
        checks.grew(at: now)
    }

    /// Prepares spare segments as long as the disk has space for them. If that fails for another reason, the log creates its next
    /// segment itself and reports the error.
    func checkFreeSpace() {
        spares.checked(now: now)
        if !spares.isBusy, log.wantsSpare() { spares.start { self.add([.spareEnded($0)]) } }
        reportHeadroom()
    }
}
