import Consensus
import DiskSimulation
import Foundation
import Testing

@testable import EventLog

@Suite struct ArchiveFilesTests {
    /// Blocks of ten events with recognisable payloads.
    private func block(_ number: UInt64, time: UInt64 = 0) -> ArchiveBlock {
        var random = SeededRandom(number)
        return ArchiveBlock(first: 10 * number + 1, count: 10, time: time, payload: random.text(200) + random.bytes(300))
    }

    private func journal(_ disk: SimulatedDisk, _ options: ArchiveOptions = ArchiveOptions()) throws -> ArchiveFiles {
        let journal = ArchiveFiles(on: disk, cluster: tag, options: options)
        try journal.open()
        return journal
    }

    private func filled(_ disk: SimulatedDisk, _ blocks: UInt64, _ options: ArchiveOptions = ArchiveOptions()) throws {
        let journal = try journal(disk, options)
        for number in 0..<blocks { try journal.append(block(number)) }
        disk.kill()
    }

    /// The smallest journal has files of 4 KiB, which is less than ten of these blocks.
    private let small = ArchiveOptions(maxBytes: 64 << 10)

    private func files(_ disk: SimulatedDisk) throws -> [String] { try disk.list().filter { $0.hasPrefix("events-") } }

    /// Another disk with changed files.
    private func copy(of disk: SimulatedDisk, _ change: (String, [UInt8]) -> [UInt8]) throws -> SimulatedDisk {
        let copy = SimulatedDisk()
        for name in try disk.list() {
            let file = try copy.open(name, create: true)
            try copy.write(file, at: 0, change(name, disk.contents(name) ?? []))
            copy.close(file)
        }
        return copy
    }

    @Test func `every event is found in its block, also by the next process, which continues the last file`() throws {
        let disk = SimulatedDisk()
        try filled(disk, 50, small)
        let before = try files(disk).count
        #expect(before > 3)
        let again = try journal(disk, small)
        #expect(again.oldest == 1 && again.next == 501)
        try again.append(block(50))
        #expect(try files(disk).count == before)
        for position in stride(from: UInt64(1), to: 511, by: 7) {
            #expect(try again.block(at: position) == block((position - 1) / 10))
        }
        #expect(try again.block(at: 511) == nil && again.block(at: 0) == nil)
    }

    @Test func `the oldest files go when there are too many bytes, and when their events are too old`() throws {
        let disk = SimulatedDisk()
        let full = try journal(disk, small)
        for number in 0..<500 as Range<UInt64> { try full.append(block(number)) }
        #expect(full.bytes <= small.maxBytes && full.bytes > small.maxBytes / 2)
        let oldest = try #require(full.oldest)
        #expect(oldest > 1 && full.next == 5001)
        #expect(try full.block(at: oldest)?.first == oldest && full.block(at: oldest - 1) == nil)

        let young = try journal(SimulatedDisk(), ArchiveOptions(maxAge: 3200))
        for number in 0..<100 as Range<UInt64> { try young.append(block(number, time: 100 * number)) }
        // 32 hundredths of the last time are kept, and what is in a file with them.
        #expect((600...680).contains(try #require(young.oldest)))
    }

