import Consensus
import DiskSimulation
import EventLog
import Testing

/// Writing, reading and removing details files on a disk that works.
@Suite struct DetailsFileTests {
    /// The bytes are described in `Docs/Formats/Details.md`.
    @Test func `a file is as the page of formats says`() throws {
        let disk = SimulatedDisk()
        let text = "\"" + String(repeating: "a", count: 62) + "\""
        let store = try DetailsStore(on: disk, cluster: 0x0102_0304_0506_0708) { _ in }
        let records = [DetailsRecord(key: 300, details: Array("[1,2]".utf8)), DetailsRecord(key: 7, details: Array(text.utf8))]
        let copies = try store.append(records)
        #expect(try disk.list() == ["details-open-00000001"])
        let closed = try #require(try store.close())
        let golden = """
            6a6465740100000008070605040302011d1ec5a618d4d532\
            4f98d73638197d21754149db0f022e3f2c010000000000000500000005000000eff3165428faf1685b312c325d\
            43459c4d3f3de5df9bb3092998f8f4d50700000000000000400000000c000000637a5c1f0e674c622f2261010026506161616122\
            2c010000000000002d00000007000000000000003400000002000000b4008059482cffa2
            """
        #expect(hex(disk.contents("details-00000001") ?? []) == golden)
        #expect(closed.number == 1 && closed.bytes == 157 && copies.map(\.offset) == [24, 69] && copies.map(\.size) == [45, 52])
    }

    @Test func `details are compressed only if that saves more than an eighth`() {
        var random = SeededRandom(1)
        let noise = random.bytes(1000)
        let sizes = [0, 100, 300].map { DetailsRecord(key: 1, details: noise + [UInt8](repeating: 0, count: $0)).bytes.count }
        #expect(sizes[0] == 32 + 1000 && sizes[1] == 32 + 1100 && sizes[2] < 32 + 1100)
    }

    @Test(arguments: [1, 2, 13, 1024, 1 << 20]) func `details of any length come back`(count: Int) throws {
        let (disk, copies) = try DetailsFolder.disk(with: 1...2, bytes: count)
        #expect(try DetailsFolder(on: disk).readable(copies, bytes: count) == [1, 2])
        #expect(try DetailsFile(1, on: disk, cluster: tag, reading: .records).copies == copies)
    }

    @Test func `a batch is one write without a sync, and can be read before and after its file is closed`() throws {
        let disk = SimulatedDisk()
        let folder = try DetailsFolder(on: disk)
        let copies = try folder.append(1...5) + folder.append(6...9)
        #expect(disk.counters.writes == 2 && disk.counters.syncs == 0)
        #expect(folder.readable(copies) == Array(1...9))
        try folder.store.close()
        #expect(folder.readable(copies) == Array(1...9))
        let again = try DetailsFolder(on: disk)
        #expect(again.copies == copies && again.readable(copies) == Array(1...9) && !again.files[0].isDamaged)
    }

    @Test func `a reader finds a file that is renamed while it looks for it`() throws {
        let disk = SimulatedDisk()
        let folder = try DetailsFolder(on: disk)
        let watched = WatchedDisk(disk)
        let copies = try folder.append(1...1)
        watched.afterOpening = { _ = try? folder.store.close() }
        #expect(try DetailsReader(on: watched, cluster: tag).record(copies[0]) == DetailsFolder.record(1))
        #expect(try disk.list() == ["details-00000001"])
    }

    @Test func `nothing to append or to close leaves no file`() throws {
        let disk = SimulatedDisk()
        let store = try DetailsFolder(on: disk).store
        #expect(try store.append([]) == [] && store.close() == nil && disk.list() == [])
    }

    @Test func `a file ends at its limit, unless it has only one record`() throws {
        let disk = SimulatedDisk()
        // A header, three records of 140 bytes, and their index.
        let limit = 24 + 3 * 140 + 3 * 12 + 12
        for (maxFileBytes, taken) in [(limit, 3), (limit - 1, 2), (10, 1)] {
            let store = try DetailsFolder(on: disk, maxFileBytes: maxFileBytes).store
            let records = [2, 4, 6, 8].map { DetailsFolder.record($0) }
            #expect(try store.append(records).count == taken && store.append(records) == [])
            #expect(try store.close()?.bytes == UInt64(limit - (3 - taken) * 152))
        }
        #expect(try DetailsFile.numbers(on: disk) == [1, 2, 3])
    }

