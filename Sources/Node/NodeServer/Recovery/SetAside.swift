import Consensus
import EventLog
import Logging
import NodeStorage

/// Saves an old copy of a data folder as a backup before a repair overwrites its log: together with other old copies, it may
/// have acknowledged writes that no other node has.
enum SetAside {
    private static let incomplete = "set-aside.new"

    /// Throws if the backup can't be written. Does nothing if no entry can be read.
    static func save(_ disk: any Disk, folder: String, version: String, logger: Logger) throws(NodeError) {
        do {
            let name = try write(disk, reading: try PosixDisk(path: folder, access: .reader), version: version)
            let steps = "if the cluster lacks jobs, \(StopMarker.recovery); then delete it"
            logger.warning(
                "saved the old copy as a backup before repairing it",
                metadata: [LogKey.folder: "\(folder)/\(name)", LogKey.reason: "\(steps)"])
        } catch {
            try? disk.remove(incomplete)
            let code = (error as? EventLogError)?.code
            // A node can't have served from it in this state. Mostly it was copied while its node was running.
            if code == .damaged { logger.warning("can't save the old copy", metadata: [LogKey.reason: "\(error)"]) }
            if code == .notInLog || code == .damaged { return }
            throw NodeError(
                .failed,
                "data folder \(folder) is an old copy, and can't be saved before its repair: \(error); move it away, and start "
                    + "with --rejoin")
        }
    }

    private static func write(_ disk: any Disk, reading: any Disk, version: String) throws -> String {
        let source = try BackupSource(
            on: reading, end: .damage, fromOldest: false, version: version, time: EngineLoop.now().wall
        ) { snapshot throws(EventLogError) in try .named(by: snapshot, on: reading, mayLack: true) }
        defer { source.close() }
        try? disk.remove(incomplete)
        let file = try disk.open(incomplete, create: true)
        defer { disk.close(file) }
        var offset: UInt64 = 0
        while case let bytes = try source.read(maxBytes: 1 << 20), !bytes.isEmpty {
            try bytes.withUnsafeBytes { try disk.write(file, at: offset, $0) }
            offset += UInt64(bytes.count)
        }
        try disk.sync(file)
        let name = "set-aside-\(source.header.last.index)-\(String(source.header.last.digest.low, radix: 16)).backup"
        try disk.rename(incomplete, to: name)
        try disk.syncFolder()
        return name
    }
}