    @Test func `a file that ends early is continued in another one, wherever it ends`() throws {
        let disk = SimulatedDisk()
        try filled(disk, 5)
        let name = try #require(try files(disk).first)
        let whole = try #require(disk.contents(name))
        for length in stride(from: 0, to: whole.count, by: 13) {
            let cut = try copy(of: disk) { Array($1.prefix(length)) }
            let journal = try journal(cut)
            let kept = journal.next == 0 ? 0 : (journal.next - 1) / 10
            #expect(kept < 5)
            for number in kept..<6 { try journal.append(block(number)) }
            cut.kill()
            let again = try self.journal(cut)
            #expect(again.oldest == 1 && again.next == 61)
            for number in 0..<6 as Range<UInt64> { #expect(try again.block(at: 10 * number + 5) == block(number)) }
        }
    }

    /// Opens the journal on a disk with a changed file, and checks that the events of all other files can be read.
    private func opened(
        _ disk: SimulatedDisk, changing name: String, _ change: ([UInt8]) -> [UInt8]
    ) throws -> (journal: ArchiveFiles, notes: [String]) {
        let changed = try copy(of: disk) { $0 == name ? change($1) : $1 }
        let journal = ArchiveFiles(on: changed, cluster: tag, options: small)
        let notes = try journal.open()
        let firsts = try files(disk).sorted().compactMap { FileNames.archivePosition($0, .events) } + [501]
        for (first, end) in zip(firsts, firsts.dropFirst()) where FileNames.archive(first) != name {
            for position in first..<min(end, journal.next) {
                #expect(try journal.block(at: position) == block((position - 1) / 10), "event \(position), \(name)")
            }
        }
        return (journal, notes)
    }

    @Test func `a bad file is named at the start, and costs only its own events`() throws {
        let disk = SimulatedDisk()
        try filled(disk, 50, small)
        let names = try files(disk).sorted()
        let firsts = names.compactMap { FileNames.archivePosition($0, .events) }
        try #require(names.count > 3)
        let middle = names[1]
        let next = firsts[2]

        let garbled = try opened(disk, changing: middle) { [UInt8](repeating: 7, count: $0.count) }
        #expect(garbled.notes == ["\(middle): damaged, so it was removed"])
        #expect(garbled.journal.oldest == next && garbled.journal.next == 501)
        #expect(try garbled.journal.block(at: firsts[1]) == nil)

        let truncated = try opened(disk, changing: middle) { Array($0.prefix($0.count / 2)) }
        #expect(truncated.notes == ["\(middle): truncated, so its last events are lost"])
        #expect(truncated.journal.oldest == next)
        #expect(try truncated.journal.block(at: firsts[1]) == block((firsts[1] - 1) / 10))
        #expect(try truncated.journal.block(at: next - 1) == nil)

        let headless = try opened(disk, changing: middle) {
            [UInt8](repeating: 7, count: ArchiveSegmentHeader.byteCount) + $0.dropFirst(ArchiveSegmentHeader.byteCount)
        }
        #expect(headless.notes == ["\(middle): its header is damaged, but its events are still used"])
        #expect(try headless.journal.oldest == 1 && headless.journal.block(at: firsts[1]) != nil)

        // The last file may be empty after a power failure.
        let emptied = try opened(disk, changing: names[names.count - 1]) { _ in [] }
        #expect(emptied.notes.isEmpty && emptied.journal.oldest == 1 && emptied.journal.next == firsts.last)
    }

    /// A real folder: the names in it need not be files.
    @Test func `a folder or a pipe with the name of a journal file is left out, now and later`() throws {
        let path = FileManager.default.temporaryDirectory.appending(path: "journal-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: path) }
        // A pipe, and folders: the first file would end after eight blocks, and the next one begin where a folder is.
        let folders = ([15] + stride(from: 61, to: 131, by: 10)).map { FileNames.archive($0) }
        for name in folders.dropFirst() {
            try FileManager.default.createDirectory(at: path.appending(path: name), withIntermediateDirectories: true)
        }
        #expect(mkfifo(path.appending(path: folders[0]).path, 0o600) == 0)
        for start in [0, 70, 140] as [UInt64] {
            let journal = ArchiveFiles(on: try PosixDisk(path: path.path, access: .selfChecking), cluster: tag, options: small)
            let notes = try journal.open()
            #expect(notes.count == folders.count && notes[0].hasPrefix("events-00000015: skipped: "), "\(notes)")
            #expect(journal.oldest == (start > 0 ? 1 : nil) && journal.next == (start > 0 ? start + 1 : 0))
            for number in start / 10..<start / 10 + 7 { try journal.append(block(number)) }
            for number in 0..<start / 10 + 7 { #expect(try journal.block(at: 10 * number + 5) == block(number)) }
        }
    }

    @Test func `an index goes with its file`() throws {
        let disk = SimulatedDisk()
        let full = try journal(disk, small)
        for number in 0..<500 as Range<UInt64> { try full.append(block(number)) }
        let files = try files(disk)
        let indexes = try disk.list().filter { $0.hasPrefix("index-") }
        #expect(indexes.count == files.count - 1 && full.bytes == disk.usedSpace && full.bytes <= small.maxBytes)
        disk.kill()
        #expect(try journal(disk, small).bytes == disk.usedSpace)
    }

    @Test func `a flipped bit never changes an event`() throws {
        let disk = SimulatedDisk()
        try filled(disk, 30, small)
        var random = SeededRandom(7)
        var damaged = 0
        for _ in 0..<400 {
            let names = try files(disk)
            let name = names[random.below(names.count)]
            let offset = random.below(disk.contents(name)!.count)
            let bit = random.below(8)
            let broken = try copy(of: disk) { file, bytes in
                var bytes = bytes
                if file == name { bytes[offset] ^= 1 << UInt8(bit) }
                return bytes
            }
            let journal = try journal(broken, small)
            guard let oldest = journal.oldest else { continue }
            var position = oldest
            while position < journal.next {
                if let read = try journal.block(at: position) {
                    #expect(read == block((position - 1) / 10))
                } else {
                    #expect(journal.oldest.map { $0 > position } ?? true)
                    if journal.takeFailure() != nil { damaged += 1 }
                    // It is reported once.
                    #expect(try journal.block(at: position) == nil && journal.takeFailure() == nil)
                }
                position += 10
            }
        }
        #expect(damaged > 100)
    }

    @Test func `files of a newer version or another cluster stay until their space is needed`() throws {
        let disk = SimulatedDisk()
        try filled(disk, 50, small)
        // The first block's digest has to be wrong, too: otherwise the file's events can be used.
        let newer = try copy(of: disk) { _, bytes in
            var bytes = bytes
            bytes[4] = 2
            bytes[ArchiveSegmentHeader.byteCount + 40] ^= 1
            return bytes
        }
        for (disk, cluster, whose) in [(newer, tag, "a newer version of jobboard"), (disk, tag + 1, "another cluster")] {
            let before = try files(disk).sorted()
            let journal = ArchiveFiles(on: disk, cluster: cluster, options: small)
            let notes = try journal.open()
            #expect(notes == before.map { "\($0): written by \(whose); kept until its space is needed" })
            #expect(journal.oldest == nil && journal.next == 0 && journal.bytes == disk.usedSpace)
            try journal.append(block(60))
            #expect(journal.oldest == 601)
            #expect(try Set(before).isSubset(of: files(disk)))
            for number in 61..<300 as Range<UInt64> where try !Set(before).isDisjoint(with: files(disk)) {
                try journal.append(block(number))
            }
            #expect(try Set(before).isDisjoint(with: files(disk)))
            // Its own events go after those.
            #expect(try #require(journal.oldest) <= 681 && journal.bytes <= small.maxBytes && journal.bytes == disk.usedSpace)
        }
    }

    @Test func `events that do not follow the last one leave a gap, behind which watches can begin`() throws {
        let disk = SimulatedDisk()
        try filled(disk, 5)
        let journal = try journal(disk)
        try journal.append(block(9))
        for journal in [journal, try self.journal(disk)] {
            #expect(journal.oldest == 91 && journal.next == 101)
            #expect(try journal.block(at: 50) == block(4) && journal.block(at: 51) == nil && journal.block(at: 95) == block(9))
        }
    }

    @Test func `events that were cut off are replaced by those that came in their place`() throws {
        let disk = SimulatedDisk()
        try filled(disk, 5)
        let journal = try journal(disk)
        try journal.cut(at: 45)
        #expect(journal.next == 45)
        let other = ArchiveBlock(first: 45, count: 3, time: 0, payload: [1, 2, 3])
        try journal.append(other)
        disk.kill()
        let again = try self.journal(disk)
        #expect(try again.block(at: 44)?.count == 4)
        #expect(try again.block(at: 45) == other && again.next == 48)
    }

    @Test func `a full disk takes no events, and old ones make way for the log`() throws {
        let disk = SimulatedDisk()
        let reserve = DiskReserve(on: disk, DiskBudget(segmentBytes: 2 << 10))
        let journal = ArchiveFiles(on: disk, cluster: tag, options: ArchiveOptions(maxBytes: 64 << 10), reserve: reserve)
        try journal.open()
        for number in 0..<50 as Range<UInt64> { try journal.append(block(number)) }
        disk.capacity = disk.usedSpace
        try journal.append(block(50))
        #expect(try #require(journal.oldest) > 1)
        #expect(try disk.freeSpace() >= 9 << 10)
        disk.capacity = 8 << 10
        #expect(code { try journal.append(block(51)) } == .noSpace)
        journal.giveUp(after: EventLogError(.noSpace, "full"))
        #expect(try files(disk).isEmpty)
        disk.capacity = .max
        try journal.append(block(52))
        #expect(journal.oldest == 521)
    }

    @Test func `without a descriptor for a new file the last one goes on`() throws {
        let disk = SimulatedDisk()
        let journal = try journal(disk, small)
        try journal.append(block(0))
        for number in 1..<40 as Range<UInt64> {
            // Only the question for free space is answered.
            disk.asksUntilScarce = 1
            try journal.append(block(number))
        }
        #expect(disk.usedSpace > 2 * small.segmentBytes)
        disk.asksUntilScarce = nil
        #expect(try files(disk).count == 1 && journal.block(at: 395) == block(39))
    }

    /// The bytes are described in `Docs/Formats/Journal.md`.
    @Test func `the files are as the page of formats says`() throws {
        let disk = SimulatedDisk()
        let journal = ArchiveFiles(on: disk, cluster: 0x0102_0304_0506_0708, options: ArchiveOptions())
        try journal.append(ArchiveBlock(first: 300, count: 2, time: 1000, payload: [1, 2, 3]))
        let golden = """
            657674730100000008070605040302012c01000000000000e80300000000000000000000000000000000000000000000\
            d0d3a78446db16e4708248ce75d492ee\
            657674620300000003000000020000002c01000000000000e8030000000000007a0c637919f3d2f1c33ce4a6c6c15b20\
            010203
            """
        #expect(hex(disk.contents("events-00000300") ?? []) == golden)
    }
}
