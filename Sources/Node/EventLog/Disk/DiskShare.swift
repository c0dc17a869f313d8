package import Consensus

/// A data folder as one use of the `DiskBudget` sees it. A write that the budget has no room for fails with `noSpace`, and one
/// that it has room for draws on the reserve if it must. For files that only grow.
package final class DiskShare: Disk {
    private let disk: any Disk
    package let reserve: DiskReserve
    package var use: DiskBudget.Use

    package init(of disk: any Disk, _ reserve: DiskReserve?, for use: DiskBudget.Use) {
        self.disk = disk
        self.reserve = reserve ?? DiskReserve(on: disk)
        self.use = use
    }

    /// Does some work for another use.
    package func using<Value>(_ other: DiskBudget.Use, _ work: () throws(EventLogError) -> Value) throws(EventLogError) -> Value {
        let usual = exchange(&use, with: other)
        defer { use = usual }
        return try work()
    }

    package func freeSpace() throws(DiskError) -> UInt64 { try reserve.room(for: use) }

    package func write(_ file: FileID, at offset: UInt64, _ bytes: UnsafeRawBufferPointer) throws(DiskError) {
        let count = UInt64(bytes.count)
        if use != .freeing, let room = try? freeSpace(), room < count {
            throw DiskError(.noSpace, "the rest of the disk is reserved")
        }
        try drawing(count) { () throws(DiskError) in try disk.write(file, at: offset, bytes) }
        reserve.wrote(count)
    }

    package func open(_ name: String, create: Bool) throws(DiskError) -> FileID {
        try drawing(pageBytes) { () throws(DiskError) in try disk.open(name, create: create) }
    }

    package func remove(_ name: String) throws(DiskError) {
        try disk.remove(name)
        reserve.removedFile()
    }

    /// Another writer may take what was freed for this one, so it tries for as long as the reserve gives.
    private func drawing<Value>(_ bytes: UInt64, _ call: () throws(DiskError) -> Value) throws(DiskError) -> Value {
        for _ in 0..<64 {
            do { return try call() } catch {
                guard error.reason == .noSpace, reserve.ranShort(of: bytes, for: use) else { throw error }
            }
        }
        return try call()
    }

    package var isInPlace: Bool { disk.isInPlace }
    package func list() throws(DiskError) -> [String] { try disk.list() }
    package func close(_ file: FileID) { disk.close(file) }
    package func refresh(_ file: FileID) throws(DiskError) { try disk.refresh(file) }
    package func dropCache(of file: FileID) { disk.dropCache(of: file) }
    package func writeBehind(_ file: FileID) { disk.writeBehind(file) }
    package func size(_ file: FileID) throws(DiskError) -> UInt64 { try disk.size(file) }
    package func sync(_ file: FileID) throws(DiskError) { try disk.sync(file) }
    package func rename(_ name: String, to newName: String) throws(DiskError) { try disk.rename(name, to: newName) }
    package func syncFolder() throws(DiskError) { try disk.syncFolder() }

    package func read(_ file: FileID, at offset: UInt64, count: Int) throws(DiskError) -> [UInt8] {
        try disk.read(file, at: offset, count: count)
    }
}
