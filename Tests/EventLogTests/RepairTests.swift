import Consensus
import DiskSimulation
import EventLog
import Testing

@Suite struct RepairTests {
    /// Nine entries in two segments; entry 3 is corrupt.
    private static func holed() throws -> (SimulatedDisk, [Entry]) {
        let disk = SimulatedDisk()
        let log = try open(disk).0
        let entries = chain(9, bytes: 300)
        for start in stride(from: 0, to: 9, by: 3) { try log.append([write(Array(entries[start..<start + 3]))]) }
        for entry in chain(after: entries[8].summary, 3) { try log.append([write([entry])]) }
        disk.flipBit(
            0, ofByte: 4096 + UInt64(56 * 3 + entries[0].block.count + entries[1].block.count + 30), in: "segment-00000001")
        return (disk, entries)
    }

    @Test func `a fetched block is kept in a file with these bytes`() throws {
        let (disk, entries) = try Self.holed()
        let (log, recovery) = try open(disk)
        #expect(recovery.missing?.wanted == [MissingBlock(index: 3, digest: entries[2].digest)])
        #expect(try log.repair(with: [entries[0], entries[5]]).isEmpty)
        #expect(try log.repair(with: [entries[2]]) == [3] && log.missing == nil)
        let patch = try #require(disk.contents("patch-00000001"))
        #expect(hex(patch[..<40]) == Golden.patchHeader && patch[40..<4096].allSatisfy { $0 == 0 })
        #expect(Array(patch[4096...]) == entries[2].block)
        #expect(try log.read(from: 1, through: 9, maxBytes: .max) == entries)
        let (again, second) = try open(disk)
        #expect(second.damage == nil && second.entries.prefix(9) == entries.map(\.summary)[...])
        #expect(try again.read(from: 2, through: 4, maxBytes: .max) == Array(entries[1...3]))
    }

    @Test func `forged and foreign blocks are refused`() throws {
        let (disk, entries) = try Self.holed()
        let log = try open(disk).0
        let other = entry(after: entries[1].summary, payload: [1, 2, 3])
        #expect(try log.repair(with: [other]).isEmpty)
        var bytes = entries[2].block
        bytes[bytes.count - 1] ^= 1
        let real = entries[2]
        let forged = Entry(
            kind: real.kind, term: real.term, index: real.index, time: real.time, firstCommand: real.firstCommand,
            commandCount: real.commandCount, parent: real.parent, digest: real.digest, block: bytes)
        #expect(try log.repair(with: [forged]).isEmpty && log.missing?.indexes == [3])
        #expect(try !disk.list().contains("patch-00000001"))
    }

    @Test func `a corrupt patch is a hole again`() throws {
        let (disk, entries) = try Self.holed()
        try heal(try open(disk).0, from: entries)
        for byte: UInt64 in [4096 + 30, 4096 + 120] {
            disk.flipBit(0, ofByte: byte, in: "patch-00000001")
            let (log, recovery) = try open(disk)
            #expect(recovery.missing?.indexes == [3])
            disk.flipBit(0, ofByte: byte, in: "patch-00000001")
            if byte == 4096 + 120 { try heal(log, from: entries) }
        }
        disk.flipBit(0, ofByte: 4096 + 30, in: "patch-00000001")
        #expect(try open(disk).1.missing == nil, "a second patch has it too")
        #expect(try disk.list().contains("patch-00000002"))
    }

