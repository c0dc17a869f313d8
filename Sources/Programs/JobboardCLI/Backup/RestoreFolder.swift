import BoardRules
import CommandSupport
import Consensus
import EventLog
import Glibc
import NodeServer
import NodeStorage

/// The data folder that a restore writes.
final class RestoreFolder {
    let path: String
    /// The folder and those of its parents that the restore has made, and the status of the nearest one that existed.
    private var created = [String]()
    private var owner = stat()
    /// Holds the lock.
    private var disk: PosixDisk?
    /// It was empty before the archive or large details were written, and nothing else has been since.
    private var hasOnlyArchive = false
    private var isMarked = false

    init(path: String) { self.path = path }

    /// Throws if the folder exists and holds anything but an interrupted restore. Changes nothing.
    func check() throws {
        guard !path.isEmpty else { throw CommandFailure.usage("--data must name a folder") }
        do {
            try check(try PosixDisk(path: path, access: .reader))
        } catch let error as DiskError {
            if error.reason != .notFound { throw CommandFailure.usage("data folder: \(error.description)") }
        }
    }

    private func check(_ disk: PosixDisk) throws {
        guard try !RestoreMarker.isWritable(disk) else { return }
        let generation = EventLog.generation(on: disk)
        let content =
            generation == 0 || EventLog.lastIndex(on: disk) == 0 ? "is not empty" : "already holds generation \(generation)"
        throw CommandFailure.usage("data folder \(path) \(content); move it away, or choose another with --data")
    }

    /// A folder beside this one that has served under the generation, or is too damaged to tell, as one that was moved away
    /// would have.
    func sibling(serving generation: Generation, after restoredIndex: UInt64) -> String? {
        siblings.first { path in
            guard let disk = try? PosixDisk(path: path, access: .reader), EventLog.generation(on: disk) == generation.number,
                (try? RestoreMarker.refuse(on: disk)) != nil
            else { return false }
            if EventLog.lastIndex(on: disk) > restoredIndex { return true }
            // The superblock may be damaged, or behind the log.
            guard let log = try? EventLog.scan(disk, visit: { _ in false }) else { return true }
            return log.last.index > restoredIndex || log.damage != nil
        }
    }

    /// The generations of the folders beside this one.
    var nearbyGenerations: [UInt64] {
        siblings.compactMap { path in (try? PosixDisk(path: path, access: .reader)).map(EventLog.generation(on:)) }
    }

    private var siblings: [String] {
        let parent = FileTrouble.parent(of: path)
        return ((try? PosixDisk(path: parent, access: .reader).list()) ?? []).map { parent + "/" + $0 }
    }

    private func lock() throws -> PosixDisk {
        if let disk { return disk }
        var existing = path
        while stat(existing, &owner) != 0, existing != FileTrouble.parent(of: existing) {
            created.append(existing)
            existing = FileTrouble.parent(of: existing)
        }
        let disk = try PosixDisk(path: path, access: .owner)
        // Again, now that it is locked.
        try check(disk)
        self.disk = disk
        return disk
    }

    /// The archive and large details are written while the backup is read, since they need not fit into memory.
    func begin() throws(EventLogError) -> any Disk {
        do {
            if !exchange(&isMarked, with: true) {
                let disk = try lock()
                hasOnlyArchive = (try? RestoreMarker.refuse(on: disk)) != nil
                try RestoreMarker.set(on: disk)
            }
            return try PosixDisk(path: path, access: .selfChecking)
        } catch {
            throw EventLogError(.disk, "data folder: \((error as? CommandFailure)?.message ?? "\(error)")")
        }
    }

    func beginArchive(for configuration: ClusterConfiguration) throws(EventLogError) -> RestoredArchive {
        guard let options = configuration.journalOptions else { return RestoredArchive() }
        let disk = try begin()
        do {
            return try RestoredArchive(
                on: disk, cluster: configuration.cluster, options: options, finished: configuration.finishedOptions,
                now: UInt64(clamping: JobTimestamp.now.milliseconds))
        } catch {
            throw EventLogError(.disk, "data folder: \(error)")
        }
    }

    /// Undoes `begin` unless `write` has followed, so that a refused backup leaves nothing behind.
    func end() {
        guard hasOnlyArchive, let disk, (try? RestoreMarker.set(on: disk)) != nil else { return }
        try? RestoreMarker.clear(on: disk)
        unlink(path + "/lock")
        for folder in created { rmdir(folder) }
    }

    func write(_ cluster: NewFolder, node: UInt64, segmentBytes: UInt64, hasArchive: Bool) throws {
        let disk = try lock()
        hasOnlyArchive = false
        do throws(EventLogError) {
            try pass(created, to: owner)
            try cluster.write(
                node: node, on: disk, options: EventLogOptions(segmentBytes: segmentBytes), chance: .random(in: .min ... .max)
            ) { () throws(EventLogError) in
                if hasArchive { try checkSpace(on: disk, segmentBytes: segmentBytes) }
                let names = ((try? disk.list()) ?? []).filter { $0 != "lost+found" } + ["lock"]
                try pass(names.map { path + "/" + $0 }, to: owner)
            }
        } catch {
            throw CommandFailure.failed("\(error.description); nothing was restored, and the command can be run again")
        }
    }

    /// A node without room for two spare segments and for its reserve would refuse all posts.
    private func checkSpace(on disk: PosixDisk, segmentBytes: UInt64) throws(EventLogError) {
        var snapshot = stat()
        let name = (try? disk.list())?.first { $0.hasPrefix("snapshot-") } ?? ""
        var budget = DiskBudget(segmentBytes: segmentBytes)
        budget.snapshotBytes = stat(path + "/" + name, &snapshot) == 0 ? UInt64(snapshot.st_size) : 0
        let needed = 2 * segmentBytes + budget.left(by: .archive)
        guard let free = try? disk.freeSpace(), free < needed else { return }
        throw EventLogError(
            .noSpace,
            "the disk of \(path) needs \(Figures.bytes(needed - free)) more for the node to keep the backup's archive; use a "
                + "larger one, or pass --no-archive")
    }

    /// Root often restores into the folder of a service's user, which could not open root's files.
    private func pass(_ paths: [String], to owner: stat) throws(EventLogError) {
        guard geteuid() == 0, owner.st_uid != 0 else { return }
        for path in paths where lchown(path, owner.st_uid, owner.st_gid) != 0 {
            throw EventLogError(.disk, "can't change the owner of \(path): \(String(cString: strerror(errno)))")
        }
    }
}
