import Consensus
import DiskSimulation
import EventLog
import TestSupport
import Testing

@Suite struct CrashTests {
    @Test(arguments: 0..<(runsProofs ? 6 : 2) as Range<UInt64>)
    func `power loss at every call loses nothing acknowledged`(seed: UInt64) throws {
        var call = 1
        while true {
            var logRun = LogRun(seed: seed)
            guard try logRun.run(12, powerLossAt: call) else { break }
            // Continue the run: new writes must not be confused with those that were cut off.
            _ = try logRun.run(3, powerLossAt: nil)
            call += 1
        }
        #expect(call > 60)
    }

    @Test(arguments: 100..<(runsProofs ? 140 : 104) as Range<UInt64>)
    func `a long life of crashes loses nothing acknowledged`(seed: UInt64) throws {
        var logRun = LogRun(seed: seed)
        for _ in 0..<40 {
            let call = 1 + logRun.random.below(60)
            _ = try logRun.run(8, powerLossAt: logRun.random.below(5) == 0 ? nil : call)
        }
        #expect(logRun.model.entries.count > 20)
    }

    @Test func `power loss at every call of the creation leaves a folder that opens`() throws {
        for seed: UInt64 in 0..<20 {
            var random = SeededRandom(seed)
            var call = 1
            var powerLost = true
            while powerLost {
                let disk = SimulatedDisk()
                disk.callsUntilPowerLoss = call
                _ = try? open(disk)
                powerLost = disk.callsUntilPowerLoss == 0
                disk.crash(using: &random)
                let (log, recovery) = try open(disk)
                #expect(recovery.entries.isEmpty && recovery.hardState.term == 0)
                let entries = chain(3)
                try log.append([write(entries)])
                disk.crash(using: &random)
                #expect(try open(disk).1.entries == entries.map(\.summary))
                call += 1
            }
            #expect(call > 15)
        }
    }

    @Test func `a sync that failed is not believed afterwards`() throws {
        let disk = SimulatedDisk()
        let (log, _) = try open(disk)
        let entries = chain(2)
        try log.append([write([entries[0]])])
        disk.failNext(.sync)
        #expect(code { try log.append([write([entries[1]])]) } == .disk)
        disk.kill()
        #expect(try open(disk).1.entries == [entries[0].summary], "the page cache showed what the disk had lost")
    }

    @Test func `the same luck gives the same disk`() throws {
        func run() throws -> [[UInt8]?] {
            var logRun = LogRun(seed: 77)
            for call in [30, 50, 20] { _ = try logRun.run(8, powerLossAt: call) }
            return try logRun.disk.list().map(logRun.disk.contents)
        }
        #expect(try run() == run())
    }
}

/// A sequence of random appends, truncations, releases and power losses, with a model of the expected state.
private struct LogRun {
    let disk = SimulatedDisk()
    var random: SeededRandom
    var model = LogModel()
    /// The committed entries, by index.
    var committed: [Entry] = []
    var term: Term = 1

    init(seed: UInt64) { random = SeededRandom(seed) }

    /// Opens the log, appends `count` times, crashes and checks the recovery. The power fails at the given call. Returns false if
    /// that call was not reached.
    mutating func run(_ count: Int, powerLossAt call: Int?) throws -> Bool {
        disk.callsUntilPowerLoss = call
        var possible = [model]
        do {
            let (log, recovery) = try open(disk)
            try #require(model.matches(recovery))
            for _ in 0..<count {
                let writes = makeWrites()
                var states = [model]
                for write in writes { states += states[states.count - 1].steps(write) }
                possible = states
                try log.append(writes)
                model = states[states.count - 1]
                possible = [model]
                if random.below(6) == 0, !committed.isEmpty {
                    model.released = max(model.released, UInt64(random.below(committed.count + 1)))
                    possible = [model]
                    try log.release(through: model.released)
                }
                if random.below(8) == 0 { try log.markDurable() }
            }
        } catch let error as EventLogError {
            guard call != nil, error.code == .disk || error.code == .noSpace else { throw error }
        }
        let lost = disk.callsUntilPowerLoss == 0
        disk.crash(using: &random)
        try recover(possible)
        return lost
    }

    /// The state after the crash must be one of the possible ones, and every entry must be readable.
    private mutating func recover(_ possible: [LogModel]) throws {
        let (log, recovery) = try open(disk)
        let found = possible.first { $0.matches(recovery) }
        model = try #require(
            found, "\(recovery.entries.count) entries are none of the \(possible.count) states that could be left")
        let base = Int(recovery.base.index)
        let entries = try log.read(from: recovery.base.index + 1, through: .max, maxBytes: .max)
        try #require(entries.map(\.block) == model.entries[base...].map(\.block))
        try #require(recovery.commit <= model.last.index)
        for index in 0..<Int(recovery.commit) { try #require(model.entries[index] == committed[index]) }
        // This cluster has a single node, so entries that were lost before they were acknowledged were never committed.
        let kept = zip(committed, model.entries).prefix { $0 == $1 }.count
        committed.removeLast(committed.count - kept)
    }

    private mutating func makeWrites() -> [LogWrite] {
        var next = model
        return (0..<1 + random.below(3)).map { _ in
            var write = LogWrite(number: 1, hardState: nil, truncateFrom: nil, entries: [], commit: UInt64(committed.count))
            if random.below(3) == 0 {
                term += 1
                write.hardState = HardState(term: term, vote: random.below(2) == 0 ? nil : NodeID(random.next() % 5))
            }
            let uncommitted = next.entries.count - committed.count
            if random.below(4) == 0, uncommitted > 0 {
                write.truncateFrom = UInt64(committed.count + 1 + random.below(uncommitted))
            }
            var last = write.truncateFrom.map { $0 == 1 ? .beforeFirst : next.entries[Int($0) - 2].summary } ?? next.last
            for _ in 0..<random.below(4) {
                let payload = random.below(4) == 0 ? random.bytes(random.below(6000)) : random.text(random.below(200))
                write.entries.append(entry(after: last, term: max(term, last.term), payload: payload))
                last = write.entries.last!.summary
            }
            next = next.steps(write).last ?? next
            let commit = committed.count + random.below(next.entries.count - committed.count + 1)
            committed += next.entries[committed.count..<commit]
            write.commit = UInt64(commit)
            return write
        }
    }
}
