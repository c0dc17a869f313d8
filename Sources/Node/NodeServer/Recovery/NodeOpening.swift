import BoardState
import Consensus
import EventLog
import Logging
import NodeEngine
import NodeStorage

/// Opens a node's data folder, logs what was found there, and turns errors into one line with advice.
enum NodeOpening {
    /// Bad files of the event journal that have a log line each.
    private static let maxNotes = 20

    /// Opens the folder and locks it for this process, unless `disk` has done so. `disk` stays nil if descriptors or memory are
    /// short: the caller may try again. Throws if another process uses the folder.
    ///
    /// To open it again, set `disk` to nil before: the lock excludes a second opening by this process, too.
    static func lock(_ folder: String, _ disk: inout PosixDisk?) throws(NodeError) {
        guard disk == nil else { return }
        do {
            disk = try PosixDisk(path: folder, access: .owner)
        } catch {
            if error.reason != .transient { throw NodeError(.usage, "data folder: \(error.description)") }
        }
    }

    /// Recovers the node from its folder. Returns nil if descriptors or memory are short: the caller may try again.
    static func open(
        _ configuration: ClusterConfiguration, node: NodeID, on disk: PosixDisk, folder: String, emptyLog: EmptyLog,
        lacking: OpeningMark?, upgrades: Bool, logger: Logger
    ) throws(NodeError) -> NodeRecovery.Found? {
        do {
            try RestoreMarker.refuse(on: disk)
            try TestClockMarker.check(disk, folder: folder, hasTestClock: configuration.hasTestClock)
            var settings = configuration.engineSettings()
            let reserve = DiskReserve(on: disk, settings.disk)
            let archive = try configuration.journalOptions.map {
                try ArchiveService(
                    on: try PosixDisk(path: folder, access: .selfChecking), cluster: configuration.cluster, options: $0,
                    finished: configuration.finishedOptions(in: folder), reserve: reserve)
            }
            // At once: after a repair the archive is opened again, and the files that were removed now are not found then.
            report(badFiles: archive?.notes ?? [], logger)
            settings.hasUnusedFinishedFiles = try archive?.finished == nil && disk.hasArchiveFiles(of: .finished)
            // No older version opens such a folder, so an interrupted upgrade can only go on.
            settings.upgrades = upgrades || EventLog.origin(on: disk).format > .oldestServed
            let memory = MemoryWarnings(limit: settings.replica.memoryBytes, system: MemoryLimit.lowest(), logger: logger)
            memory.checkLimit()
            settings.replayExceedsMemory = memory.loadsTooMuch
            let found = try NodeRecovery.open(
                on: disk, node: node, voters: configuration.nodes.map { NodeID($0.id) }, settings: settings,
                options: EventLogOptions(segmentBytes: configuration.segmentBytes, readySpares: 2), emptyLog: emptyLog,
                lacking: lacking, archive: archive, detailsDisk: try PosixDisk(path: folder, access: .selfChecking),
                reserve: reserve, seed: UInt64.random(in: .min ... .max), now: EngineLoop.now())
            report(found, folder, logger)
            if case .whole(let node) = found { memory.check(loaded: node.engine.countedBytes) }
            return found
        } catch let error where isTransient(error) {
            logger.warning(
                "can't open the data folder: out of file descriptors or memory; retrying",
                metadata: [LogKey.folder: "\(folder)", LogKey.reason: "\(error)"])
            return nil
        } catch let error as NodeError {
            throw error
        } catch let error as DiskError {
            throw NodeError(.usage, "data folder: \(error.description)")
        } catch let error as EventLogError where error.code == .damaged {
            let advice =
                configuration.nodes.count > 1
                ? "restore a backup, or move the folder away and start with --rejoin to fetch everything from the other nodes"
                : affected(on: disk) + "the cluster has no other node to repair it from: restore a backup"
            throw NodeError(.usage, "data folder: \(error.description); \(advice)")
        } catch let error as EventLogError where error.code == .wrongMembership {
            throw NodeError(
                .usage,
                "data folder \(folder): \(error.description); "
                    + "start node \(node) with the same cluster file as the other nodes, or with another data folder")
        } catch let error as EventLogError {
            throw NodeError(error.code == .disk ? .failed : .usage, "data folder: \(error.description)")
        } catch let error as ApplyError {
            throw NodeError(.failed, "\(folder): \(error.description)")
        } catch {
            throw NodeError(.failed, "\(folder): \(error)")
        }
    }

    private static func isTransient(_ error: any Error) -> Bool {
        (error as? EventLogError)?.code == .transient || (error as? DiskError)?.reason == .transient
    }

    /// Says which jobs the damage may have affected; empty if that can't be determined.
    private static func affected(on disk: PosixDisk) -> String {
        guard let report = try? EventLog.scan(disk, visit: { _ in false }),
            let jobs = try? AffectedJobs(of: report, on: disk)
        else { return "" }
        return jobs.description + "; "
    }

    private static func report(badFiles notes: [String], _ logger: Logger) {
        for note in notes.prefix(maxNotes) {
            logger.warning("found an invalid event journal file", metadata: [LogKey.reason: "\(note)"])
        }
        guard notes.count > maxNotes else { return }
        logger.warning("found more invalid event journal files", metadata: [LogKey.count: "\(notes.count - maxNotes)"])
    }

    private static func report(_ found: NodeRecovery.Found, _ folder: String, _ logger: Logger) {
        switch found {
        case .damaged(let repair) where repair.state.isUnexplained:
            logger.info(
                "the log is empty: asking all other nodes whether the cluster is new", metadata: [LogKey.folder: "\(folder)"])
        case .damaged(let repair) where repair.state.mayBeOutside:
            logger.info(
                "the log is empty: asking the cluster whether this node is a member", metadata: [LogKey.folder: "\(folder)"])
        case .damaged(let repair):
            logger.warning(
                "the data folder is damaged: fetching the missing data from other nodes",
                metadata: [
                    LogKey.folder: "\(folder)", LogKey.reason: "\(repair.state.reason)",
                    LogKey.missing: "\(repair.state.missingCount)",
                ])
        case .whole(let node):
            for reason in node.damagedSnapshots {
                logger.warning("skipped a damaged snapshot", metadata: [LogKey.reason: "\(reason)"])
            }
            logger.info(
                "log recovered",
                metadata: [
                    LogKey.folder: "\(folder)", LogKey.entries: "\(node.recovery.last.index - node.recovery.base.index)",
                    LogKey.base: "\(node.recovery.base.index)", LogKey.snapshot: "\(node.engine.replica.snapshot?.index ?? 0)",
                    LogKey.commit: "\(node.recovery.commit)", LogKey.term: "\(node.recovery.hardState.term)",
                    LogKey.cut: "\(node.recovery.torn?.bytes ?? 0)",
                ])
        }
    }
}
