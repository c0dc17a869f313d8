package import Consensus

/// Which faults a run has, and how often. Drawn from the seed, so that runs differ.
///
/// Probabilities are in thousandths. Fields named "every" are the mean time between two faults, in milliseconds. 0 means never.
package struct FaultPlan: Sendable, Equatable {
    package var datagramLoss: UInt64 = 0
    package var datagramRepeat: UInt64 = 0
    /// 1: all datagrams are lost.
    package var noDatagrams: UInt64 = 0
    /// A datagram from any earlier time, term or incarnation is delivered once more.
    package var replayEvery: UInt64 = 0
    /// Links drop datagrams and pass streams for a while.
    package var datagramCutEvery: UInt64 = 0
    package var streamCutEvery: UInt64 = 0
    /// A stream delivers nothing in one direction but stays open until one side detects that.
    package var deadStreamEvery: UInt64 = 0
    package var cutEvery: UInt64 = 0
    package var powerLossEvery: UInt64 = 0
    /// All nodes lose power at once.
    package var blackoutEvery: UInt64 = 0
    package var killEvery: UInt64 = 0
    /// Up to how many milliseconds later than others a node of a new cluster starts.
    package var lateStarts: UInt64 = 0
    /// The share of starts during which power fails again.
    package var recoveryCrash: UInt64 = 0
    package var pauseEvery: UInt64 = 0
    /// The share of syncs that take up to a second.
    package var slowSyncs: UInt64 = 0
    /// A disk hangs for up to five seconds.
    package var diskStallEvery: UInt64 = 0
    /// All syncs of one disk, or of all, take long for a while.
    package var slowDiskEvery: UInt64 = 0
    /// A node's links delay and lose packets for a while.
    package var slowLinkEvery: UInt64 = 0
    /// Not 0: the run has a single long fault, drawn from this seed, during which it must make progress. See `SicknessTrial`.
    package var sicknessTrial: UInt64 = 0
    /// One call on a disk fails.
    package var diskErrorEvery: UInt64 = 0
    /// A disk is nearly full for a while.
    package var fullDiskEvery: UInt64 = 0
    /// A node is short of descriptors or memory for a while: calls that open files or query the disk fail, and no data is lost.
    package var scarcityEvery: UInt64 = 0
    /// Acknowledged bytes become corrupt, at any time on a minority of the disks only.
    package var corruptionEvery: UInt64 = 0
    /// The same block becomes corrupt on all disks, in different bytes.
    package var sharedCorruptionEvery: UInt64 = 0
    /// The share of snapshots that are written by a faulty rule, so that no state can be read from them.
    package var unreadableSnapshots: UInt64 = 0
    /// A node comes back with an empty data folder. Together with corruption this affects at any time a minority only.
    package var emptyingEvery: UInt64 = 0
    /// A node comes back with a copy of its data folder from an earlier time. Together with corruption this affects at any time a
    /// minority only.
    package var oldCopyEvery: UInt64 = 0
    /// A node's archive hangs, fails or is short of space; is damaged or emptied, while other voters hold all of it; or an
    /// operator erases it, or declares or acknowledges a loss.
    package var archiveLossEvery: UInt64 = 0
    /// 1: power may also fail late in a batch's disk calls, such as while a new segment is created.
    package var deepPowerLoss: UInt64 = 0
    package var replyLoss: UInt64 = 0
    /// The share of requests that are delivered again, up to two seconds later and at any node.
    package var requestRepeat: UInt64 = 0
    /// A client dies while it owns jobs.
    package var deathEvery: UInt64 = 0
    package var clockJumpEvery: UInt64 = 0
    /// How far all wall clocks are ahead at first, in milliseconds; later all are corrected at the same moment.
    package var clocksAhead: UInt64 = 0
    /// The largest error of a wall clock, in milliseconds.
    package var clockSkew: UInt64 = 0
    /// By how much a node's clocks may run faster or slower than the others, in thousandths.
    package var clockDrift: UInt64 = 0

    /// An operator asks for a leadership transfer.
    package var transferEvery: UInt64 = 0
    /// The newest format that the version of the founders knows. With upgrades, some of them start with the newest version.
    package var firstFormat = DataFormat.newest
    /// An operator upgrades a node, downgrades one, or finalizes the upgrade.
    package var upgradeEvery: UInt64 = 0
    /// An operator takes a step towards other members, once the cluster has a format that is served.
    package var memberChangeEvery: UInt64 = 0

    /// The time between actions of hostile clients, which ask for much and read nothing, in milliseconds.
    package var hostility: UInt64 = 0
    /// Not 0: nodes have small budgets, drawn from this seed.
    package var smallBudgets: UInt64 = 0

    // Not faults, but when they begin.

    /// Faults that strike repeatedly wait until the boards have this many events. Otherwise they often keep a new cluster from
    /// doing anything in a short run.
    package var calmEvents: UInt64 = 0
    /// They also wait for the end of the upgrade, so that time is left for what the new format adds.
    package var hasCalmUpgrade = false

    // Not faults, but the speed of I/O.

    /// The usual delay of a message, in microseconds. Each delay is drawn from 0 to twice this value.
    package var delay: UInt64 = 200
    /// The usual duration of a sync, in microseconds. Each duration is drawn from 0 to twice this value.
    package var syncTime: UInt64 = 300

    package init() {}

    /// Draws each kind of fault for every second to eighth run.
    package init(seed: UInt64) {
        if var random = SplitMix64(seed: seed, for: "sickness", percent: 4) {
            sicknessTrial = random.next() | 1
            return
        }
        var random = SplitMix64(seed: seed, for: "faults")
        func sometimes(_ value: UInt64, oneIn: UInt64 = 2) -> UInt64 { random.below(oneIn) == 0 ? 1 + random.below(value) : 0 }
        func every(_ value: UInt64, oneIn: UInt64 = 2) -> UInt64 {
            random.below(oneIn) == 0 ? 300 + random.below(value) : 0
        }
        delay = 50 + (random.below(3) == 0 ? random.below(20_000) : random.below(500))
        syncTime = 100 + (random.below(3) == 0 ? random.below(20_000) : random.below(500))
        datagramLoss = sometimes(300)
        datagramRepeat = sometimes(300)
        noDatagrams = random.below(8) == 0 ? 1 : 0
        replayEvery = random.below(2) == 0 ? 5 + random.below(200) : 0
        datagramCutEvery = every(4000, oneIn: 3)
        cutEvery = every(3000)
        powerLossEvery = every(4000)
        blackoutEvery = every(8000, oneIn: 4)
        killEvery = every(4000)
        recoveryCrash = sometimes(400, oneIn: 3)
        pauseEvery = every(4000)
        slowSyncs = sometimes(20)
        diskStallEvery = every(8000, oneIn: 4)
        replyLoss = sometimes(200)
        requestRepeat = sometimes(200)
        deathEvery = every(4000)
        clockJumpEvery = every(4000, oneIn: 4)
        clockSkew = sometimes(10_000)
        clockDrift = sometimes(50, oneIn: 4)
        streamCutEvery = every(4000, oneIn: 4)
        deadStreamEvery = every(5000, oneIn: 4)
        diskErrorEvery = every(4000, oneIn: 4)
        fullDiskEvery = every(6000, oneIn: 4)
        scarcityEvery = every(5000, oneIn: 4)
        corruptionEvery = every(6000, oneIn: 3)
        oldCopyEvery = every(3000, oneIn: 4)
        deepPowerLoss = random.below(2)
        hostility = random.below(3) == 0 ? 2 + random.below(80) : 0
        smallBudgets = sometimes(1 << 32, oneIn: 3)
        lateStarts = sometimes(1500, oneIn: 4)
        if random.below(4) == 0 { emptyingEvery = 1000 + random.below(8000) }
        if random.below(4) == 0 { sharedCorruptionEvery = 500 + random.below(4000) }
        if random.below(8) == 0 { unreadableSnapshots = 100 + random.below(800) }
        if random.below(8) == 0 { clocksAhead = 60_000 << random.below(8) }
        if random.below(5) == 0 { transferEvery = 100 + random.below(1500) }
        if random.below(5) < 3 {
            calmEvents = 1 + random.below(40)
            hasCalmUpgrade = random.below(2) == 0
        }
        drawFormats(seed)
        drawMemberChanges(seed)
        if var random = SplitMix64(seed: seed, for: "archive", percent: 75) { archiveLossEvery = 50 + random.below(500) }
        if var random = SplitMix64(seed: seed, for: "slow disks", percent: 15) { slowDiskEvery = 500 + random.below(4000) }
        if var random = SplitMix64(seed: seed, for: "slow links", percent: 15) { slowLinkEvery = 500 + random.below(4000) }
    }

    private mutating func drawFormats(_ seed: UInt64) {
        if var random = SplitMix64(seed: seed, for: "older version", percent: 30) {
            let oldest = DataFormat.oldestServed
            firstFormat = random.below(2) == 0 ? oldest : DataFormat(rawValue: oldest.rawValue - 1 - UInt16(random.below(5)))!
        }
        // Old data is of no use until it is upgraded.
        if var random = SplitMix64(seed: seed, for: "upgrades", percent: hasOldData ? 100 : 60) {
            upgradeEvery = 10 + random.below(90)
        }
    }

    private mutating func drawMemberChanges(_ seed: UInt64) {
        guard var random = SplitMix64(seed: seed, for: "members", percent: 20) else { return }
        memberChangeEvery = 30 + random.below(120)
        // These need all nodes to exist from the start, and to stay.
        sharedCorruptionEvery = 0
        clocksAhead = 0
        // A learner whose clock is far off never becomes a voter.
        if random.below(4) > 0 { clockSkew = min(clockSkew, 400) }
    }

    /// The cluster begins with a version whose format the newest doesn't serve.
    var hasOldData: Bool { firstFormat < .oldestServed }

    /// The formats that the version of the founders serves.
    var firstProgram: ClosedRange<DataFormat> { min(firstFormat, .oldestServed)...firstFormat }

    /// The newest format that the cluster can reach.
    var lastFormat: DataFormat { upgradeEvery > 0 ? .newest : firstFormat }

    /// Whether the run of this seed has both full disks and details files.
    package static func fillsDisksWithDetails(seed: UInt64) -> Bool {
        FaultPlan(seed: seed).fullDiskEvery > 0 && Feature.detailsFiles.isDrawn(by: seed)
    }

    /// All faults with their names, so that `Shrinking` can leave out one after another.
    package static var faults: [(name: String, path: WritableKeyPath<FaultPlan, UInt64>)] {
        [
            ("datagram loss", \.datagramLoss), ("datagram repeats", \.datagramRepeat), ("no datagrams", \.noDatagrams),
            ("datagram replays", \.replayEvery), ("datagram cuts", \.datagramCutEvery),
            ("stream cuts", \.streamCutEvery), ("dead streams", \.deadStreamEvery), ("cuts", \.cutEvery),
            ("power losses", \.powerLossEvery), ("blackouts", \.blackoutEvery), ("kills", \.killEvery),
            ("crashes in recovery", \.recoveryCrash), ("late starts", \.lateStarts), ("pauses", \.pauseEvery),
            ("slow syncs", \.slowSyncs), ("slow disks", \.slowDiskEvery), ("slow links", \.slowLinkEvery),
            ("sickness", \.sicknessTrial),
            ("disk stalls", \.diskStallEvery), ("disk errors", \.diskErrorEvery), ("full disks", \.fullDiskEvery),
            ("scarcity", \.scarcityEvery),
            ("corruption", \.corruptionEvery), ("shared corruption", \.sharedCorruptionEvery),
            ("unreadable snapshots", \.unreadableSnapshots),
            ("emptied folders", \.emptyingEvery),
            ("old copies", \.oldCopyEvery), ("losses in the archive", \.archiveLossEvery),
            ("deep power losses", \.deepPowerLoss),
            ("lost replies", \.replyLoss),
            ("repeated requests", \.requestRepeat),
            ("hostile clients", \.hostility), ("small budgets", \.smallBudgets),
            ("client deaths", \.deathEvery), ("clock jumps", \.clockJumpEvery), ("clock skew", \.clockSkew),
            ("clock drift", \.clockDrift), ("clocks ahead", \.clocksAhead), ("transfer requests", \.transferEvery),
            ("changes of members", \.memberChangeEvery), ("upgrades", \.upgradeEvery),
        ]
    }

    /// The most by which log time can run ahead of real time over any interval, in microseconds; nil if pauses, late messages or
    /// drifting clocks leave no useful bound.
    ///
    /// The leader stamps entries with the median clock as far as messages show it. Each clock is off by at most the skew, and
    /// appears late by the delay of a message, which for a vote includes a sync. The leader may change between two stamps, which
    /// doubles the bound.
    var clockSlack: UInt64? {
        guard clockJumpEvery == 0, clockDrift == 0, pauseEvery == 0, replayEvery == 0, slowSyncs == 0, diskStallEvery == 0,
            slowDiskEvery == 0, slowLinkEvery == 0, sicknessTrial == 0
        else { return nil }
        return 4 * (1000 * clockSkew + 4 * delay + 4 * syncTime + 20_000)
    }
}
