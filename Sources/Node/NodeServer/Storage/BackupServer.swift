import BoardRules
import Consensus
import Dispatch
import EventLog
import Logging
import NIOCore
import NodeEngine
import NodeStorage
import Synchronization
import WireFormat

/// Serves backups to clients. It reads the data folder on a queue of its own, so neither the loop nor the log's thread waits.
///
/// `@unchecked`: used on `loop` only, apart from each backup's `BackupFiles`, which are used on `queue`.
final class BackupServer: @unchecked Sendable {
    private struct Backup {
        let files: BackupFiles
        /// Where `piece` starts in the file.
        var offset: UInt64 = 0
        /// Nil while it is being read.
        var piece: Result<[UInt8], JobboardError>?
        var waiter: ClientReference?
        var lastAsked = NIODeadline.now()
        /// The disk has space for a log that keeps growing.
        var hasSpace = true
        /// It was closed while a piece was being read, and counts against the budget until that is done.
        var isClosed = false
    }

    /// A client that has been silent for this long has probably gone, so its backup gives way to others.
    private static let silence = TimeAmount.seconds(10)

    private let loop: any EventLoop
    private let queue = DispatchQueue(label: "jobboard.backup", qos: .utility)
    private let folder: String
    let version: String
    private let reserve: DiskReserve
    private let details: SharedCatalog
    let borrower: DetailsBorrower
    private let logger: Logger
    private let reply: @Sendable (ClientReference, Response) -> Void
    private var backups: [UInt64: Backup] = [:]
    private let isStopped = Mutex(false)
    private var refused: UInt64 = 0
    /// See `NodeStatus.lastBackup`.
    private(set) var lastStored: UInt64

    /// `ask` is called on any thread.
    init(
        loop: any EventLoop, folder: String, version: String, reserve: DiskReserve, details: SharedCatalog, logger: Logger,
        ask: @escaping @Sendable (EngineInput) -> Void, reply: @escaping @Sendable (ClientReference, Response) -> Void
    ) {
        self.loop = loop
        self.folder = folder
        self.version = version
        self.reserve = reserve
        self.details = details
        self.logger = logger
        self.reply = reply
        borrower = DetailsBorrower(ask: ask)
        lastStored = (try? PosixDisk(path: folder, access: .reader)).map { LastBackup.read(on: $0) } ?? 0
    }

    /// Whether the log and large details must be kept now. Otherwise a slow backup of a busy node would never finish.
    var needsLog: Bool { backups.values.contains { $0.hasSpace && .now() - $0.lastAsked < Self.silence } }

    var reading: BudgetReading {
        BudgetReading(
            name: Budget.openBackups.name, used: UInt64(backups.count), limit: UInt64(Budget.openBackups.limit), refused: refused)
    }

    /// `stored`: see `EngineEffect.backup`.
    func take(_ step: BackupStep, from client: ClientReference, stored: EntrySummary?) {
        do throws(JobboardError) {
            switch step {
            case .start(let id, let index, let fromOldest, let withArchive):
                try start(id, covering: index, stored, fromOldest: fromOldest, withArchive: withArchive)
            case .read(let id, let offset, let maxBytes): return try read(id, at: offset, Int(maxBytes), for: client)
            case .close(let id): close(id)
            case .stored: noteStored()
            case .archive: preconditionFailure("the engine reads the archive")
            }
            reply(client, .ready(true))
        } catch {
            reply(client, .failed(error))
        }
    }

    /// Closes abandoned backups. Also answers the clients that wait, which would otherwise take the node for dead.
    func tick() {
        for (id, backup) in backups {
            if let waiter = backups[id]?.waiter.take() { reply(waiter, .backup([])) }
            if .now() - backup.lastAsked > .milliseconds(Int64(Budget.backupIdleTime.limit)) { close(id) }
        }
    }

