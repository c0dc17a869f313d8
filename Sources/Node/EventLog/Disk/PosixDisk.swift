import Glibc
import Synchronization

/// A data folder on a real disk. With its helpers in this folder, the only part of the log that makes system calls.
package final class PosixDisk: Disk {
    /// What the folder is opened for.
    package enum Access: Sendable {
        /// For the node itself: creates the folder if necessary and holds its lock, which excludes other processes.
        case owner
        /// For another thread of the owner's process. Takes no lock.
        case helper
        /// The same for files that check their own records. To open one does not wait for the disk.
        case selfChecking
        /// For reading beside a live node. Takes no lock and changes nothing.
        case reader
    }

    /// This file holds the reserve too, since every version ignores its size.
    private static let lockName = "lock"
    private let path: String
    private let access: Access
    private let folder: Int32
    private var lock: Int32 = -1
    private var names: [Int32: String] = [:]
    /// The device and inode of open files that `isInPlace` has looked at, which it does after every sync.
    private var identities: [Int32: (dev_t, ino_t)] = [:]
    private var direct = DirectWrites()
    private var nextWriteBehind = ContinuousClock.now

    /// The number of descriptors that all instances in this process hold.
    package static var openDescriptors: Int { descriptors.load(ordering: .relaxed) }
    private static let descriptors = Atomic<Int>(0)

    /// Opens the folder at `path`. An owner creates it and its parents if they don't exist.
    ///
    /// Throws `locked` if another process owns the folder.
    package init(path: String, access: Access) throws(DiskError) {
        self.path = path
        self.access = access
        if access == .owner { try Self.makeFolders(path) }
        folder = try Self.opened(path, in: path) { Glibc.open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC) }
        guard access == .owner else { return }
        let handle = try Self.opened(path + "/" + Self.lockName, in: path) {
            openat(folder, Self.lockName, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600)
        }
        lock = handle
        guard (Self.retrying { flock(handle, LOCK_EX | LOCK_NB) }) == 0 else {
            let code = errno
            if code == EWOULDBLOCK { throw DiskError(.locked, "\(path) is in use by another process") }
            throw Self.failure("flock", path + "/" + Self.lockName, code)
        }
        Self.closeToGroup(folder)
        CopyOnWrite.turnOff(in: folder)
    }

    deinit {
        for file in names.keys { Self.release(file) }
        if lock >= 0 { Self.release(lock) }
        if folder >= 0 { Self.release(folder) }
    }

    package var isInPlace: Bool {
        var found = stat()
        guard isSame(folder, &found, path.withCString { path in Self.retrying { stat(path, &found) } }) else { return false }
        guard let superblock = names.first(where: { $0.value == FileNames.superblock })?.key else { return true }
        // Passing a `String` to C would copy it to the heap, after each sync.
        let result = FileNames.superblock.withCString { name in
            Self.retrying { fstatat(folder, name, &found, AT_SYMLINK_NOFOLLOW) }
        }
        return isSame(superblock, &found, result)
    }

    /// Whether a name leads to the open file. True if that can't be determined now: the caller checks again later.
    private func isSame(_ file: Int32, _ named: inout stat, _ result: Int32) -> Bool {
        guard result == 0 else { return errno != ENOENT && errno != ENOTDIR }
        if let known = identities[file], known == (named.st_dev, named.st_ino) { return true }
        var own = stat()
        guard fstat(file, &own) == 0 else { return true }
        identities[file] = (own.st_dev, own.st_ino)
        return own.st_dev == named.st_dev && own.st_ino == named.st_ino
    }

    package func list() throws(DiskError) -> [String] {
        let handle = try Self.repeatableCall("open", path) { openat(folder, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC) }
        guard let stream = fdopendir(handle) else {
            let error = Self.failure("fdopendir", path, errno, changesNothing: true)
            _ = Glibc.close(handle)
            throw error
        }
        defer { closedir(stream) }
        var found: [String] = []
        while true {
            errno = 0
            guard let item = readdir(stream) else {
                if errno != 0 { throw Self.failure("readdir", path, errno, changesNothing: true) }
                return found
            }
            let name = withUnsafeBytes(of: &item.pointee.d_name) { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) }
            if name != ".", name != "..", name != Self.lockName { found.append(name) }
        }
    }

    package func open(_ name: String, create: Bool) throws(DiskError) -> FileID {
        let mode = access == .reader ? O_RDONLY : create ? O_RDWR | O_CREAT : O_RDWR
        let file = try Self.opened(full(name), in: path) { openat(folder, name, mode | O_CLOEXEC | O_NOFOLLOW, 0o600) }
        names[file] = name
        guard access != .reader, access != .selfChecking else { return FileID(file) }
        do {
            try refresh(FileID(file))
        } catch {
            close(FileID(file))
            throw error
        }
        return FileID(file)
    }

    package func refresh(_ file: FileID) throws(DiskError) {
        try sync(file)
        // A page that could not be written stays in memory, marked as clean. Drop it, so that reads return what is on the disk.
        dropCache(of: file)
    }

    package func dropCache(of file: FileID) { _ = posix_fadvise(file.rawValue, 0, 0, Int32(POSIX_FADV_DONTNEED)) }

    /// Linux starts writing the dirty pages and drops the clean ones. That waits while the disk's queue is full, so it gets a
    /// fifth of the time at most, and the page cache still absorbs a burst for a slow disk.
    package func writeBehind(_ file: FileID) {
        let start = ContinuousClock.now
        guard start >= nextWriteBehind else { return }
        dropCache(of: file)
        nextWriteBehind = start + start.duration(to: .now) * 5
    }

    package func close(_ file: FileID) {
        direct.end(for: file.rawValue)
        // The result can be ignored: what must be durable was synced, and Linux releases the descriptor in any case.
        if names.removeValue(forKey: file.rawValue) != nil { Self.release(file.rawValue) }
        identities[file.rawValue] = nil
    }

    package func size(_ file: FileID) throws(DiskError) -> UInt64 {
        var status = stat()
        try Self.repeatableCall("fstat", full(file)) { fstat(file.rawValue, &status) }
        return UInt64(status.st_size)
    }

    package func read(_ file: FileID, at offset: UInt64, count: Int) throws(DiskError) -> [UInt8] {
        direct.end(for: file.rawValue)
        var failure: Int32 = 0
        let bytes = [UInt8](unsafeUninitializedCapacity: count) { buffer, initialized in
            while initialized < count {
                let rest = UnsafeMutableRawBufferPointer(rebasing: UnsafeMutableRawBufferPointer(buffer)[initialized..<count])
                let got = Self.whileScarce {
                    pread(file.rawValue, rest.baseAddress, rest.count, off_t(offset) + off_t(initialized))
                }
                if got < 0 { failure = errno }
                guard got > 0 else { return }
                initialized += got
            }
        }
        guard failure == 0 else { throw Self.failure("pread", full(file), failure) }
        return bytes
    }

    package func write(_ file: FileID, at offset: UInt64, _ bytes: UnsafeRawBufferPointer) throws(DiskError) {
        direct.end(for: file.rawValue)
        try put(bytes, into: file, at: offset)
    }

    package func writePages(_ file: FileID, at offset: UInt64, _ bytes: UnsafeRawBufferPointer) throws(DiskError) {
        direct.begin(for: file.rawValue)
        try put(bytes, into: file, at: offset)
    }

    private func put(_ bytes: UnsafeRawBufferPointer, into file: FileID, at offset: UInt64) throws(DiskError) {
        var done = 0
        while done < bytes.count {
            let rest = UnsafeRawBufferPointer(rebasing: bytes[done...])
            let put = try Self.callRetryingOnNoMemory("pwrite", full(file)) {
                while true {
                    let put = pwrite(file.rawValue, rest.baseAddress, rest.count, off_t(offset) + off_t(done))
                    if put < 0, errno == EINVAL, direct.giveUp(on: file.rawValue) { continue }
                    guard put < 0, CopyOnWrite.overwrites(file.rawValue, upTo: off_t(offset) + off_t(bytes.count)),
                        CopyOnWrite.makeRoom(reserve: Self.lockName, in: folder)
                    else { return put }
                }
            }
            guard put > 0 else { throw DiskError(.failed, "pwrite \(full(file)): nothing was written") }
            done += put
        }
    }

    package func sync(_ file: FileID) throws(DiskError) {
        try Self.call("fdatasync", full(file)) { fdatasync(file.rawValue) }
    }

    /// The contents of the lock file mean nothing. A disk that is too full for the byte has answered all the same.
    package func probe() throws(DiskError) {
        var zero: UInt8 = 0
        let written = Self.retrying { pwrite(lock, &zero, 1, 0) }
        let code = errno
        guard written > 0 || code == ENOSPC || code == EDQUOT else { throw Self.failure("pwrite", full(Self.lockName), code) }
        try Self.call("fdatasync", full(Self.lockName)) { fdatasync(lock) }
    }

    package func rename(_ name: String, to newName: String) throws(DiskError) {
        try Self.callRetryingOnNoMemory("rename", full(name) + " to " + newName) {
            makingRoom { renameat(folder, name, folder, newName) }
        }
        for (file, known) in names where known == name { names[file] = newName }
    }

    package func remove(_ name: String) throws(DiskError) {
        guard access != .reader else { throw DiskError(.denied, "unlink \(full(name)): the folder is open only for reading") }
        try Self.callRetryingOnNoMemory("unlink", full(name)) { makingRoom { unlinkat(folder, name, 0) } }
    }

    package func syncFolder() throws(DiskError) {
        try Self.call("fsync", path) { fsync(folder) }
    }

    package func freeSpace() throws(DiskError) -> UInt64 {
        var status = statvfs()
        try Self.repeatableCall("fstatvfs", path) { fstatvfs(folder, &status) }
        // ramfs and some network file systems report no size. Only a failed write then shows that they are full.
        guard status.f_blocks > 0 else { return 1 << 50 }
        return UInt64(status.f_bavail) * UInt64(status.f_frsize)
    }

    package func reservedSpace() throws(DiskError) -> UInt64 {
        guard lock >= 0 else { return 0 }
        var status = stat()
        try Self.repeatableCall("fstat", full(Self.lockName)) { fstat(lock, &status) }
        // A copy of the file may be sparse.
        return UInt64(min(status.st_size, status.st_blocks * 512))
    }

    package func setReservedSpace(_ bytes: UInt64) throws(DiskError) {
        guard lock >= 0 else { return }
        var status = stat()
        try Self.repeatableCall("fstat", full(Self.lockName)) { fstat(lock, &status) }
        let size = status.st_size
        let wanted = off_t(bytes)
        if size > wanted { try Self.call("ftruncate", full(Self.lockName)) { ftruncate(lock, wanted) } }
        let start = status.st_blocks * 512 < size ? 0 : size
        guard wanted > start, case let code = posix_fallocate(lock, start, wanted - start), code != 0 else { return }
        throw Self.failure("fallocate", full(Self.lockName), code)
    }

    // MARK: Calls and their failures

    private func makingRoom(_ call: () -> Int32) -> Int32 {
        while call() < 0 { guard CopyOnWrite.makeRoom(reserve: Self.lockName, in: folder) else { return -1 } }
        return 0
    }

    private func full(_ name: String) -> String { path + "/" + name }
    private func full(_ file: FileID) -> String { full(names[file.rawValue] ?? "file \(file.rawValue)") }

    /// For calls that return a new descriptor. Linux allocates the descriptor and its memory before it creates a file, so a call
    /// that fails for lack of them has changed nothing.
    private static func opened(_ file: String, in folder: String, _ body: () -> Int32) throws(DiskError) -> Int32 {
        let descriptor = retrying(body)
        guard descriptor >= 0 else { throw failure("open", file, errno, changesNothing: true, in: folder) }
        descriptors.add(1, ordering: .relaxed)
        return descriptor
    }

    private static func release(_ descriptor: Int32) {
        _ = Glibc.close(descriptor)
        descriptors.subtract(1, ordering: .relaxed)
    }

    /// Up to 0.6.0, folders were created with mode 750, and their files keep the group's right to read when they are reused.
    private static func closeToGroup(_ folder: Int32) {
        var status = stat()
        if fstat(folder, &status) == 0, status.st_mode & 0o777 == 0o750 { _ = fchmod(folder, status.st_mode & 0o7700) }
    }

    /// Creates the folder and its missing parents, and makes each new name durable.
    private static func makeFolders(_ path: String) throws(DiskError) {
        var parent = path.hasPrefix("/") ? "/" : "."
        var current = path.hasPrefix("/") ? "" : "."
        for part in path.split(separator: "/") {
            current += "/" + part
            if mkdir(current, 0o700) == 0 {
                let handle = try call("open", parent) { Glibc.open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC) }
                defer { _ = Glibc.close(handle) }
                try call("fsync", parent) { fsync(handle) }
            } else if errno != EEXIST {
                throw failure("mkdir", current, errno, in: path)
            }
            parent = current
        }
    }
}
