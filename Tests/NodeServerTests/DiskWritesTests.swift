import Consensus
import Testing

@testable import NodeServer

@Suite struct DiskWritesTests {
    private var writes = DiskWrites(lastIndex: 4)

    private func write(_ number: UInt64, truncateFrom: LogIndex? = nil) -> LogWrite {
        LogWrite(number: number, hardState: nil, truncateFrom: truncateFrom, entries: [], commit: 0)
    }

    @Test mutating func `writes that did not fit stay in their order`() {
        writes.add([write(1), write(2), write(3)])
        #expect(writes.finish(2, since: 0, now: 5000) == 2)
        writes.add([write(4)])
        #expect(writes.waiting.map(\.number) == [3, 4])
        #expect(writes.finish(0, since: 6000, now: 7000) == nil)
        #expect(writes.lastAt == 5000 && writes.times.p99 == 5)
    }

    @Test mutating func `a disk is slow for a second after one long write, and while its average is high`() {
        var now: UInt64 = 0
        func isQuick(afterWrites count: Int, of microseconds: UInt64) -> Bool {
            for _ in 0..<count {
                writes.add([write(1)])
                now += microseconds * 1000
                _ = writes.finish(1, since: now - microseconds * 1000, now: now)
            }
            return writes.areQuick(at: now)
        }
        #expect(!isQuick(afterWrites: 0, of: 0))
        #expect(isQuick(afterWrites: 1, of: 100))
        #expect(!isQuick(afterWrites: 1, of: 21_000))
        #expect(!isQuick(afterWrites: 9900, of: 100))
        #expect(isQuick(afterWrites: 200, of: 100))
        #expect(!isQuick(afterWrites: 100, of: 1200))
    }

    @Test mutating func `the log ends where a durable truncation says`() {
        writes.add([write(1, truncateFrom: 3), write(2)])
        #expect(writes.finish(1, since: 0, now: 1) == 1)
        #expect(writes.lastIndex == 2)
    }
}
