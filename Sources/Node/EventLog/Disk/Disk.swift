/// A data folder as the log uses it. Simulations replace the implementation.
///
/// Used by one thread at a time. Every call may throw `DiskError`. After a failed write or sync, the content of the disk is
/// unknown until it is read again (Rebello et al., "Can applications recover from fsync failures?").
package protocol Disk: AnyObject {
    /// Whether the path still leads to the folder that was opened, and the superblock's name to the open file. False if either
    /// was removed or replaced.
    var isInPlace: Bool { get }
    /// The names of the files in the folder, in no particular order.
    func list() throws(DiskError) -> [String]
    /// Opens a file for reading and writing; `create` creates it if it doesn't exist.
    ///
    /// Later reads return only what is on stable storage. Pages that an earlier process left unwritten in memory are written out
    /// first, and pages that the disk failed to write are not served from memory.
    func open(_ name: String, create: Bool) throws(DiskError) -> FileID
    func close(_ file: FileID)
    /// Makes later reads return what is on stable storage, like closing and reopening the file, but without a new descriptor.
    func refresh(_ file: FileID) throws(DiskError)
    /// A hint that the file won't be read again soon.
    func dropCache(of file: FileID)
    /// The same for a file that is being written: the disk may begin to write it out, and free what it has written.
    func writeBehind(_ file: FileID)
    func size(_ file: FileID) throws(DiskError) -> UInt64
    /// Returns up to `count` bytes; fewer only at the end of the file.
    func read(_ file: FileID, at offset: UInt64, count: Int) throws(DiskError) -> [UInt8]
    /// Writes all of the bytes, or throws.
    func write(_ file: FileID, at offset: UInt64, _ bytes: UnsafeRawBufferPointer) throws(DiskError)
    /// Like `write`, for whole pages that are synced next and hardly ever read. Their memory begins on a page, too.
    func writePages(_ file: FileID, at offset: UInt64, _ bytes: UnsafeRawBufferPointer) throws(DiskError)
    /// Returns when everything written to the file before is on stable storage (fdatasync).
    func sync(_ file: FileID) throws(DiskError)
    /// Replaces a file that already has the new name.
    func rename(_ name: String, to newName: String) throws(DiskError)
    func remove(_ name: String) throws(DiskError)
    /// Makes creations, renames and removals durable.
    func syncFolder() throws(DiskError)
    /// The number of bytes that can still be written.
    func freeSpace() throws(DiskError) -> UInt64
    /// The space that `setReservedSpace` has taken, also in an earlier process. It doesn't count as free.
    func reservedSpace() throws(DiskError) -> UInt64
    /// Takes or frees space until this much is reserved. After `noSpace`, some of the difference may be.
    ///
    /// This call, `reservedSpace` and `freeSpace` may be made on any thread.
    func setReservedSpace(_ bytes: UInt64) throws(DiskError)
    /// Takes as long as a small write and its sync, and changes no data.
    func probe() throws(DiskError)
}

extension Disk {
    package func writePages(_ file: FileID, at offset: UInt64, _ bytes: UnsafeRawBufferPointer) throws(DiskError) {
        try write(file, at: offset, bytes)
    }

    package func dropCache(of file: FileID) {}

    package func reservedSpace() throws(DiskError) -> UInt64 { 0 }

    package func setReservedSpace(_ bytes: UInt64) throws(DiskError) {}

    package func writeBehind(_ file: FileID) {}

    /// A disk in memory takes no time.
    package func probe() throws(DiskError) {}
}

/// A handle for an open file on a `Disk`.
package struct FileID: Hashable, Sendable {
    package let rawValue: Int32

    package init(_ rawValue: Int32) {
        self.rawValue = rawValue
    }
}

/// A disk call that failed.
package struct DiskError: Error, Sendable, CustomStringConvertible {
    package enum Reason: Sendable, Equatable {
        case notFound, noSpace, denied, locked, failed
        /// The process or the machine is out of descriptors or memory. Nothing was changed, and the call can be repeated later.
        /// Only calls that open or query throw this, never those that write or sync.
        case transient
    }

    package var reason: Reason
    /// Names the call and the file that failed, with the system's error message.
    package var description: String

    package init(_ reason: Reason, _ description: String) {
        self.reason = reason
        self.description = description
    }
}
