import DiskSimulation
import Testing

@testable import EventLog

/// Journals of blocks with ten positions, in files of a few blocks.
@Suite struct ArchiveHoleTests {
    private static func block(_ number: UInt64) -> ArchiveBlock {
        var random = SeededRandom(number)
        return ArchiveBlock(first: 10 * number + 1, count: 10, time: 0, payload: random.bytes(500))
    }

    /// Two of three positions have one of seven hashes.
    private static func entries(of block: ArchiveBlock) -> [ArchiveIndex.Entry] {
        (block.first..<block.end).filter { $0 % 3 != 0 }.map { (hash($0 % 7), $0) }
    }

    private static func hash(_ number: UInt64) -> UInt32 { UInt32(number) * (UInt32.max / 6) }

    private func journal(
        _ disk: SimulatedDisk, fileBytes: UInt64 = 4 << 10, writing numbers: some Sequence<UInt64> = []
    ) throws -> ArchiveFiles {
        var options = ArchiveOptions()
        options.maxSegmentBytes = fileBytes
        let journal = ArchiveFiles(on: disk, cluster: tag, options: options) { Self.entries(of: $0) }
        try journal.open()
        for block in numbers.map(Self.block) { try journal.append(block, entries: Self.entries(of: block)) }
        return journal
    }

    private func reopened(_ disk: SimulatedDisk) throws -> ArchiveFiles {
        disk.kill()
        return try journal(disk)
    }

    private func fill(_ hole: Range<UInt64>, of journal: ArchiveFiles, from peer: ArchiveFiles) throws {
        var position = hole.lowerBound
        while position < hole.upperBound {
            let bytes = try peer.copy(position..<hole.upperBound) { _, _ in nil }
            try #require(!bytes.isEmpty)
            position = try journal.fill(position..<hole.upperBound, with: bytes)
        }
    }

