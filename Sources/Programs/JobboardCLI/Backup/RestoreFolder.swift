import CommandSupport
import EventLog
import Glibc
import NodeStorage

/// The data folder that a restore writes.
struct RestoreFolder {
    let path: String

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
        let generation = EventLog.origin(on: disk).generation
        let content = generation == 0 ? "is not empty" : "already holds generation \(generation)"
        throw CommandFailure.usage("data folder \(path) \(content); move it away, or choose another with --data")
    }

    func write(_ cluster: RestoredCluster, node: UInt64, segmentBytes: UInt64) throws {
        let disk = try PosixDisk(path: path, access: .owner)
        // Again, now that it is locked.
        try check(disk)
        do {
            try cluster.write(
                node: node, on: disk, options: EventLogOptions(segmentBytes: segmentBytes), chance: .random(in: .min ... .max))
        } catch {
            throw CommandFailure.failed("\(error.description); nothing was restored, and the command can be run again")
        }
        try passToOwner(try disk.list() + ["lock"])
    }

    /// Root often restores into the folder of a service's user, which could not open root's files.
    private func passToOwner(_ names: [String]) throws(CommandFailure) {
        let folder = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        defer { close(folder) }
        var status = stat()
        guard geteuid() == 0, fstat(folder, &status) == 0, status.st_uid != 0 else { return }
        for name in names where name != "lost+found" {
            guard fchownat(folder, name, status.st_uid, status.st_gid, AT_SYMLINK_NOFOLLOW) == 0 else {
                throw .failed("can't change the owner of \(path)/\(name): \(String(cString: strerror(errno)))")
            }
        }
    }
}
