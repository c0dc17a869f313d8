import BoardRules
import Consensus
import DiskSimulation
import EventLog
import NodeEngine
import NodeStorage
import WireFormat

/// The archive of a simulated node. It has its own disk, unless a trial lets it share the log's space.
struct SimulatedArchive {
    /// Small enough that watches read old events from the journal, and enough for those that the journal can lack after a
    /// crash: the rest of a page.
    static let rememberedEvents = 300
    /// No run fills an archive of this size.
    static let ampleBytes: UInt64 = 1 << 24

    /// What the files have let go of since it was last checked.
    final class Discards {
        var all: [(part: ArchivePart, discard: Discard)] = []
    }

    /// What is on its way between the engine and the files, in order.
    struct Queues {
        var work: [ArchiveWork] = []
        var reports: [ArchiveWorkResult] = []
        var isSyncing = false
        /// The disk does nothing until then.
        var stalledUntil: UInt64 = 0
    }

    let disk = SimulatedDisk()
    let isKept: Bool
    var options: ArchiveOptions
    /// Of its own disk.
    private let budget: DiskBudget
    let discards = Discards()
    /// Nil while the node is down.
    private(set) var service: ArchiveService?
    var queues = Queues()
    var random: SplitMix64
    /// When its disk has room again.
    var shortUntil: UInt64 = 0
    /// Where its finished jobs ended in its last few rounds of upkeep, the oldest first.
    var reportedEnds: [UInt64] = []
    /// The furthest that they have ever reached.
    var reportedEnd: UInt64 = 0

    init(_ workload: Workload, seed: UInt64, node: NodeID) {
        isKept = workload.hasJournals
        var random = SplitMix64(seed: seed, for: "journal \(node)")
        let isSmall = workload.hasUnequalRetention && random.below(3) > 0
        var options = ArchiveOptions(maxBytes: isSmall ? (14 + random.below(16)) << 10 : Self.ampleBytes)
        // Files of two pages, so that a run has several.
        options.maxSegmentBytes = 8 << 10
        budget = DiskBudget(segmentBytes: random.below(2) << 10)
        self.options = options
        self.random = random
    }

    /// The process starts.
    mutating func open(sharing reserve: DiskReserve?) throws {
        guard isKept else { return }
        disk.kill()
        let service = try ArchiveService(
            on: disk, cluster: "simulated", options: options, finished: options, reserve: reserve ?? DiskReserve(on: disk, budget)
        )
        for part in ArchivePart.allCases {
            service.files(of: part)?.willDiscard = { [discards] in discards.all.append((part, $0)) }
        }
        self.service = service
        queues = Queues()
    }

    /// The process ends. If power fails too, writes are lost: none of them was synced.
    mutating func close(withPower: Bool) {
        service = nil
        if withPower { disk.crash(using: &random) } else { disk.kill() }
    }

    /// What its disk would still hold after the worst power loss, whatever the node believes. Injected damage is left
    /// out, since it also hides the blocks that are synced behind it later.
    func durable() throws -> PerPart<RangeSet<UInt64>> { PerPart(try copyOfFiles(afterPowerLoss: true).readable) }

    func copyOfFiles(afterPowerLoss: Bool = false) throws -> ArchiveService {
        let copy = disk.copy()
        if afterPowerLoss {
            copy.restore()
            copy.crash { _ in .old }
        }
        copy.capacity = .max
        return try ArchiveService(on: copy, cluster: "simulated", options: options, finished: options)
    }

    /// Whether it has all events since the first one.
    var isWhole: Bool { service?.oldest == 1 }
}

/// A task of a node's archive.
enum ArchiveTask {
    /// Carry out the work that waits.
    case work
    /// Give the engine the reports that wait.
    case report
    case read(UInt64, ArchiveQuestion)
    case sync([String])
    case endShortage
    case logErased(LogIndex)
    /// An operator repeats a request this many more times.
    case ask(MaintenanceStep, times: Int)
}
