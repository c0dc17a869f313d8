import DiskSimulation
import EventLog

/// A simulated disk that counts descriptors and the bytes read, and has faults that the plain one lacks.
final class WatchedDisk: Disk {
    let disk: SimulatedDisk
    private(set) var openFiles = 0
    private(set) var mostOpenFiles = 0
    private(set) var bytesRead = 0
    /// A read fails if it touches these bytes of any file.
    var unreadable: Range<UInt64> = 0..<0
    /// Called after each attempt to open a file.
    var afterOpening: () -> Void = {}

    init(_ disk: SimulatedDisk = SimulatedDisk()) { self.disk = disk }

    func open(_ name: String, create: Bool) throws(DiskError) -> FileID {
        defer { afterOpening() }
        let file = try disk.open(name, create: create)
        openFiles += 1
        mostOpenFiles = max(mostOpenFiles, openFiles)
        return file
    }

    func close(_ file: FileID) {
        openFiles -= 1
        disk.close(file)
    }

    func read(_ file: FileID, at offset: UInt64, count: Int) throws(DiskError) -> [UInt8] {
        guard !unreadable.overlaps(offset..<offset + UInt64(count)) else { throw DiskError(.failed, "a bad sector") }
        bytesRead += count
        return try disk.read(file, at: offset, count: count)
    }

    var isInPlace: Bool { disk.isInPlace }
    func list() throws(DiskError) -> [String] { try disk.list() }
    func refresh(_ file: FileID) throws(DiskError) { try disk.refresh(file) }
    func size(_ file: FileID) throws(DiskError) -> UInt64 { try disk.size(file) }
    func write(_ file: FileID, at offset: UInt64, _ bytes: UnsafeRawBufferPointer) throws(DiskError) {
        try disk.write(file, at: offset, bytes)
    }
    func sync(_ file: FileID) throws(DiskError) { try disk.sync(file) }
    func rename(_ name: String, to newName: String) throws(DiskError) { try disk.rename(name, to: newName) }
    func remove(_ name: String) throws(DiskError) { try disk.remove(name) }
    func syncFolder() throws(DiskError) { try disk.syncFolder() }
    func freeSpace() throws(DiskError) -> UInt64 { try disk.freeSpace() }
}