    @Test func `power loss at every call of a repair leaves the hole or closes it`() throws {
        var call = 1
        var closed = 0
        var open = 0
        var random = SeededRandom(11)
        while true {
            let (disk, entries) = try Self.holed()
            let log = try EventLogTests.open(disk).0
            disk.callsUntilPowerLoss = call
            let answer = code { try heal(log, from: entries) }
            let isLost = disk.callsUntilPowerLoss == 0
            disk.crash(using: &random)
            let (again, recovery) = try EventLogTests.open(disk)
            if answer == nil { #expect(recovery.missing == nil, "the repair was acknowledged") }
            if recovery.missing == nil { closed += 1 } else { open += 1 }
            try heal(again, from: entries)
            #expect(try EventLogTests.open(disk).1.entries.prefix(9) == entries.map(\.summary)[...])
            guard isLost else { break }
            call += 1
        }
        #expect(call > 5 && open > 2 && closed > 0)
    }

    @Test func `a full disk refuses a repair and takes it later`() throws {
        let (disk, entries) = try Self.holed()
        let log = try open(disk).0
        disk.capacity = 40 << 10
        for _ in 0..<2 { #expect(code { _ = try log.repair(with: [entries[2]]) } == .noSpace) }
        #expect(log.missing != nil)
        disk.capacity = .max
        #expect(try log.repair(with: [entries[2]]) == [3])
        #expect(try open(disk).1.damage == nil)
    }

    @Test func `patches go with the entries they hold`() throws {
        let (disk, entries) = try Self.holed()
        let log = try open(disk).0
        try heal(log, from: entries)
        try log.release(through: 2)
        #expect(try disk.list().contains("patch-00000001"))
        try log.release(through: 9)
        #expect(try !disk.list().contains("patch-00000001") && !disk.list().contains("segment-00000001"))
        #expect(try open(disk).1.damage == nil)
    }

    @Test func `a hole behind the snapshots is released although its segment is not full`() throws {
        let disk = SimulatedDisk()
        let options = EventLogOptions(segmentBytes: 64 << 10)
        let entries = chain(7, bytes: 300)
        let first = try open(disk, options: options).0
        for range in [0..<3, 3..<6] { try first.append([write(Array(entries[range]))]) }
        disk.flipBit(
            0, ofByte: 4096 + UInt64(56 * 3 + entries[0].block.count + entries[1].block.count + 30), in: "segment-00000001")
        let log = try open(disk, options: options).0
        try SparePreparer.prepare(on: disk, segmentBytes: options.segmentBytes)
        try log.adoptSpares()
        try log.release(through: 4)
        #expect(log.missing?.indexes == [3])
        try log.append([write([entries[6]])])
        try log.release(through: 6)
        #expect(log.missing == nil && log.base == entries[5].summary)
        let recovery = try open(disk, options: options).1
        #expect(recovery.damage == nil && recovery.entries == [entries[6].summary])
    }

    @Test func `a peer is given a block by its name and never a corrupt one`() throws {
        let disk = SimulatedDisk()
        let log = try open(disk).0
        let entries = chain(4, bytes: 200)
        try log.append([write(entries)])
        #expect(try log.block(index: 2, digest: entries[1].digest) == entries[1])
        #expect(
            try log.block(index: 2, digest: entries[2].digest) == nil && log.block(index: 9, digest: entries[2].digest) == nil)
        disk.flipBit(0, ofByte: 4096 + UInt64(56 * 2 + entries[0].block.count + 115), in: "segment-00000001")
        #expect(try log.block(index: 2, digest: entries[1].digest) == nil)
        #expect(log.missing?.wanted == [MissingBlock(index: 2, digest: entries[1].digest)])
        let more = chain(after: entries[3].summary, 2)
        try log.append([write(more)])
        try heal(log, from: entries)
        #expect(try log.read(from: 1, through: .max, maxBytes: .max) == entries + more)
    }

    /// Blocks are stored in a patch file in the order of their arrival, which may differ from that of the log.
    @Test(arguments: [[3, 2, 1], [1, 3, 2], [2, 1, 3], [1, 2, 3]]) func `fetched blocks are read in any order`(_ order: [Int])
        throws
    {
        let disk = SimulatedDisk()
        let log = try open(disk).0
        let entries = chain(4, bytes: 300)
        try log.append([write(entries)])
        for index in 1...3 { try log.markUnreadableMissing(from: corrupt(entries, index, on: disk), through: LogIndex(index)) }
        #expect(log.missing?.indexes == [1, 2, 3])
        for index in order { #expect(try log.repair(with: [entries[index - 1]]) == [LogIndex(index)]) }
        #expect(try log.read(from: 1, through: 4, maxBytes: .max) == entries)
    }

    private func corrupt(_ entries: [Entry], _ index: Int, on disk: SimulatedDisk) -> LogIndex {
        let before = entries[..<(index - 1)].reduce(0) { $0 + 56 + $1.block.count }
        disk.flipBit(0, ofByte: UInt64(4096 + before + 56 + 20), in: "segment-00000001")
        return LogIndex(index)
    }

    /// A single failed read is not corruption: the next one finds the block.
    @Test func `a block that could not be read once comes back`() throws {
        let disk = SimulatedDisk()
        let log = try open(disk).0
        let entries = chain(4, bytes: 300)
        try log.append([write(entries)])
        for _ in 0..<2 {
            disk.failNext(.read)
            #expect(try log.scrub(maxBytes: 1).lost.count == 1)
            let lost = try #require(log.missing?.wanted.first)
            #expect(try log.block(index: lost.index, digest: lost.digest) == entries[Int(lost.index) - 1])
            #expect(log.missing == nil)
        }
        disk.failNext(.read)
        let lost = try #require(try log.scrub(maxBytes: 1).lost.first)
        #expect(try log.read(from: lost.index, through: 4, maxBytes: .max) == Array(entries[(Int(lost.index) - 1)...]))
    }

    @Test func `the scrubber's next round finds a block that could not be read once, but not a corrupt one`() throws {
        let disk = SimulatedDisk()
        let log = try open(disk).0
        try log.append([write(chain(4, bytes: 300))])
        disk.failNext(.read)
        #expect(try log.scrub(maxBytes: .max).lost.map(\.index) == [1])
        _ = try log.scrub(maxBytes: .max)
        #expect(log.missing == nil)

        let block = try #require(log.locationOfBlock(2))
        disk.flipBit(0, ofByte: block.start + 20, in: block.file)
        for _ in 0..<3 { _ = try log.scrub(maxBytes: .max) }
        #expect(log.missing?.indexes == [2])
    }

    @Test func `the scrubber finds what becomes corrupt at rest`() throws {
        let (disk, entries) = try Self.holed()
        let log = try open(disk).0
        try heal(log, from: entries)
        let offset = UInt64(8192 + 56 * 2 + entries[3].block.count + 20)
        disk.flipBit(0, ofByte: offset, in: "segment-00000001")
        disk.flipBit(0, ofByte: 4096 + 20, in: "patch-00000001")
        var lost: [MissingBlock] = []
        var blocks: Int = 0
        var steps: Int = 0
        var isDone = false
        while !isDone, steps < 100 {
            let report = try log.scrub(maxBytes: 200)
            lost += report.lost
            blocks += report.blocks
            steps += 1
            isDone = report.isRoundDone
        }
        #expect(blocks == 12 && steps > 3)
        #expect(lost == [3, 5].map { MissingBlock(index: UInt64($0), digest: entries[$0 - 1].digest) })
        #expect(log.missing?.indexes == [3, 5])
        try heal(log, from: entries)
        #expect(try log.scrub(maxBytes: .max).lost.isEmpty && log.scrub(maxBytes: .max).isRoundDone)
        #expect(try open(disk).1.damage == nil)
    }
}
