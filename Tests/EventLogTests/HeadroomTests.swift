import Consensus
import DiskSimulation
import EventLog
import Testing

/// A log on a disk that fills up.
@Suite struct HeadroomTests {
    private static let options = EventLogOptions(segmentBytes: 16 << 10, readySpares: 2)

    /// Does what a node's disk thread does between writes.
    private func checkFreeSpace(_ log: EventLog, _ disk: SimulatedDisk) throws {
        guard log.wantsSpare() else { return }
        var failure: DiskError.Reason?
        do throws(DiskError) {
            try SparePreparer.prepare(on: disk, segmentBytes: log.options.segmentBytes, atMost: log.options.readySpares)
        } catch {
            failure = error.reason
        }
        try log.spareEnded(failure)
    }

    /// A log with all its spares, on a disk that is full.
    private func full() throws -> (SimulatedDisk, EventLog) {
        let disk = SimulatedDisk()
        let (log, _) = try open(disk, options: Self.options)
        for _ in 0..<3 { try checkFreeSpace(log, disk) }
        #expect(log.headroom == .ample && !log.needsSpare)
        #expect(try disk.list().count { $0.hasPrefix("spare-") } == 2)
        disk.capacity = disk.usedSpace
        try checkFreeSpace(log, disk)
        return (disk, log)
    }

    /// Appends entries of one page each until there is no space. Returns the levels of headroom that were reached, in order.
    private func fill(_ log: EventLog, _ disk: SimulatedDisk, _ written: inout [Entry]) throws -> [DiskHeadroom] {
        var met = [log.headroom]
        for _ in 0..<40 {
            let next = entry(after: written.last?.summary ?? .beforeFirst, payload: [UInt8](repeating: 7, count: 100))
            guard try log.appendFitting([write([next])]) == 1 else { break }
            written.append(next)
            try checkFreeSpace(log, disk)
            if log.headroom != met.last { met.append(log.headroom) }
        }
        if log.headroom != met.last { met.append(log.headroom) }
        return met
    }

    /// Consecutive entries with payloads that can't be compressed.
    private func large(after start: EntrySummary, _ count: Int, bytes: Int) -> [Entry] {
        var random = SeededRandom(1)
        var last = start
        return (0..<count).map { _ in
            let next = entry(after: last, payload: random.bytes(bytes))
            last = next.summary
            return next
        }
    }

    @Test func `a full disk is said ahead and ends with writes that wait`() throws {
        let (disk, log) = try full()
        var written: [Entry] = []
        #expect(try fill(log, disk, &written) == [.low, .reserve, .exhausted])
        // The first segment and both spares have four pages each; the first page of the first segment holds its start.
        #expect(written.count == 11)
        let next = entry(after: written.last!.summary, payload: [1])
        for _ in 0..<2 { #expect(try log.appendFitting([write([next])]) == 0) }
        #expect(log.headroom == .exhausted)
        #expect(try open(disk, options: Self.options).1.entries == written.map(\.summary), "nothing is lost")
    }

    @Test func `where there is room again the log goes on without being opened again`() throws {
        let (disk, log) = try full()
        var written: [Entry] = []
        _ = try fill(log, disk, &written)
        disk.capacity = .max
        let next = entry(after: written.last!.summary, payload: [1])
        #expect(try log.appendFitting([write([next])]) == 1)
        for _ in 0..<3 { try checkFreeSpace(log, disk) }
        #expect(log.headroom == .ample && !log.needsSpare)
        #expect(try open(disk, options: Self.options).1.entries == (written + [next]).map(\.summary))
    }

    @Test func `what is released becomes the reserve again`() throws {
        let (disk, log) = try full()
        var written: [Entry] = []
        _ = try fill(log, disk, &written)
        try log.release(through: written[8].index)
        try checkFreeSpace(log, disk)
        #expect(log.headroom == .low && !log.needsSpare)
        #expect(try fill(log, disk, &written).last == DiskHeadroom.exhausted)
        #expect(try open(disk, options: Self.options).1.last == written.last!.summary)
    }

    @Test func `writes are done in order as far as there is room`() throws {
        let disk = SimulatedDisk()
        let (log, _) = try open(disk, options: Self.options)
        disk.capacity = disk.usedSpace
        let entries = chain(5)
        // The segment has four pages, of which one is used. Each write takes one.
        #expect(try log.appendFitting(entries.map { write([$0]) }) == 5, "what fits together takes one page")
        let more = large(after: entries[4].summary, 3, bytes: 3900)
        #expect(try log.appendFitting(more.map { write([$0]) }) == 2)
        #expect(try open(disk, options: Self.options).1.last == more[1].summary)
    }

    @Test func `a batch that needs two segments is refused whole where there is one`() throws {
        let disk = SimulatedDisk()
        let (log, _) = try open(disk, options: Self.options)
        try SparePreparer.prepare(on: disk, segmentBytes: 16 << 10)
        try log.adoptSpares()
        disk.capacity = disk.usedSpace
        let entries = large(after: .beforeFirst, 3, bytes: 9000)
        #expect(code { try log.append([write(entries)]) } == .noSpace)
        disk.capacity = .max
        try log.append([write(entries)])
        #expect(try open(disk, options: Self.options).1.entries == entries.map(\.summary))
    }

    @Test func `a vote fits in what is left`() throws {
        let (disk, log) = try full()
        var written: [Entry] = []
        for _ in 0..<40 where log.headroom != .exhausted {
            let next = entry(after: written.last?.summary ?? .beforeFirst, payload: [UInt8](repeating: 7, count: 100))
            // Votes need the last page of a segment.
            guard try log.appendFitting([write([next])]) == 1 else { break }
            written.append(next)
            try checkFreeSpace(log, disk)
            if log.headroom == .reserve, written.count == 10 { break }
        }
        let vote = HardState(term: 3, vote: NodeID(2))
        #expect(try log.appendFitting([write(state: vote)]) == 1)
        #expect(try open(disk, options: Self.options).1.hardState == vote)
    }

    @Test func `a node opens its log on a full disk`() throws {
        let (disk, log) = try full()
        var written: [Entry] = []
        _ = try fill(log, disk, &written)
        let (again, recovery) = try open(disk, options: Self.options)
        #expect(recovery.entries == written.map(\.summary))
        #expect(!again.wantsSpare() && again.needsSpare && again.headroom == .exhausted)
        disk.capacity = .max
        #expect(again.wantsSpare() && again.headroom == .ample)
    }
}
