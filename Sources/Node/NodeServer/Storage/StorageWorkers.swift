import BoardRules
import Consensus
import Dispatch
import EventLog
import NodeEngine
import PeerProtocol
import WireFormat

/// The threads that use a running node's data folder: for the log, its snapshots, its archive, large details,
/// and backups.
struct StorageWorkers {
    let disk: DiskWorker
    let snapshots: SnapshotWorker
    /// Nil if the node keeps no archive.
    let archive: ArchiveWorker?
    private let details: DetailsWorker
    private let backups: BackupServer
    let generation: UInt64
    /// The folder's format once the work so far is done.
    private var format: DataFormat
    /// The log is no longer needed up to here, except by a backup.
    private var releasable: LogIndex?
    /// Work for the log's thread that is handed over together, since a write costs one sync however many there are.
    private var work: [DiskWorker.Work] = []
    private let combinedCandidates: Int
    /// What the log was told last.
    private var told: (budget: DiskBudget?, expectsGrowth: Bool) = (nil, false)
    private var memory = MemoryReturn()

    init(
        disk: DiskWorker, snapshots: SnapshotWorker, archive: ArchiveWorker? = nil, details: DetailsWorker,
        backups: BackupServer, settings: EngineSettings
    ) {
        self.disk = disk
        self.snapshots = snapshots
        self.archive = archive
        self.details = details
        self.backups = backups
        generation = disk.log.generation
        format = disk.log.format
        combinedCandidates = settings.combinedCandidates
    }

    /// Starts what an effect asks for. Work for the log starts with `submit`. A peer's question is dropped while too many wait,
    /// and the peer asks again.
    mutating func carryOut(_ effect: EngineEffect) {
        let queues = disk.queues
        switch effect {
        case .persist(let write) where write.isProbe: work.append(.probe(write.number))
        case .persist(let write):
            for offset in write.entries.indices { format = max(format, write.entries[offset].format) }
            work.append(.write(write))
        case .raiseFolder(let new):
            format = max(format, new)
            work.append(.raise(to: new))
        case .load(let peer, let from, let bytes): work.append(.load(peer, from: from, maxBytes: bytes))
        case .answer(let peer, let question) where question.isAboutBlock:
            if queues.questions.take() { work.append(.answer(peer, question)) }
        case .answer(let peer, let question):
            if queues.questions.take() { snapshots.answer(question, to: peer) { queues.questions.giveBack() } }
        case .takeSnapshot(let state, let last): snapshots.take(state.forSaving, upTo: last)
        case .computeDigest(let state): snapshots.computeDigest(of: state)
        case .archive(let work): archive?.carryOut(work)
        case .details(.tend(var orders)) where backups.needsLog:
            orders.collectsThrough = nil
            details.carryOut(.tend(orders))
        case .details(.lend(let loan)): backups.borrower.take(loan)
        case .details(let work): details.carryOut(work)
        case .openSnapshot(let snapshot, let table): snapshots.open(snapshot, table: table)
        case .storeChunk(let snapshot, let number, let bytes): snapshots.put(snapshot, number: number, bytes)
        case .finishSnapshot(let snapshot, let readingState): snapshots.finish(snapshot, readingState: readingState)
        case .repair(let block):
            if queues.blocks.take(block.count) { work.append(.repair(block: block)) }
        case .combine(let block, let copies):
            work.append(.combine(block, copies, candidates: combinedCandidates))
        case .release(let index):
            releasable = backups.needsLog ? max(index, releasable ?? 0) : nil
            if releasable == nil { work.append(.release(through: index)) }
            // A backup keeps its snapshot open, so that can go.
            snapshots.removeOlder(than: index)
        case .eraseLog: work.append(.erase)
        case .backup(let client, let step, let stored): backups.take(step, from: client, stored: stored)
        case .meet(let peer, let opening): work.append(.meetGrown(peer, opening))
        case .reply, .send, .transfer, .notice, .halt: fatalError("\(effect) does not concern the data folder")
        }
    }

    /// To be called five times a second.
    mutating func tendBackups() {
        backups.tick()
        if releasable != nil, !backups.needsLog, let index = releasable.take() { disk.add([.release(through: index)]) }
    }

    /// To be called on each tick, since posts are refused only once the disk has failed to hold the room for them.
    mutating func follow(_ budget: DiskBudget, expectsGrowth: Bool) {
        if told.budget != budget { disk.add([.budget(budget)]) }
        if told.expectsGrowth != expectsGrowth { disk.add([.expectGrowth(expectsGrowth)]) }
        told = (budget, expectsGrowth)
    }

    /// To be called once a second.
    mutating func tendMemory(stateBytes: Int) {
        if memory.isDue(stateBytes: stateBytes, isSnapshotting: snapshots.isWriting) { snapshots.returnFreedMemory() }
    }

    /// Adds what the workers know.
    func complete(_ status: inout NodeStatus) {
        status.budgets += disk.queues.readings + (archive?.readings ?? []) + [backups.reading]
        for part in archive?.shortParts ?? [] { status.archive[part].isShort = true }
        status.generation = generation
        status.lastBackup = backups.lastStored
        status.formats.version = backups.version
        status.formats.folder = format.rawValue
    }

    var hasWork: Bool { !work.isEmpty }

    /// Starts the work for the log. `mayBlock`: a quick sync may be done on this thread. Returns the number of that write.
    mutating func submit(mayBlock: Bool) -> UInt64? {
        defer { work.removeAll(keepingCapacity: true) }
        // The sync of a snapshot can hold up others on the same file system.
        if mayBlock, work.count == 1, case .write(let write) = work[0], !snapshots.isWriting {
            return disk.addOrPerform(write) ? write.number : nil
        }
        disk.add(work)
        return nil
    }

    /// Finishes the work that was handed over, and closes the log. Returns false if that takes longer than this time, for example
    /// since the disk does not answer.
    func stop(within time: DispatchTimeInterval) async -> Bool {
        backups.stop()
        let disk = disk
        let snapshots = snapshots
        let archive = archive
        let details = details
        return await BlockingWork.ends(within: time) {
            disk.stop()
            snapshots.stop()
            archive?.stop()
            details.stop()
        }
    }
}
