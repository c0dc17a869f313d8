import NodeEngine
import Primitives
import TestSupport
import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct SnapshotTests {
    /// One state only applies blocks; the other one is also saved and restored repeatedly. Both must stay equal.
    @Test(arguments: FormatHistory.all, runsProofs ? [21, 22] : [21] as [UInt64])
    func `a state goes on from its bytes as if nothing had happened`(history: FormatHistory, seed: UInt64) throws {
        let steps = history.isThorough ? 1500 : 400
        var maker = BlockMaker(seed: seed)
        var cuts = SeededRandom(seed: seed)
        var fed = SnapshotService(format: history.first)
        var saved = fed
        var kinds: Set<JobEvent.Kind> = []
        for step in 0..<steps {
            fed.raise(to: history.format(at: step, of: steps))
            saved.raise(to: history.format(at: step, of: steps))
            let calls = try maker.block(for: fed.state.machine)
            let (outcomes, events) = fed.apply(calls, at: maker.time)
            let others = saved.apply(calls, at: maker.time)
            #expect(others.outcomes == outcomes && others.events == events, "step \(step): \(calls)")
            #expect(saved.state.machine.nextDeadline == fed.state.machine.nextDeadline, "step \(step): \(calls)")
            #expect(Fingerprint.of(saved.state.machine) == Fingerprint.of(fed.state.machine), "step \(step): \(calls)")
            maker.took(outcomes)
            kinds.formUnion(events.map(\.kind))
            guard step % 23 == 0 else { continue }
            let bytes = saved.bytes
            #expect(bytes == fed.bytes, "step \(step)")
            saved.state = try SnapshotService.read(bytes, cut: &cuts)
            InvariantChecker(saved.state.machine).checkOrStop()
            #expect(saved.bytes == bytes && saved.state.index == fed.state.index, "step \(step)")
            let oldest = fed.state.recentEvents.oldest
            #expect(saved.state.recentEvents.oldest == oldest)
            #expect(saved.state.recentEvents.events(from: oldest) == fed.state.recentEvents.events(from: oldest))
            #expect(try RandomCommandTests.contents(saved.state.machine) == RandomCommandTests.contents(fed.state.machine))
        }
        let expected: Set<JobEvent.Kind> = [
            .posted, .claimed, .extended, .abandoned, .failed, .leaseExpired, .consumed, .trashed, .restored, .purged, .changed,
        ]
        #expect(kinds.isSuperset(of: expected))
        #expect(fed.state.recentEvents.oldest > 1)
        #expect((fed.state.machine.outputBytes > 0) == (history.last >= .seven))
    }

    /// Checks the bytes with a page of about this size in memory. Returns the last entry in the state.
    private static func check(_ bytes: [UInt8], limits: BoardLimits, pageBytes: Int) throws -> UInt64 {
        var decoder = SnapshotDecoder(limits: limits, rememberedEvents: 300, pageBytes: pageBytes)
        try decoder.take(bytes)
        return try decoder.finishCheck()
    }

    @Test(arguments: DataFormat.all, runsProofs ? [24, 25] : [24] as [UInt64])
    func `a page at a time, a state is found to be readable`(format: DataFormat, seed: UInt64) throws {
        var maker = BlockMaker(seed: seed)
        var fixture = SnapshotService(format: format)
        for step in 0..<(runsProofs ? 1000 : 250) {
            maker.took(fixture.apply(try maker.block(for: fixture.state.machine), at: maker.time).outcomes)
            guard step % 41 == 0 else { continue }
            let index = try Self.check(fixture.bytes, limits: RandomCommandTests.limits, pageBytes: 1)
            #expect(index == fixture.state.index)
        }
    }

    /// Each page has at least the size of the boards, 5 KiB here.
    @Test func `many pages give the same fingerprint as the whole state, and none of them may be changed`() throws {
        let limits = BoardLimits()
        var fixture = SnapshotService(limits: limits)
        func call(_ sequence: UInt64, _ command: Command) -> SessionCommand {
            SessionCommand(
                session: sequence == 0 ? 0 : 1, sequence: sequence, acknowledgedBelow: min(sequence, 1), command: command)
        }
        _ = fixture.apply([call(0, .openSession(sessionKey(1), ttlMilliseconds: 60_000))], at: 1000)
        let jobs = (1...300 as ClosedRange<UInt64>).map { number in newJob(number) { $0.key = "k\(number)" } }
        _ = fixture.apply([call(1, .post(board: "b", jobs: jobs))], at: 2000)
        _ = fixture.apply([call(2, .claimNext(ClaimNext(board: "b", who: "w", count: 200)))], at: 2001)
        for number in 1...100 as ClosedRange<UInt64> {
            let credential = ClaimCredential(board: "b", job: jobID(number), who: "w")
            _ = fixture.apply([call(2 + number, .consume(credential, result: nil, followUps: []))], at: 2002)
        }
        let bytes = fixture.bytes
        for pageBytes in [1, 20_000, 1 << 30] {
            #expect(try Self.check(bytes, limits: limits, pageBytes: pageBytes) == fixture.state.index)
        }
        // The name of a job in the middle.
        let name = Array("k250".utf8)
        let place = try #require(bytes.indices.first { bytes[$0...].starts(with: name) })
        var broken = bytes
        broken[place] = UInt8(ascii: "x")
        #expect(throws: SnapshotError("the restored state differs from the saved state")) {
            try Self.check(broken, limits: limits, pageBytes: 1)
        }
    }

    @Test func `a copy is saved as it was, whatever becomes of the original`() throws {
        var maker = BlockMaker(seed: 31)
        var fixture = SnapshotService()
        for _ in 0..<200 { maker.took(fixture.apply(try maker.block(for: fixture.state.machine), at: maker.time).outcomes) }
        let bytes = fixture.bytes
        let copy = fixture.state
        for _ in 0..<200 { maker.took(fixture.apply(try maker.block(for: fixture.state.machine), at: maker.time).outcomes) }
        #expect(SnapshotService.bytes(copy) == bytes && fixture.bytes != bytes)
    }

    @Test func `long states come in pieces of one length, and may be cut anywhere`() throws {
        var fixture = SnapshotService(limits: .withoutFiles)
        let open = SessionCommand(
            session: 0, sequence: 0, acknowledgedBelow: 0, command: .openSession(sessionKey(1), ttlMilliseconds: 60_000))
        _ = fixture.apply([open], at: 1)
        for number in 1...40 as ClosedRange<UInt64> {
            var job = newJob(number)
            job.details = [UInt8](repeating: UInt8(ascii: "7"), count: 20_000)
            let post = Command.post(board: "b", jobs: [job])
            _ = fixture.apply([SessionCommand(session: 1, sequence: number, acknowledgedBelow: 1, command: post)], at: 2)
        }
        var lengths: [Int] = []
        SnapshotEncoder.encode(fixture.state) { lengths.append($0.count) }
        #expect(lengths.dropLast().allSatisfy { $0 == SnapshotEncoder.pieceBytes } && lengths.count == 4)
        // Kept outcomes don't contain details.
        #expect(lengths.reduce(0, +) < 40 * 20_500)
        var cuts = SeededRandom(seed: 1)
        for longest in [3, 1000, 1 << 20] {
            let read = try SnapshotService.read(fixture.bytes, limits: BoardLimits(), cut: &cuts, longest: longest)
            #expect(SnapshotService.bytes(read) == fixture.bytes)
        }
    }

    @Test func `a node that remembers fewer events keeps the last ones, and one that remembers more keeps all`() throws {
        var maker = BlockMaker(seed: 41)
        var cuts = SeededRandom(seed: 41)
        var fixture = SnapshotService(rememberedEvents: 100)
        while fixture.state.machine.lastPosition < 300 {
            maker.took(fixture.apply(try maker.block(for: fixture.state.machine), at: maker.time).outcomes)
        }
        let next = fixture.state.recentEvents.nextPosition
        for (remembered, kept) in [(1, 1), (99, 99), (100, 100), (1000, 100)] as [(Int, UInt64)] {
            let read = try SnapshotService.read(fixture.bytes, rememberedEvents: remembered, cut: &cuts)
            #expect(read.recentEvents.oldest == next - kept && read.recentEvents.nextPosition == next)
            #expect(read.recentEvents.events(from: next - kept) == fixture.state.recentEvents.events(from: next - kept))
        }
    }

    /// The exact bytes of format 1. If this test fails, snapshots of earlier versions can't be read any more: use a new format
    /// version.
    @Test func `the bytes are the ones written down`() throws {
        var fixture = SnapshotService(format: .one, limits: BoardLimits())
        func call(_ sequence: UInt64, _ command: Command) -> SessionCommand {
            SessionCommand(
                session: sequence == 0 ? 0 : 1, sequence: sequence, acknowledgedBelow: min(sequence, 2), command: command)
        }
        let second = newJob(2, "b") {
            $0.details = Array("[2]".utf8)
            $0.key = "k"
            $0.expiresAfterMilliseconds = 9000
        }
        _ = fixture.apply([call(0, .openSession(sessionKey(1), ttlMilliseconds: 60_000))], at: 1000)
        _ = fixture.apply([call(1, .post(board: "jobs", jobs: [newJob(1, "a"), second, newJob(3, "c")]))], at: 2000)
        _ = fixture.apply([call(2, .claim(board: "jobs", job: jobID(1), who: "w", leaseMilliseconds: 5000))], at: 2001)
        let credential = ClaimCredential(board: "jobs", job: jobID(1), who: "w")
        _ = fixture.apply([call(3, .consume(credential, result: Array("true".utf8), followUps: []))], at: 2002)
        _ = fixture.apply([call(4, .claim(board: "jobs", job: jobID(2), who: "w", leaseMilliseconds: 5000))], at: 2003)
        #expect(fixture.bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined() == Self.golden)
        #expect(try SnapshotService.read(fixture.bytes).machine.job(jobID(2))?.owner == "w")
    }

    private static let golden =
        "6a736e70010000000d0000000005a61f06020100ad3900810402000000010109000000046a6f62730108a61f020000000600"
        + "020000000202350000000002078c7b199820cfc706570102000000000000000000000000000000020162035b325da01fa61f"
        + "020100017702b66d016bf0ab012800000000010e5edd6368b156780300000200000000000000000000000000000003016300"
        + "a01fa01f030000020000000301310000000000b78d9b1052e0a1750583080202000000000000000000000000000000010161"
        + "00a01fa41f0101000177010474727565020000000401190000000100000000000000010000000000000001e0d403a61f0201"
        + "031800000002040000000000000000000000000000000001010100b26d160000000305010000000000000000000000000000"
        + "00010102011800000004040000000000000000000000000000000002020200b66d0200000005061c000000000101a01f046a"
        + "6f62730000000000000000000000000000000101611c000000000102a01f046a6f6273000000000000000000000000000000"
        + "0201621c000000000103a01f046a6f627300000000000000000000000000000003016320000000430204a21f046a6f627300"
        + "00000000000000000000000000000101610177010120000000430705a41f046a6f6273000000000000000000000000000000"
        + "0101610177010420000000430206a61f046a6f6273000000000000000000000000000000020162017702020c000000ff159f"
        + "04cac57e307c2af711"
}
