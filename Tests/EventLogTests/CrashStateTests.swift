import Consensus
import DiskSimulation
import EventLog
import TestSupport
import Testing

/// Checks every state that a power loss can leave at any disk call, within bounds, like ALICE (Pillai et al., "All File Systems
/// Are Not Created Equal").
@Suite(.proof) struct CrashStateTests {
    /// After the start of a segment, two batches fit.
    private static let options = EventLogOptions(segmentBytes: 12 << 10, maxSpares: 1)
    private static let statesPerCall = 300

    /// A short run that includes every kind of write: votes, a truncation, new segments, `markDurable`, corruption and its
    /// repair, and a release.
    private struct LogRun {
        let disk = SimulatedDisk()
        var model = LogModel()
        /// The states that are allowed after a crash: the current one, and during an append also those after each of its frames.
        var possible = [LogModel()]
        /// All entries that were ever written. Peers may have them.
        var all: [Entry] = []
        private var log: EventLog?

        mutating func run(powerLossAt call: Int?) throws -> Bool {
            disk.callsUntilPowerLoss = call
            do {
                try live()
            } catch let error as EventLogError {
                guard call != nil, error.code == .disk else { throw error }
            }
            return disk.callsUntilPowerLoss == 0
        }

        private mutating func live() throws {
            log = try EventLog.open(on: disk, identity: me, options: options).0
            let first = chain(3)
            try append(write(first, state: HardState(term: 1, vote: NodeID(1)), commit: 1))
            let second = chain(after: first[1].summary, 2, term: 2, bytes: 700)
            try append(write(second, state: HardState(term: 2, vote: nil), from: 3, commit: 2))
            try append(write(state: HardState(term: 3, vote: NodeID(2))))
            try append(write(chain(after: second[1].summary, 1, term: 3)))
            try log?.markDurable()
            // Entries 1 and 2 become corrupt after they were recorded as durable.
            disk.flipBit(0, ofByte: 4096 + 80 + 56 + 30, in: "segment-00000001")
            log = try EventLog.open(on: disk, identity: me, options: options).0
            if let log { try heal(log, from: all) }
            try append(write(chain(after: model.last, 1, term: 3), commit: 4))
            model.released = 3
            possible = [model]
            try log?.release(through: 3)
            try append(write(chain(after: model.last, 2, term: 3), state: HardState(term: 4, vote: NodeID(3))))
        }

        private mutating func append(_ write: LogWrite) throws {
            all += write.entries
            possible = [model] + model.steps(write)
            try log?.append([write])
            model = possible[possible.count - 1]
            possible = [model]
        }
    }

    @Test func `every state that a power loss can leave keeps what was acknowledged`() throws {
        var call = 1
        var states = 0
        var whole = 0
        var random = SeededRandom(5)
        while call < 1000 {
            var logRun = LogRun()
            guard try logRun.run(powerLossAt: call) else { break }
            let visited = try logRun.disk.visitCrashStates(atMost: Self.statesPerCall, &random) { disk, state in
                try check(logRun, disk, "call \(call), state \(state)")
            }
            states += visited.states
            if visited.isExhaustive { whole += 1 }
            call += 1
        }
        print("crash states: \(states) visited after \(call - 1) calls, exhaustively after \(whole) of them")
        #expect(call > 80 && states > 2000 && whole * 2 > call)
    }

    private func check(_ logRun: LogRun, _ disk: SimulatedDisk, _ what: String) throws {
        let (log, recovery) = try EventLog.open(on: disk, identity: me, options: Self.options)
        try #require(!recovery.isEndLost && !recovery.isHardStateLost, "\(what)")
        try heal(log, from: logRun.all)
        let (again, healed) = try EventLog.open(on: disk, identity: me, options: Self.options)
        try #require(healed.damage == nil, "\(what)")
        try #require(logRun.possible.contains { $0.matches(healed) }, "\(what): \(healed.entries.count) entries")
        let last = healed.entries.last ?? healed.base
        let more = entry(after: last, term: max(5, last.term), payload: [1])
        try again.append([write([more], state: HardState(term: 9, vote: NodeID(1)))])
        let final = try EventLog.open(on: disk, identity: me, options: Self.options).1
        try #require(final.entries == healed.entries + [more.summary] && final.hardState.term == 9, "\(what)")
    }
}
