import Consensus
import DiskSimulation
import Testing

@testable import EventLog

@Suite struct SegmentWriterTests {
    private let disk = SimulatedDisk()

    private func writerWithTwoFrames() throws -> SegmentWriter {
        let file = try SparePreparer.fill(FileNames.segment(1), on: disk, bytes: 4 * pageBytes)
        var writer = SegmentWriter(
            [SegmentFile(number: 1, file: file, size: 4 * pageBytes)], firstNumber: 1, tail: 0, sequence: 5)
        for _ in 1...2 {
            writer.add(.hardState, payloadBytes: HardState.encodedBytes, incarnation: 1, commit: 0) {
                $0.copyBytes(from: [UInt8](repeating: 7, count: $0.count))
            }
        }
        return writer
    }

    @Test func `a batch takes one sync and whole pages, and an empty one takes none`() throws {
        var writer = try writerWithTwoFrames()
        var counters = LogCounters()
        #expect(writer.sequence == 7 && writer.durable == 5)
        for _ in 1...2 { try writer.flush(to: disk, &counters) }
        #expect(writer.durable == 7 && writer.tail == pageBytes)
        #expect(counters.syncs == 1)
    }

    @Test func `frames are not durable after a sync that failed`() throws {
        var writer = try writerWithTwoFrames()
        var counters = LogCounters()
        disk.failNext(.sync)
        let hasFailed = (try? writer.flush(to: disk, &counters)) == nil
        #expect(hasFailed)
        #expect(writer.durable == 5 && writer.tail == 0)
    }
}
