import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeEngine
import NodeStorage

/// One simulated node: the real engine, log and recovery over a simulated disk.
struct SimulatedNode {
    /// What the next process starts with.
    struct Installation {
        /// The memory limit that the node reports, in bytes; 0 for none.
        var memoryBytes: UInt64 = 0
        /// The formats that the program's version serves.
        var formats = DataFormat.oldestServed...DataFormat.newest
        /// It is started with `--upgrade`.
        var upgrades = false
        /// The nodes in its cluster file.
        var file: [NodeID] = []
        /// False while the machine is dead, and once the node has learned that it was removed.
        var isInService = true
    }

    let id: NodeID
    let disk = SimulatedDisk()
    var truth = DurableTruth()
    var archive: SimulatedArchive
    var details: SimulatedDetails
    var folder = FolderHistory()
    var faults = NodeFaults()
    var clock = SimulatedClock()
    var installed = Installation()

    /// Counts starts, so that events from an earlier process don't reach a later one.
    private(set) var incarnation: UInt64 = 0
    /// Nil unless the node is running.
    private var files: (log: EventLog, snapshots: SnapshotService)?
    var engine: Engine?
    /// The repair of this node; nil if there is none.
    var repair: FolderRepair?
    var work = DiskWork()
    /// The last turn deferred work, and another turn is planned.
    var isTurnPlanned = false

    /// Small, so that a snapshot has several chunks.
    private static let chunkBytes = 512
    /// Small, so that snapshots are checked in several pages.
    private static let pageBytes = 4096

    var log: EventLog? { files?.log }
    var snapshotService: SnapshotService? { files?.snapshots }

    /// The node has a log exactly when it has an engine, which a comparison with nil would copy.
    var isRunning: Bool { log != nil }
    /// Whether the process runs, even if only for a repair.
    var isUp: Bool { isRunning || repair != nil }
    /// The format of its folder; the first one while the node is down.
    var format: DataFormat { log?.format ?? repair?.format ?? .one }
    /// The cluster that it names in a handshake; nil while the node is down.
    var cluster: Membership? { log?.membership ?? repair?.origin.membership }
    /// Whether the node has lost data and has not recovered from that yet.
    var isDamaged: Bool { hasLost && !folder.isHealed || details.mayLack }
    /// Whether the disk lacks data that it should hold.
    var hasLost: Bool { folder.hasLost(disk) }

    init(id: NodeID, archive: SimulatedArchive, details: SimulatedDetails) {
        self.id = id
        self.archive = archive
        self.details = details
    }

    /// The client addresses in its cluster file.
    var addresses: [NodeID: String] { Dictionary(uniqueKeysWithValues: installed.file.map { ($0, "\($0)") }) }

    func moment(_ time: UInt64) -> Moment { clock.moment(time) }

    /// Starts the process on its disk. Returns true if recovery cut off a torn tail.
    mutating func start(
        settings given: EngineSettings, options: EventLogOptions, time: UInt64, seed: UInt64
    ) throws -> Bool {
        precondition(!isUp, "node \(id) runs already")
        var settings = given
        let voters = installed.file
        settings.clientAddresses = addresses
        settings.replica.memoryBytes = installed.memoryBytes
        // The old version refuses a raised folder, so the operator installs the new one again.
        let format = EventLog.format(on: disk.copy())
        if format ?? .one > installed.formats.upperBound { installed.formats = .oldestServed ... .newest }
        settings.oldestFormat = installed.formats.lowerBound
        settings.newestFormat = installed.formats.upperBound
        settings.upgrades = installed.upgrades
        incarnation += 1
        defer {
            folder.isBeginning = false
            folder.lacking = nil
        }
        var random = SplitMix64(seed: seed, for: "operator")
        if random.below(8) == 0 { try expectRefusal(ofWrongFileFor: voters, settings, options, time, seed) }
        settings.disk.segmentBytes = options.segmentBytes
        let reserve = DiskReserve(on: disk, settings.disk)
        try archive.open(sharing: disk.neighbour == nil ? nil : reserve)
        // The operator may or may not say that the folder was emptied.
        let isTold = random.below(2) == 0
        let found = try NodeRecovery.open(
            on: disk, node: id, voters: voters, settings: settings, options: options, chunkBytes: Self.chunkBytes,
            emptyLog: folder.isBeginning ? .beginning : folder.isEmptied && isTold ? .lost : .unexplained,
            lacking: folder.lacking, archive: archive.service, reserve: reserve, seed: seed, now: moment(time))
        guard case .whole(let node) = found else {
            if case .damaged(let repair) = found { self.repair = repair }
            folder.beginRepair()
            details.lose()
            return false
        }
        // Don't check an old copy against the disk's promises: it lacks some of them until the node is repaired.
        if folder.oldCopy != .believed {
            try truth.recover(
                node.recovery.hardState, after: node.engine.replica.log.base.index, node.engine.replica.log.summaries, node: id)
        }
        if let format, node.engine.replica.configuration.format > format {
            throw Violation("the log of node \(id) has a newer format than its superblock")
        }
        engine = node.engine
        details.service = node.details
        details.replaysAfter = node.engine.replica.snapshot?.index ?? 0
        // Damage may have left it only a snapshot whose details it had yet to fetch.
        if disk.isCorrupt, details.mayLackEnded { details.lose() }
        details.isReportedFull = false
        if node.engine.state.machine.largeDetailsBytes == 0 { details.settle(files: detailsFiles) }
        folder.start()
        work.headroom = .ample
        let snapshots = SnapshotService(
            on: disk, settings: settings, chunkBytes: Self.chunkBytes, pageBytes: Self.pageBytes, reserve: reserve)
        files = (node.log, snapshots)
        return node.recovery.torn != nil
    }

