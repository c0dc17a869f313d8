import Consensus
import DiskSimulation
import Testing

@testable import EventLog

/// Damage in a details file costs only the records that it touches, and never gives a job other details.
@Suite struct DetailsDamageTests {
    private let name = "details-00000001"

    private func checked(_ disk: any Disk) throws -> DetailsFile { try DetailsFile(1, on: disk, cluster: tag, reading: .records) }

    private func damageIndex(on disk: SimulatedDisk) throws {
        disk.flipBit(0, ofByte: UInt64(try #require(disk.contents(name)).count - 1), in: name)
    }

    @Test(arguments: [false, true]) func `any damaged byte is found, and costs at most its record`(hasIndex: Bool) throws {
        let (whole, copies) = try DetailsFolder.disk(with: 1...4, bytes: 60)
        if !hasIndex { try whole.shorten(name, to: Int(copies[3].end)) }
        for offset in 0..<UInt64(try #require(whole.contents(name)).count) {
            let hit = copies.filter { (UInt64($0.offset)..<$0.end).contains(offset) }
            let others = copies.filter { !hit.contains($0) }
            for mask in [1 << UInt8(offset % 8), UInt8.max] {
                let disk = whole.copy()
                disk.corrupt(mask, ofByte: offset, in: name)
                let folder = try DetailsFolder(on: disk)
                let file = try checked(disk)
                try #require(folder.copies == (hasIndex ? copies : others), "byte \(offset)")
                try #require(folder.readable(copies, bytes: 60) == others.map(\.key), "byte \(offset)")
                try #require(file.isDamaged && file.copies == others && file.damaged == (hasIndex ? hit : []), "byte \(offset)")
                try #require(file.isHeaderOrIndexDamaged == (hit.isEmpty || !hasIndex), "byte \(offset)")
            }
        }
    }

    @Test func `a file that is cut or extended anywhere keeps its whole records`() throws {
        let (whole, copies) = try DetailsFolder.disk(with: 1...3, bytes: 60)
        let size = try #require(whole.contents(name)).count
        for count in 0..<size + 20 where count != size {
            let disk = whole.copy()
            if count < size { try disk.shorten(name, to: count) } else { try disk.overwrite(name, at: UInt64(count - 1), [0]) }
            let folder = try DetailsFolder(on: disk)
            try #require(folder.copies == copies.filter { $0.end <= count } && folder.files[0].isDamaged, "\(count) bytes")
            try #require(folder.readable(copies, bytes: 60) == folder.copies.map(\.key), "\(count) bytes")
        }
    }

    @Test func `a record that is changed, cut or extended on its way is refused`() {
        let bytes = DetailsFolder.record(1).bytes
        func isTaken(_ bytes: [UInt8]) -> Bool { bytes.withUnsafeBytes { DetailsRecord(checking: $0) } != nil }
        for offset in bytes.indices {
            var changed = bytes
            changed[offset] ^= 1 << (offset % 8)
            #expect(!isTaken(changed) && !isTaken(Array(bytes[..<offset])), "byte \(offset)")
        }
        #expect(isTaken(bytes) && !isTaken(bytes + [0]))
    }

    /// A fault of the program or the memory could write these.
    @Test func `a record with a right checksum gives no wrong details, and no huge ones`() throws {
        func forged(_ key: UInt64, _ value: UInt32, at offset: Int) -> DetailsRecord? {
            var bytes = DetailsFolder.record(key).bytes
            return bytes.withUnsafeMutableBytes { bytes in
                bytes.put(value, at: offset)
                bytes.put(XXH64.checksum(bytes.part(8..<bytes.count)), at: 0)
                return DetailsRecord(checking: UnsafeRawBufferPointer(bytes))
            }
        }
        #expect(forged(1, 16 << 20 + 1, at: 16) == nil && forged(2, 99, at: 16) == nil && forged(2, .max, at: 20) == nil)
        let records = [forged(1, 101, at: 16), forged(1, .max, at: 32), forged(1, 0, at: 40), forged(2, 0, at: 40)]
        let disk = SimulatedDisk()
        let folder = try DetailsFolder(on: disk)
        let copies = try folder.store.append(records.compactMap(\.self))
        try folder.store.close()
        #expect(try copies.count == 4 && folder.readable(copies) == [] && checked(disk).damaged == copies)
    }

    @Test func `an index with a right checksum is not trusted with impossible sizes`() throws {
        let (whole, copies) = try DetailsFolder.disk(with: 1...2)
        for size in [0, 40, copies[1].size + 1, .max] {
            let disk = whole.copy()
            let wrong = DetailsCopy(key: 2, file: 1, offset: copies[1].offset, size: size)
            try disk.overwrite(name, at: copies[1].end, DetailsLayout(cluster: tag).index(of: [copies[0], wrong]))
            let folder = try DetailsFolder(on: disk)
            #expect(folder.copies == copies && folder.files[0].isHeaderOrIndexDamaged, "\(size) bytes")
        }
    }

    @Test func `a scan takes no records from inside a job's details`() throws {
        let inner = try #require(try DetailsFolder.disk(with: 2...2, bytes: 600).0.contents(name))
        let disk = SimulatedDisk()
        let store = try DetailsFolder(on: disk).store
        let copies = try store.append([DetailsRecord(key: 7, details: inner), DetailsFolder.record(8)])
        try store.close()
        try #require(disk.contents(name)?.firstRange(of: inner) != nil)
        disk.flipBit(0, ofByte: UInt64(copies[0].offset), in: name)
        try damageIndex(on: disk)
        #expect(try DetailsFolder(on: disk).copies == [copies[1]])
    }

    @Test func `a scan finds the records that cross its reads`() throws {
        let disk = SimulatedDisk()
        let store = try DetailsFolder(on: disk, maxFileBytes: 64 << 20).store
        // The header of the second one begins 20 bytes before the end of the first read, and the third one needs its own.
        let noise = DetailsFolder.details(2, bytes: 1 << 16)
        let records = [1 << 20 - 60, 100, 1 << 20 + 1, 100].enumerated().map { key, count in
            DetailsRecord(key: UInt64(key), details: Array(repeatElement(noise, count: 17).joined().prefix(count)))
        }
        let copies = try store.append(records)
        try store.close()
        try damageIndex(on: disk)
        #expect(try DetailsFolder(on: disk).copies == copies && copies[1].offset == 24 + 1 << 20 - 20)
    }

    @Test func `an unreadable page costs only its own records`() throws {
        let (whole, copies) = try DetailsFolder.disk(with: 1...20, bytes: 1000)
        let disk = WatchedDisk(whole)
        let size = UInt64(try #require(whole.contents(name)).count)
        for start in stride(from: 0, to: size, by: 4096) {
            disk.unreadable = start..<start + 4096
            let others = copies.filter { !disk.unreadable.overlaps(UInt64($0.offset)..<$0.end) }
            let folder = try DetailsFolder(on: disk)
            let file = try checked(disk)
            #expect(folder.readable(folder.copies, bytes: 1000) == others.map(\.key), "page at \(start)")
            #expect(file.copies == others && file.isDamaged && file.readError == "a bad sector", "page at \(start)")
        }
        disk.unreadable = 0..<0
        #expect(try !checked(disk).isDamaged && checked(disk).readError == nil)
    }

    @Test func `a file of another cluster or a newer version is refused, and nothing is changed`() throws {
        let (whole, _) = try DetailsFolder.disk(with: 1...2)
        try DetailsFolder(on: whole).append(3...3)
        var newer = DetailsLayout(cluster: tag).header
        newer.withUnsafeMutableBytes { bytes in
            bytes.put(UInt32(2), at: 4)
            bytes.put(XXH64.checksum(bytes.part(0..<16)), at: 16)
        }
        for (header, expected) in [(newer, EventLogError.Code.newer), (DetailsLayout(cluster: 5).header, .wrongIdentity)] {
            let disk = whole.copy()
            try disk.overwrite(name, at: 0, header)
            #expect(code { _ = try DetailsFolder(on: disk) } == expected && code { _ = try checked(disk) } == expected)
            #expect(try disk.list() == [name, "details-open-00000002"])
        }
    }

    @Test func `another cluster's file with a damaged header has no records`() throws {
        let (disk, copies) = try DetailsFolder.disk(with: 1...2)
        disk.flipBit(0, ofByte: 0, in: name)
        let file = try DetailsFile(1, on: disk, cluster: 5, reading: .index)
        #expect(file.isDamaged && file.copies == [])
        #expect(code { _ = try DetailsReader(on: disk, cluster: 5).record(copies[0]) } == .damaged)
    }
}
