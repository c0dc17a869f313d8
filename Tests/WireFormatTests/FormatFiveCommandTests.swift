import BoardRules
import FuzzTargets
import Testing

@testable import WireFormat

struct FormatFiveCommandTests {
    private func encoded(_ command: Command, key: IdempotencyKey? = nil) throws -> [UInt8] {
        let calls = [SessionCommand(session: 1, sequence: 1, acknowledgedBelow: 1, key: key, command: command)]
        let bytes = CommandCodec.encode(calls)
        #expect(try bytes.withUnsafeBytes { try CommandCodec.decode($0, count: 1) } == calls)
        return bytes
    }

    @Test func `the names of a claim come last, under flag 5`() throws {
        var want = ClaimNext(board: "b", who: "w")
        want.names = ["x", "yz"]
        #expect(try encoded(.claimNext(want)) == [5, 0, 1, 1, 0, 0x20, 1, 98, 1, 119, 1, 2, 1, 120, 2, 121, 122])
    }

    @Test func `a worker that knows races, and a least rank, are only flags`() throws {
        let claim = Command.claim(board: "b", job: JobID(high: 0, low: 0), who: "w", leaseMilliseconds: nil, stepSupport: .races)
        let id = [UInt8](repeating: 0, count: 16)
        #expect(try encoded(claim) == Array([[4, 0, 1, 1, 0, 0x0c, 1, 98], id, [1, 119]].joined()))
        for (rank, flags) in [(0, [0x50]), (1, [0xd0, 0x01]), (2, [0xd0, 0x02])] as [(UInt8, [UInt8])] {
            var want = ClaimNext(board: "b", who: "w")
            want.stepSupport = .races
            want.minRank = rank
            #expect(try encoded(.claimNext(want)) == Array([[5, 0, 1, 1, 0], flags, [1, 98, 1, 119, 1]].joined()))
        }
        var want = ClaimNext(board: "b", who: "w")
        want.prefersRanks = true
        #expect(try encoded(.claimNext(want)) == [5, 0, 1, 1, 0, 0x80, 0x04, 1, 98, 1, 119, 1])
    }

    @Test func `an exchange can continue a job`() throws {
        let claim = ClaimCredential(board: "b", job: JobID(high: 0, low: 0), who: "w", fence: 9)
        let parts: [[UInt8]] = [[13, 0, 1, 1, 0, 1, 19, 1, 1, 98], [UInt8](repeating: 0, count: 16), [1, 119, 9, 1, 49, 0]]
        #expect(try encoded(.exchange([.workflow(.continueWith(claim, details: [49], unread: []))])) == Array(parts.joined()))
    }

    @Test func `races, continuing and late steps have these bytes, which are fuzz seeds`() throws {
        let claim = ClaimCredential(board: "b", job: JobID(high: 0, low: 0), who: "w")
        let owner: [UInt8] = [1, 98] + [UInt8](repeating: 0, count: 16) + [1, 119]
        var race = StepRequest(claim, steps: [NewStep("a", .unstored)])
        race.isRace = true
        race.steps[0].digest = 7
        race.unhandled = ["c"]
        let samples: [(name: String, command: WorkflowCommand, start: [UInt8], end: [UInt8])] = [
            ("race", .record(race), [16, 0, 1, 1, 0, 0x70], [1, 1, 97, 2, 7, 1, 1, 99]),
            ("continue", .continueWith(claim, details: [49], unread: ["a"]), [19, 0, 1, 1, 0, 0], [1, 49, 1, 1, 97]),
            (
                "wind-up", .windUp(claim, steps: race.steps.map { NewStep($0.name, $0.action) }, hasEnded: true),
                [23, 0, 1, 1, 0, 2], [1, 1, 97, 2]
            ),
        ]
        for (name, command, start, end) in samples {
            #expect(try encoded(.workflow(command)) == start + owner + end)
            #expect(try Corpus.holds([1] + start + owner + end, as: name, of: "commands"))
        }
    }

    @Test func `an automatic key differs only in flag 1`() throws {
        let command = Command.cancel(board: "b", job: JobID(high: 1, low: 2))
        let key = try #require(IdempotencyKey("auto-1", for: command))
        var plain = try encoded(command, key: IdempotencyKey(name: key.name, content: key.content))
        #expect(plain[1] == 0b01 && IdempotencyKey("order-1", for: command)?.isAutomatic == false)
        plain[1] = 0b11
        #expect(try encoded(command, key: key) == plain)
    }
}