    /// Tries to start with the cluster file of other nodes. The node must refuse that and change nothing.
    private func expectRefusal(
        ofWrongFileFor voters: [NodeID], _ settings: EngineSettings, _ options: EventLogOptions, _ time: UInt64, _ seed: UInt64
    ) throws {
        guard case let origin = EventLog.origin(on: disk), origin.format == .one,
            Configuration.allows(voters: origin.membership?.ids.count ?? 0)
        else { return }
        let wrong = voters.count == 1 ? [id, NodeID(8), NodeID(9)] : [id]
        let before = disk.contents("superblock")
        do {
            _ = try NodeRecovery.open(
                on: disk, node: id, voters: wrong, settings: settings, options: options, chunkBytes: Self.chunkBytes,
                emptyLog: .beginning, seed: seed, now: moment(time))
        } catch {
            // The start may report damage before it checks the cluster file.
            guard disk.contents("superblock") != before else { return }
        }
        throw Violation("node \(id) accepted the cluster file of other nodes")
    }

    /// A snapshot service with a wrong rule: it can't read what it writes, unless there are no boards.
    func faultySnapshotService(_ settings: EngineSettings) -> SnapshotService {
        var settings = settings
        settings.limits.boards = 0
        return SnapshotService(on: disk, settings: settings, chunkBytes: Self.chunkBytes, pageBytes: Self.pageBytes)
    }

    /// Ends the process; the disk keeps its contents.
    mutating func stop() {
        engine = nil
        files = nil
        repair = nil
        details.service = nil
        details.queues = [[], []]
        work.drop()
        // The disk drops planned failures when it is closed.
        faults.failingCall = nil
    }

    /// Ends all current and planned faults.
    mutating func endFaults() {
        // A sync that has failed during a scrub shows only at the next write.
        let hasFailedSync = faults.failingCall == .sync && !disk.isToFail(.sync)
        defer { if hasFailedSync { faults.failingCall = .sync } }
        disk.forgetFailures()
        // Only damage that peers can't repair is undone here.
        if folder.isRefused { disk.restore() }
        disk.capacity = .max
        disk.asksUntilScarce = nil
        folder.isRefused = false
        faults = NodeFaults()
    }

    /// The openings of this folder, and the last opening that it recorded of each peer's; nil while the node is down.
    var openings: (own: OpeningHistory, met: [UInt64: OpeningMark])? {
        repair?.openings ?? log.map { ($0.history, $0.metOpenings) }
    }

    /// Records the opening of a peer's folder.
    func meet(_ peer: NodeID, _ opening: OpeningMark) throws {
        let known = openings?.met[peer.rawValue]
        let written = disk.contents("superblock")
        try repair?.meet(peer, opening)
        try log?.meet(peer.rawValue, opening)
        guard openings?.met[peer.rawValue] != known, disk.contents("superblock") == written else { return }
        throw Violation("node \(id) has met another opening of the folder of node \(peer), and has not written that down")
    }

    /// The snapshot files, each with the range of all its bytes.
    var snapshotFiles: [(file: String, bytes: Range<UInt64>)] {
        let names = ((try? disk.list()) ?? []).filter { $0.hasPrefix("snapshot-") }.sorted()
        return names.map { ($0, 0..<UInt64(disk.contents($0)?.count ?? 0)) }.filter { !$0.bytes.isEmpty }
    }

    /// Whether the disk is short of space, or the log has just used a spare segment.
    var lacksSpace: Bool { work.headroom != .ample || (log?.needsSpare ?? false) }

    /// The number of segments in the log.
    var segments: Int {
        let names = (try? disk.list()) ?? []
        return names.count { $0.hasPrefix("segment-") }
    }
}