    @Test func `holes are known to the next process, until they are filled`() throws {
        let disk = SimulatedDisk()
        _ = try journal(disk, writing: Array(5..<20) + Array(40..<50))
        let own = try reopened(disk)
        let peer = try journal(SimulatedDisk(), writing: 0..<60)
        #expect(Array(own.readable.ranges) == [51..<201, 401..<501])
        for hole in [201..<401, 1..<51, 501..<551] as [Range<UInt64>] { try fill(hole, of: own, from: peer) }
        try own.append(Self.block(55))
        let again = try reopened(disk)
        #expect(Array(again.readable.ranges) == [1..<561])
        for number in 0..<56 as Range<UInt64> { #expect(try again.block(at: 10 * number + 5) == Self.block(number)) }
    }

    /// Together they could be more than the frame in which a backup gets them.
    @Test func `a block with a very large job is copied apart from those before it`() throws {
        let peer = try journal(SimulatedDisk(), writing: 0..<2)
        let large = ArchiveBlock(first: 21, count: 10, time: 0, payload: [UInt8](repeating: 7, count: 3 << 20))
        try peer.append(large)
        let own = try journal(SimulatedDisk(), writing: [3])
        #expect(try own.fill(1..<31, with: peer.copy(1..<31) { _, _ in nil }) == 21)
        try fill(21..<31, of: own, from: peer)
        let isSame = try own.block(at: 25) == large
        #expect(isSame)
    }

    /// A block of finished jobs covers all events since the one before, so few bytes can span many positions.
    @Test(arguments: [false, true]) func `entries are found beyond four billion positions`(isCopied: Bool) throws {
        let blocks = (0..<4 as Range<UInt64>).map { ArchiveBlock(first: 1 + $0 << 31, count: 1 << 31, time: 0, payload: [1]) }
        let indexer: ArchiveFiles.Indexer = { [(7, $0.end - 1)] }
        let peer = SimulatedDisk()
        let own = SimulatedDisk()
        var journal = ArchiveFiles(on: peer, cluster: tag, options: ArchiveOptions(), indexer: indexer)
        for block in blocks { try journal.append(block, entries: indexer(block) ?? []) }
        if isCopied {
            let source = journal
            journal = ArchiveFiles(on: own, cluster: tag, options: ArchiveOptions(), indexer: indexer)
            try fill(1..<source.next, of: journal, from: source)
        }
        for block in blocks {
            #expect(try journal.positions(of: [7], inFileFrom: block.first)?.positions.contains(block.end - 1) == true)
        }
    }

    @Test func `a peer's damaged or misplaced blocks are refused`() throws {
        let own = try journal(SimulatedDisk(), writing: [9])
        let peer = try journal(SimulatedDisk(), writing: 0..<10)
        var bytes = try peer.copy(1..<11) { _, _ in nil }
        #expect(code { _ = try own.fill(11..<21, with: bytes) } == .damaged)
        #expect(code { _ = try own.fill(1..<5, with: bytes) } == .damaged)
        bytes[100] ^= 1
        #expect(code { _ = try own.fill(1..<11, with: bytes) } == .damaged)
        #expect(Array(own.readable.ranges) == [91..<101])
    }

    /// The larger files have indexes of several pages.
    @Test(arguments: [4 << 10, 128 << 10] as [UInt64])
    func `a search meets each block with a hash, the newest first, and stops at a hole`(fileBytes: UInt64) throws {
        let disk = SimulatedDisk()
        var journal = try journal(disk, fileBytes: fileBytes, writing: Array(0..<300) + Array(310..<620))
        func search(_ hash: UInt32, skipsHoles: Bool) throws -> (blocks: [UInt64], before: UInt64) {
            var blocks: [UInt64] = []
            var before: UInt64 = journal.next
            while true {
                let next = try journal.search([hash], in: 1..<before, skipsHoles: skipsHoles) {
                    blocks.append($0.first / 10)
                    return false
                }
                if next == before { return (blocks, before) }
                before = next
            }
        }
        for isDamaged in [false, true] {
            for number in 0..<7 as Range<UInt64> {
                let expected = (Array(0..<300) + Array(310..<620)).reversed().filter { block in
                    Self.entries(of: Self.block(block)).contains { $0.hash == Self.hash(number) }
                }
                #expect(try search(Self.hash(number), skipsHoles: true) == (expected, 1), "damaged: \(isDamaged)")
                #expect(try search(Self.hash(number), skipsHoles: false) == (expected.filter { $0 >= 310 }, 3101))
            }
            #expect(try search(5, skipsHoles: true).blocks.isEmpty)
            disk.flipBit(3, ofByte: 2000, in: FileNames.archiveIndex(1))
            journal = try reopened(disk)
        }
    }

    @Test func `the scrubber finds damage, which a peer's copy replaces`() throws {
        let disk = SimulatedDisk()
        let own = try journal(disk, writing: 0..<20)
        let peer = try journal(SimulatedDisk(), writing: 0..<20)
        // In the payload of the third block.
        disk.flipBit(0, ofByte: 64 + 2 * 548 + 100, in: FileNames.archive(1))
        try own.scrub(blocks: 20)
        #expect(own.failures == 1 && Array(own.readable.ranges) == [1..<21, 31..<201])
        try fill(21..<31, of: own, from: peer)
        let again = try reopened(disk)
        for number in 0..<20 as Range<UInt64> { #expect(try again.block(at: 10 * number + 5) == Self.block(number)) }
    }

    @Test func `a read error that passes costs nothing`() throws {
        let disk = SimulatedDisk()
        let journal = try journal(disk, writing: 0..<20)
        disk.failNext(.read)
        #expect(try journal.block(at: 5) == nil && journal.hasDamage)
        journal.retryDamaged()
        #expect(try journal.block(at: 5) == Self.block(0) && !journal.hasDamage)
    }

    @Test func `a power loss during a rewrite, a split or a fill loses nothing that was durable`() throws {
        let peer = try journal(SimulatedDisk(), writing: 0..<30)
        for calls in 0... {
            let disk = SimulatedDisk()
            let own = try journal(disk, writing: Array(0..<10) + Array(20..<30))
            try disk.sync(archiveFiles: own.takeUnsynced())
            disk.flipBit(0, ofByte: 64 + 2 * 548 + 100, in: FileNames.archive(1))
            let blocks = try peer.copy(101..<201) { _, _ in nil }
            #expect(try own.block(at: 21) == nil)
            disk.callsUntilPowerLoss = calls
            _ = try? own.rewrite(fileWith: 1)
            _ = try? own.rewrite(fileWith: 201) { $0 }
            _ = try? own.fill(101..<201, with: blocks)
            let isComplete = disk.callsUntilPowerLoss != 0
            var random = SeededRandom(UInt64(calls))
            disk.crash(using: &random)
            let again = try journal(disk)
            for number in 0..<30 as Range<UInt64> where number != 2 {
                let block = try again.block(at: 10 * number + 1)
                let mayLack = !isComplete && (10..<20).contains(number)
                #expect(block == Self.block(number) || block == nil && mayLack, "block \(number) after \(calls) calls")
            }
            if isComplete { break }
        }
    }

    @Test func `a torn write after a sync damages nothing that was synced`() throws {
        for seed in 1...100 as ClosedRange<UInt64> {
            let disk = SimulatedDisk()
            var own = try journal(disk, fileBytes: 64 << 10)
            var random = SeededRandom(seed)
            for number in 0..<6 as Range<UInt64> {
                own.isReplicated = true
                try own.append(Self.block(number))
                try disk.sync(archiveFiles: own.takeUnsynced())
                try own.append(Self.block(number + 1))
                disk.crash(using: &random)
                own = try journal(disk, fileBytes: 64 << 10)
                for kept in 0...number { try #require(try own.block(at: 10 * kept + 1) == Self.block(kept), "seed \(seed)") }
            }
        }
    }

    @Test func `what a power loss has torn is cut off before a replay, and is no failure`() throws {
        let disk = SimulatedDisk()
        _ = try journal(disk, writing: 0..<30)
        disk.flipBit(0, ofByte: 64 + 2 * 548 + 100, in: FileNames.archive(1))
        let again = try reopened(disk)
        try again.cutDamage(from: 31)
        #expect(again.next == 301)
        try again.cutDamage(from: 11)
        #expect(again.next == 21 && again.failures == 0)
    }
}
