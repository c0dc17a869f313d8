import Consensus
import DiskSimulation
import EventLog
import Testing

@Suite struct ErasureTests {
    private static let secret = Array("a customer's secret".utf8)

    private func hasSecret(_ disk: SimulatedDisk) throws -> Bool {
        try disk.list().contains { disk.contents($0)?.firstRange(of: Self.secret) != nil }
    }

    /// Its first entries have the secret. Their segments have become spares, or are about to.
    private func log(on disk: SimulatedDisk) throws -> EventLog {
        let (log, _) = try open(disk)
        var random = SeededRandom(1)
        for _ in 0..<12 { try log.append([write([entry(after: log.last, payload: random.bytes(3000) + Self.secret)])]) }
        try log.release(through: log.lastIndex)
        return log
    }

    @Test func `erased entries are in no segment or spare once they are released`() throws {
        let disk = SimulatedDisk()
        let log = try log(on: disk)
        #expect(try log.erase() == nil && log.erase() == nil && hasSecret(disk))
        try SparePreparer.prepare(on: disk, segmentBytes: log.options.segmentBytes)
        try log.adoptSpares()
        #expect(try log.erase() == nil)
        let later = chain(after: log.last, 2)
        try log.append([write(later)])
        #expect(try log.erase() == nil && hasSecret(disk))
        try log.release(through: 12)
        #expect(try log.erase() == 12 && !hasSecret(disk) && !log.isErasing)
        disk.kill()
        #expect(try open(disk).1.entries == later.map(\.summary))
    }

    @Test func `a power loss at any step of an erasure loses no entry`() throws {
        for calls in 0..<40 {
            let disk = SimulatedDisk()
            let log = try log(on: disk)
            let last = log.last
            disk.callsUntilPowerLoss = calls
            _ = try? log.erase()
            try? SparePreparer.prepare(on: disk, segmentBytes: log.options.segmentBytes)
            try? log.adoptSpares()
            _ = try? log.erase()
            try? log.release(through: 12)
            var random = SeededRandom(UInt64(calls))
            disk.crash(using: &random)
            disk.callsUntilPowerLoss = nil
            let recovery = try open(disk).1
            #expect(recovery.last == last && recovery.damage == nil, "after \(calls) calls")
        }
    }
}