    @Test func `a start reads the headers and indexes, and no record`() throws {
        let disk = WatchedDisk()
        let first = try DetailsFolder(on: disk, maxFileBytes: 50_000)
        let copies = try first.append(1...40, bytes: 8000)
        try first.store.close()
        let again = try DetailsFolder(on: disk)
        #expect(again.files.count > 3 && again.copies == copies && disk.openFiles == 0)
        #expect(disk.bytesRead <= 48 * again.files.count + 12 * copies.count)
    }

    @Test func `a start removes the open file, and a process uses no number twice`() throws {
        let (disk, _) = try DetailsFolder.disk(with: 1...2)
        #expect(try DetailsFolder(on: disk).append(3...3)[0].file == 2)
        let folder = try DetailsFolder(on: disk)
        #expect(try disk.list() == ["details-00000001"] && folder.append(4...4)[0].file == 3)
        try folder.store.close()
        try folder.store.remove([3])
        #expect(try folder.append(5...5)[0].file == 4)
    }

    @Test func `no file follows the last number`() throws {
        let (disk, _) = try DetailsFolder.disk(with: 1...2)
        try disk.rename("details-00000001", to: "details-4294967295")
        let folder = try DetailsFolder(on: disk)
        #expect(folder.readable(folder.copies) == [1, 2] && code { try folder.append(3...3) } == .tooLarge)
    }

    @Test func `a record is copied to another cluster without being decompressed`() throws {
        let (disk, copies) = try DetailsFolder.disk(with: 1...1, bytes: 4000)
        let sent = try DetailsReader(on: disk, cluster: tag).record(copies[0]).bytes
        let record = try #require(sent.withUnsafeBytes { DetailsRecord(checking: $0) })
        let other = SimulatedDisk()
        let store = try DetailsStore(on: other, cluster: 5) { _ in }
        let twice = try store.append([record, record])
        for copy in twice {
            let details = try DetailsReader(on: other, cluster: 5).details(record.reference, from: copy)
            #expect(details == DetailsFolder.details(1, bytes: 4000))
        }
        #expect(sent.count < 2000 && twice.count == 2 && other.contents("details-open-00000001")?.ranges(of: sent).count == 2)
    }

    @Test func `a read fails unless the copy has what the reference names`() throws {
        let (disk, copies) = try DetailsFolder.disk(with: 1...2)
        let reader = DetailsReader(on: disk, cluster: tag)
        let right = DetailsFolder.record(1).reference
        let references = [
            DetailsReference(key: 2, length: right.length, checksum: right.checksum),
            DetailsReference(key: 1, length: right.length + 1, checksum: right.checksum),
            DetailsReference(key: 1, length: right.length, checksum: right.checksum ^ 1),
        ]
        for reference in references { #expect(code { _ = try reader.details(reference, from: copies[0]) } == .damaged) }
        let first = copies[0]
        let second = copies[1]
        let wrong = [(second.offset, second.size), (first.offset, first.size + 1), (24, 0), (24, .max), (.max, first.size)]
        for (offset, size) in wrong {
            #expect(code { _ = try reader.record(DetailsCopy(key: 1, file: 1, offset: offset, size: size)) } == .damaged)
        }
        #expect(try reader.details(right, from: first) == DetailsFolder.details(1))
    }

    @Test(arguments: [0, 9, 60]) func `one read brings a run of records, except for a damaged one`(byte: UInt64) throws {
        let (disk, copies) = try DetailsFolder.disk(with: 1...5)
        disk.flipBit(0, ofByte: UInt64(copies[2].offset) + byte, in: "details-00000001")
        let run = copies.map { (reference: DetailsFolder.record($0.key).reference, copy: $0) }
        let found = try DetailsReader(on: disk, cluster: tag).details(inRun: run[1...], asStored: false)
        #expect(found == [DetailsFolder.details(2), nil, DetailsFolder.details(4), DetailsFolder.details(5)])
    }

    @Test func `a reader keeps only a few files open, and lets go of a removed one`() throws {
        let disk = SimulatedDisk()
        let folder = try DetailsFolder(on: disk, maxFileBytes: 1)
        let watched = WatchedDisk(disk)
        let copies = try folder.append(1...10)
        var reader: DetailsReader? = DetailsReader(on: watched, cluster: tag, maxOpenFiles: 3)
        for copy in copies + copies.reversed() { #expect(try reader?.record(copy) == DetailsFolder.record(copy.key)) }
        #expect(watched.mostOpenFiles == 3)
        try folder.store.remove([1, 1, 2])
        reader?.closeAll()
        #expect(watched.openFiles == 0 && code { _ = try reader?.record(copies[0]) } == .missing)
        #expect(code { _ = try DetailsFile(2, on: disk, cluster: tag, reading: .records) } == .missing)
        reader = nil
        #expect(watched.openFiles == 0)
    }
}
