import Consensus
import DiskSimulation
import EventLog
import Testing

/// The reserve is really held, and only those uses get it that the budget names.
@Suite struct DiskReserveTests {
    private static let segment: UInt64 = 64 << 10

    private let disk = SimulatedDisk()
    private let log: EventLog

    init() throws {
        log = try open(disk, options: EventLogOptions(segmentBytes: Self.segment, readySpares: 2)).0
        var budget = DiskBudget(segmentBytes: Self.segment)
        budget.snapshotBytes = Self.segment
        log.reserve = DiskReserve(on: disk, budget)
        while log.wantsSpare() {
            try SparePreparer.prepare(on: disk, segmentBytes: Self.segment, atMost: 2)
            try log.spareEnded(nil)
        }
    }

    /// Returns how much the use could write to a new file.
    private func fill(_ use: DiskBudget.Use) throws -> UInt64 {
        let share = DiskShare(of: disk, log.reserve, for: use)
        let file = try share.open("\(use)", create: true)
        let piece = [UInt8](repeating: 1, count: 1024)
        while (try? piece.withUnsafeBytes { try share.write(file, at: try share.size(file), $0) }) != nil {}
        return try share.size(file)
    }

    @Test(arguments: [false, true]) func `a snapshot fits after others have taken the last byte`(isQuota: Bool) throws {
        disk.hidesCapacity = isQuota
        disk.capacity = disk.usedSpace + 10 * Self.segment
        #expect(try fill(.ordinary) >= 10 * Self.segment)
        #expect(!log.wantsSpare() && !log.headroom.isShort && log.headroom != .ample)
        disk.capacity = disk.usedSpace
        #expect(try fill(.neededDetails) > Self.segment)
        #expect(!log.wantsSpare() && log.headroom == .reserve)
        #expect(try fill(.neededArchive) > 0 && fill(.freeing) >= Self.segment - 1024)
    }

    @Test(arguments: [false, true]) func `freed space goes to the reserve first, and then to the others`(isQuota: Bool) throws {
        disk.hidesCapacity = isQuota
        disk.capacity = disk.usedSpace
        _ = try fill(.freeing)
        disk.capacity += Self.segment
        #expect(!log.wantsSpare() && log.headroom == .reserve)
        #expect(try fill(.ordinary) == 0)
        disk.capacity += 20 * Self.segment
        #expect(!log.wantsSpare() && log.headroom == .ample && disk.reservedSpace() >= log.reserve.budget.reserveBytes)
    }

    @Test func `a reset passes the entries that wait for a segment`() throws {
        disk.capacity = disk.usedSpace
        _ = log.wantsSpare()
        var waiting = [LogWrite]()
        var random = SeededRandom(1)
        for _ in 0..<8 {
            waiting.append(write([entry(after: waiting.last?.entries[0].summary ?? .beforeFirst, payload: random.bytes(40_000))]))
        }
        waiting.removeFirst(try log.appendFitting(waiting))
        #expect(!waiting.isEmpty && log.headroom == .exhausted)
        let last = try #require(waiting.last?.entries.last).summary
        waiting.append(LogWrite(number: 9, hardState: nil, truncateFrom: nil, reset: last, entries: [], commit: last.index))
        #expect(try log.appendFitting(waiting) == waiting.count)
        try log.release(through: last.index)
        #expect(log.base == last && log.headroom > .exhausted)
    }
}