    private func start(
        _ id: UInt64, covering index: LogIndex, _ stored: EntrySummary?, fromOldest: Bool, withArchive: Bool
    ) throws(JobboardError) {
        guard backups[id] == nil else { return }
        guard let stored, stored.index >= index else {
            throw JobboardError(.unavailable, "this node does not have entry \(index) on its disk yet")
        }
        if backups.count >= Budget.openBackups.limit {
            // One that is being read can't give way, since its work would stay in the queue.
            guard let idle = backups.first(where: { $1.piece != nil && .now() - $1.lastAsked >= Self.silence }) else {
                refused += 1
                throw JobboardError(.overloaded, "\(backups.count) backups are being read from this node, which is the limit")
            }
            close(idle.key)
        }
        backups[id] = Backup(files: BackupFiles())
        work(on: id) { [folder, version, details, borrower] files in
            let disk = try PosixDisk(path: folder, access: .reader)
            let time = EngineLoop.now().wall
            let source = try BackupSource(
                on: disk, end: .entry(stored), fromOldest: fromOldest, withArchive: withArchive, version: version, time: time
            ) { snapshot throws(EventLogError) in try .named(by: snapshot, in: details, on: disk, borrow: borrower.borrow) }
            files.open = (disk, source)
            return []
        }
    }

    private func read(_ id: UInt64, at offset: UInt64, _ maxBytes: Int, for client: ClientReference) throws(JobboardError) {
        guard var backup = backups[id] else {
            throw JobboardError(
                .notFound, "the node has closed the backup: it has restarted, or the backup was idle for too long")
        }
        let piece = try backup.piece?.get()
        let isNext = piece.map { offset == backup.offset + UInt64($0.count) } ?? false
        guard isNext || offset == backup.offset else { throw JobboardError(.invalidArgument, "a backup must be read in order") }
        if let piece, !isNext {
            reply(client, .backup(piece))
        } else {
            if let earlier = backup.waiter { reply(earlier, .backup([])) }
            // Only progress counts as a sign of life, since only then is the free space checked.
            backup.offset = offset
            backup.piece = nil
            backup.waiter = client
            backup.lastAsked = .now()
        }
        backups[id] = backup
        if isNext { work(on: id) { try $0.open?.source.read(maxBytes: min(maxBytes, BackupStep.maxPieceBytes)) ?? [] } }
    }

    /// Produces the backup's next piece on the queue.
    private func work(on id: UInt64, _ produce: @escaping @Sendable (BackupFiles) throws -> [UInt8]) {
        guard let files = backups[id]?.files else { return }
        queue.async { [self] in
            let piece = Result { try produce(files) }.mapError { JobboardError(.internal, "can't read the data folder: \($0)") }
            let hasSpace = (try? reserve.room(for: .archive)) ?? 0 > 0
            isStopped.withLock { isStopped in
                if !isStopped { loop.execute { self.produced(piece, id, hasSpace: hasSpace) } }
            }
        }
    }

    private func produced(_ piece: Result<[UInt8], JobboardError>, _ id: UInt64, hasSpace: Bool) {
        guard var backup = backups[id] else { return }
        backup.piece = piece
        backup.hasSpace = hasSpace
        let waiter = backup.waiter.take()
        backups[id] = backup
        switch piece {
        case .success(let bytes): if let waiter { reply(waiter, .backup(bytes)) }
        case .failure(let error):
            logger.warning("can't serve a backup", metadata: [LogKey.reason: "\(error.message)"])
            if let waiter { reply(waiter, .failed(error)) }
        }
        if backup.isClosed { close(id) }
    }

    private func close(_ id: UInt64) {
        backups[id]?.isClosed = true
        guard backups[id]?.piece != nil, let files = backups.removeValue(forKey: id)?.files else { return }
        queue.async { files.open.take()?.source.close() }
    }

    private func noteStored() {
        let now = EngineLoop.now().wall / 1000
        guard now != lastStored else { return }
        lastStored = now
        queue.async { [folder, logger] in
            do {
                try LastBackup.write(now, on: try PosixDisk(path: folder, access: .helper))
            } catch {
                logger.warning("can't record the time of the last backup", metadata: [LogKey.reason: "\(error)"])
            }
        }
    }

    /// To be called from any thread before the loop ends. The queue is not awaited, since it never writes the log.
    func stop() {
        isStopped.withLock { $0 = true }
        borrower.stop()
    }
}

/// The open files of one backup. `@unchecked`: used on the server's queue only.
private final class BackupFiles: @unchecked Sendable {
    var open: (disk: PosixDisk, source: BackupSource)?
}
