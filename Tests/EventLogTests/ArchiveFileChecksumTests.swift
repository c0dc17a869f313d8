import DiskSimulation
import Testing

@testable import EventLog

/// Journals with the blocks of format 6, alone and among older ones.
@Suite struct ArchiveFileChecksumTests {
    private let name = "events-00000001"

    /// Every other one is compressed.
    private func block(_ number: Int) -> ArchiveBlock {
        var random = SeededRandom(UInt64(number))
        let payload = number % 2 == 0 ? random.bytes(30) : random.bytes(10) + [UInt8](repeating: 7, count: 90)
        return ArchiveBlock(first: UInt64(5 * number + 1), count: 5, time: 9, payload: payload)
    }

    /// A journal that has written some old blocks, and then some new ones unless `new` is nil.
    private func journal(on disk: SimulatedDisk, old: Int = 0, new: Int? = nil, cluster: UInt64 = tag) throws -> ArchiveFiles {
        let journal = ArchiveFiles(on: disk, cluster: cluster, options: ArchiveOptions())
        try journal.open()
        for number in 0..<old { try journal.append(block(number)) }
        guard let new else { return journal }
        journal.useFastChecksums()
        for number in old..<old + new { try journal.append(block(number)) }
        return journal
    }

    /// The last letter of each block's magic.
    private func kinds(in bytes: [UInt8]?) -> String {
        let bytes = bytes ?? []
        let letters = bytes.ranges(of: Array("evt".utf8)).map { bytes[$0.upperBound] }
        return String(decoding: letters.filter { $0 != UInt8(ascii: "s") }, as: UTF8.self)
    }

    private func blocks(of journal: ArchiveFiles, _ count: Int) throws -> [ArchiveBlock?] {
        try (0..<count).map { try journal.block(at: block($0).first) }
    }

    /// The bytes are described in `Docs/Formats/Journal.md`.
    @Test func `a new block is as the page of formats says`() throws {
        let disk = SimulatedDisk()
        let journal = try journal(on: disk, new: 0, cluster: 0x0102_0304_0506_0708)
        try journal.append(ArchiveBlock(first: 300, count: 2, time: 1000, payload: [1, 2, 3]))
        let golden = """
            657674780300000003000000020000002c01000000000000e8030000000000003dd2d770e2278036de1ad56ee18abed6\
            010203
            """
        #expect(hex(disk.contents("events-00000300")?.dropFirst(64) ?? []) == golden)
    }

    @Test func `one file has both kinds, and is read by a journal that writes the old one`() throws {
        let disk = SimulatedDisk()
        _ = try journal(on: disk, old: 2, new: 2)
        let again = try journal(on: disk)
        try again.append(block(4))
        #expect(kinds(in: disk.contents(name)) == "bbxxb")
        #expect(try blocks(of: again, 5) == (0..<5).map(block))
    }

    @Test func `a change of any byte of a new block is damage`() throws {
        let disk = SimulatedDisk()
        _ = try journal(on: disk, new: 2)
        for offset in 64..<UInt64(try #require(disk.contents(name)).count) {
            // The second one turns the new magic into the old one.
            for mask in [1 << UInt8(offset % 8), UInt8(ascii: "x") ^ UInt8(ascii: "b")] {
                let damaged = disk.copy()
                damaged.corrupt(mask, ofByte: offset, in: name)
                let found = try blocks(of: journal(on: damaged), 2)
                #expect(found.contains(nil) && found.enumerated().allSatisfy { $1 == nil || $1 == block($0) }, "byte \(offset)")
            }
        }
    }

    @Test func `a new block belongs to its cluster`() throws {
        let stored = block(0).stored(cluster: tag, checksum: .xxh64)
        let header = try #require(stored.withUnsafeBytes { ArchiveBlockHeader($0) })
        #expect(header.payload(of: stored, cluster: tag) == block(0).payload)
        #expect(header.payload(of: stored, cluster: tag + 1) == nil)
    }

    @Test func `peers and backups get the bytes that an older version would send`() throws {
        let journals = [try journal(on: SimulatedDisk(), old: 4), try journal(on: SimulatedDisk(), old: 1, new: 3)]
        let copies = try journals.map { journal in
            try journal.copy(1..<18) { ArchiveBlock(first: $0.first, count: UInt32($1.count), time: $0.time, payload: [1]) }
        }
        #expect(kinds(in: copies[1]) == "bbbb" && copies[0] == copies[1])
    }

    @Test(arguments: [false, true]) func `a hole is filled with the kind that the journal writes itself`(isRaised: Bool) throws {
        let disk = SimulatedDisk()
        let peer = try journal(on: SimulatedDisk(), old: 1, new: 2)
        let own = try journal(on: disk, new: isRaised ? 0 : nil)
        #expect(try own.fill(1..<16, with: peer.copy(1..<16) { _, _ in nil }) == 16)
        #expect(kinds(in: disk.contents(name)) == (isRaised ? "xxx" : "bbb"))
        #expect(try blocks(of: journal(on: disk), 3) == (0..<3).map(block))
    }

    @Test func `a damaged block gets no new checksum on its way to a peer or from one`() throws {
        let disk = SimulatedDisk()
        let peer = try journal(on: disk, new: 1)
        var sent = try peer.copy(1..<6) { _, _ in nil }
        sent[50] ^= 1
        #expect(code { _ = try journal(on: SimulatedDisk(), new: 0).fill(1..<6, with: sent) } == .damaged)
        disk.flipBit(0, ofByte: 64 + 50, in: name)
        #expect(try peer.copy(1..<6) { _, _ in nil } == [])
    }

    @Test(arguments: [false, true]) func `a rewrite keeps the kind of the blocks that it doesn't change`(isRaised: Bool) throws {
        let disk = SimulatedDisk()
        let journal = try journal(on: disk, old: 3, new: isRaised ? 0 : nil)
        try journal.rewrite(fileWith: 1) { $0.first == 6 ? $0 : nil }
        #expect(kinds(in: disk.contents(name)) == (isRaised ? "bxb" : "bbb"))
        #expect(try blocks(of: journal, 3) == (0..<3).map(block))
    }
}
