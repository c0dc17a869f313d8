import Consensus
import DiskSimulation
import EventLog
import Glibc
import Testing

@Suite struct PosixDiskTests {
    /// Calls `body` with a path at which no folder exists yet, and removes everything there afterwards.
    private static func withFolder(_ body: (String) throws -> Void) throws {
        var template = Array("/tmp/eventlog-test-XXXXXX".utf8CString)
        let made = template.withUnsafeMutableBufferPointer { mkdtemp($0.baseAddress!).map { String(cString: $0) } }
        let root = try #require(made)
        let path = root + "/deep/data"
        defer {
            for name in (try? PosixDisk(path: path, access: .reader).list()) ?? [] { unlink(path + "/" + name) }
            unlink(path + "/lock")
            for folder in [path, root + "/deep", root] { rmdir(folder) }
        }
        try body(path)
    }

    @Test func `pages that bypass the cache can be mixed with other reads and writes, and need not be aligned`() throws {
        try Self.withFolder { path in
            let disk = try PosixDisk(path: path, access: .owner)
            let reader = try PosixDisk(path: path, access: .reader)
            let files = [try disk.open("a", create: true), try disk.open("b", create: true)]
            let other = try reader.open("a", create: false)
            let pages = UnsafeMutableRawBufferPointer.allocate(byteCount: 8192, alignment: 4096)
            defer { pages.deallocate() }
            func isDirect(_ file: FileID) -> Bool { fcntl(file.rawValue, F_GETFL) & __O_DIRECT != 0 }
            let isSupported = fcntl(files[0].rawValue, F_SETFL, __O_DIRECT) == 0 && fcntl(files[0].rawValue, F_SETFL, 0) == 0
            for value in UInt8(1)...6 {
                pages.initializeMemory(as: UInt8.self, repeating: value)
                // The kernel refuses the fourth as a direct write.
                let bytes = UnsafeRawBufferPointer(rebasing: value == 4 ? pages[1...5000] : pages[...])
                for file in files { try disk.writePages(file, at: 0, bytes) }
                if value < 4 { #expect(isDirect(files[1]) == isSupported && !isDirect(files[0])) }
                #expect(try reader.read(other, at: 4095, count: 2) == [value, value])
                #expect(try disk.read(files[1], at: 4095, count: 2) == [value, value])
                try disk.writePages(files[0], at: 0, bytes)
                try [0].withUnsafeBytes { try disk.write(files[0], at: 9001, $0) }
            }
        }
    }

    @Test func `details are read through a disk of their own while their file is written, closed and removed`() throws {
        try Self.withFolder { path in
            let folder = try DetailsFolder(on: PosixDisk(path: path, access: .owner), maxFileBytes: 10_000)
            let disk = try PosixDisk(path: path, access: .reader)
            let reader = DetailsReader(on: disk, cluster: tag)
            let copies = try folder.append(1...8, bytes: 3000)
            #expect(try copies.map(reader.record) == (1...8).map { DetailsFolder.record($0, bytes: 3000) })
            try folder.store.close()
            let files = try DetailsFile.numbers(on: disk).map { try DetailsFile($0, on: disk, cluster: tag, reading: .records) }
            #expect(files.count > 1 && files.flatMap(\.copies) == copies)
            try folder.store.remove([1])
            reader.closeAll()
            #expect(code { _ = try reader.record(copies[0]) } == .missing && code { _ = try reader.record(copies[7]) } == nil)
        }
    }

    @Test func `a folder or superblock that was replaced is noticed`() throws {
        try Self.withFolder { path in
            let disk = try PosixDisk(path: path, access: .owner)
            let (log, _) = try open(disk)
            try log.checkFolderIsInPlace()
            // Like a copy that is renamed to the superblock's name.
            #expect(link(path + "/superblock", path + "/kept") == 0)
            let copy = try PosixDisk(path: path, access: .helper)
            copy.close(try copy.open("copy", create: true))
            try copy.rename("copy", to: "superblock")
            #expect(throws: EventLogError.self) { try log.checkFolderIsInPlace() }
            #expect(code { try log.append([write(chain(1))]) } == .poisoned)
            try copy.rename("kept", to: "superblock")
            #expect(disk.isInPlace)
            #expect(rename(path, path + "-away") == 0)
            #expect(!disk.isInPlace)
            #expect(mkdir(path, 0o750) == 0)
            #expect(!disk.isInPlace)
            #expect(rmdir(path) == 0)
            #expect(rename(path + "-away", path) == 0)
            #expect(disk.isInPlace)
        }
    }

    @Test func `a symbolic link in the folder is not followed`() throws {
        try Self.withFolder { path in
            try open(PosixDisk(path: path, access: .owner)).0.close()
            #expect(rename(path + "/superblock", path + "/elsewhere") == 0)
            #expect(symlink("elsewhere", path + "/superblock") == 0)
            #expect(throws: EventLogError.self) { try open(PosixDisk(path: path, access: .owner)) }
            #expect(throws: DiskError.self) { try PosixDisk(path: path, access: .reader).open("superblock", create: false) }
        }
    }

    @Test func `a log on a real disk survives reopening`() throws {
        try Self.withFolder { path in
            let entries = chain(30, bytes: 2500)
            let state = HardState(term: 1, vote: NodeID(2))
            do {
                let (log, _) = try open(PosixDisk(path: path, access: .owner))
                for entry in entries { try log.append([write([entry], state: state, commit: entry.index - 1)]) }
                try log.release(through: 9)
                try SparePreparer.prepare(on: PosixDisk(path: path, access: .helper), segmentBytes: 16 << 10)
                log.close()
            }
            let (log, recovery) = try open(PosixDisk(path: path, access: .owner))
            #expect(recovery.entries == entries[Int(recovery.base.index)...].map(\.summary))
            #expect(recovery.hardState == state && recovery.commit == 29 && recovery.incarnation == 2)
            #expect(try log.read(from: 20, through: 30, maxBytes: .max) == Array(entries[19...]))
            var seen = 0
            let report = try EventLog.scan(PosixDisk(path: path, access: .reader)) { _ in
                seen += 1; return true
            }
            #expect(seen == recovery.entries.count && report.last.index == 30)
        }
    }

    @Test func `a folder has one owner`() throws {
        try Self.withFolder { path in
            let first = try PosixDisk(path: path, access: .owner)
            let error = #expect(throws: DiskError.self) { try PosixDisk(path: path, access: .owner) }
            #expect(error?.reason == .locked && error?.description == "\(path) is in use by another process")
            _ = try PosixDisk(path: path, access: .reader)
            #expect(try first.list().isEmpty)
        }
        try Self.withFolder { path in
            do { _ = try PosixDisk(path: path, access: .owner) }
            _ = try PosixDisk(path: path, access: .owner)
        }
    }

    @Test func `files read as written`() throws {
        try Self.withFolder { path in
            let disk = try PosixDisk(path: path, access: .owner)
            let file = try disk.open("a", create: true)
            try [1, 2, 3].withUnsafeBytes { try disk.write(file, at: 5, UnsafeRawBufferPointer($0)) }
            try disk.sync(file)
            #expect(try disk.size(file) == 5 + 24)
            #expect(try disk.read(file, at: 0, count: 7) == [0, 0, 0, 0, 0, 1, 0])
            #expect(try disk.read(file, at: 28, count: 10) == [0] && disk.read(file, at: 99, count: 1).isEmpty)
            try disk.rename("a", to: "b")
            try disk.syncFolder()
            #expect(try disk.list() == ["b"] && disk.freeSpace() > 0)
            disk.close(file)
            #expect(throws: DiskError.self) { try disk.size(file) }
        }
    }

    @Test func `errors name call file and reason`() throws {
        try Self.withFolder { path in
            let disk = try PosixDisk(path: path, access: .owner)
            let missing = #expect(throws: DiskError.self) { try disk.open("gone", create: false) }
            #expect(missing == nil || missing!.reason == .notFound)
            #expect(missing?.description == "open \(path)/gone: No such file or directory")
            #expect(throws: DiskError.self) { try PosixDisk(path: path + "/none", access: .reader) }
            let reader = try PosixDisk(path: path, access: .reader)
            disk.close(try disk.open("a", create: true))
            let file = try reader.open("a", create: false)
            let denied = #expect(throws: DiskError.self) { try [0].withUnsafeBytes { try reader.write(file, at: 0, $0) } }
            #expect(denied?.description == "pwrite \(path)/a: Bad file descriptor")
        }
    }
}
