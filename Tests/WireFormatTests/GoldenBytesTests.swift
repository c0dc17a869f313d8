import Consensus
import BoardRules
import PeerProtocol
import Testing
import WireFormat

/// Compares the encoding of fixed messages with recorded bytes. A difference breaks old logs or old clients: the change needs a
/// new tag or a new format.
struct GoldenBytesTests {
    @Test(arguments: GoldenSamples.all) func `the bytes are the ones written down`(_ sample: GoldenSample) {
        #expect(sample.hex == sample.golden)
    }

    @Test func `there is a sample of each kind`() {
        var dice = Dice(seed: 0)
        #expect(GoldenSamples.commands.count + GoldenSamples.sessionCommands.count == dice.commands().count)
        // There are two samples of a status.
        #expect(GoldenSamples.responses.count == dice.responses().count + 1)
        #expect(GoldenSamples.requests.count == dice.requests().count - dice.commands().count + 1)
        #expect(GoldenSamples.peers.count == dice.messages().count)
        #expect(GoldenSamples.transfers.count == dice.transfers().count + 2)
    }

    @Test func `the messages about groups, schedules and dependencies are read back`() throws {
        for (sample, encoded) in zip(GoldenSamples.flowCommands, GoldenSamples.flow.commands) {
            #expect(try encoded.bytes.withUnsafeBytes { try CommandCodec.decode($0, count: 1) }[0].command == sample.value)
        }
        for (sample, encoded) in zip(GoldenSamples.flowQueries, GoldenSamples.flow.requests) {
            let request = try body(of: encoded.bytes).withUnsafeBytes { try ClientCodec.decodeRequest($0) }.request
            #expect(request == .read(sample.value, fresh: true))
        }
        for (sample, encoded) in zip(GoldenSamples.flowResponses, GoldenSamples.flow.responses) {
            #expect(try body(of: encoded.bytes).withUnsafeBytes { try ClientCodec.decodeResponse($0) }.response == sample.value)
        }
    }

    /// With ample headroom, the bytes are the same as before headroom was added to the format.
    @Test func `a status says in its flags how much room there is`() throws {
        var status = GoldenSamples.status
        var ample: [UInt8] = []
        ClientCodec.append(.status(status), number: 1, to: &ample)
        status.headroom = .low
        status.clusterHeadroom = .exhausted
        var short: [UInt8] = []
        ClientCodec.append(.status(status), number: 1, to: &short)
        let changed = zip(ample, short).enumerated().filter { $1.0 != $1.1 }
        #expect(ample.count == short.count && changed.map(\.offset) == [6])
        #expect(ample[6] == 0b11 && short[6] == 0b11_0111)
    }

    @Test func `an event of a whole board has no job`() {
        let event = JobEvent(
            position: 6, kind: .paused, time: JobTimestamp(milliseconds: 1000), board: "d", job: nil, name: "n", failure: "f",
            flow: .all)
        var writer = ByteWriter()
        writer.event(event)
        #expect(GoldenSample("event", writer.bytes, "").hex == "2c0b06d00f0164016e016603")
    }

    @Test(arguments: [JobEvent.Kind.extended, .suspended, .woken, .recordedLate])
    func `an event's step is stored as a failure, but is a last field in an answer`(kind: JobEvent.Kind) throws {
        let event = JobEvent(
            position: 6, kind: kind, time: JobTimestamp(milliseconds: 1000), board: "d", job: nil, name: nil, failure: "s",
            previous: 5)
        let start: [UInt8] = [kind.rawValue, 6, 0xd0, 0x0f, 1, 0x64]
        let step: [UInt8] = [1, 0x73]
        var writer = ByteWriter()
        writer.event(event)
        #expect(writer.bytes == Array([[0x5c], start, step, [5]].joined()))

        let answer = Response.events(EventBatch(after: .init(text: "a"), events: [event], through: .init(text: "b")))
        let bytes = body(of: answer, number: 5)
        let item = Array([[0xd8, 0x02], start, [5], step].joined())
        #expect(Array(bytes.suffix(item.count)) == item)
        #expect(try bytes.withUnsafeBytes { try ClientCodec.decodeResponse($0) } == (5, answer))
        #expect(throws: WireError.newer("unknown flags 256")) {
            try item.withUnsafeBytes {
                var stored = ByteReader($0)
                _ = try stored.event()
            }
        }
    }

    @Test func `small messages stay small`() {
        var dice = Dice(seed: 20)
        for _ in 0..<1000 {
            for frame in dice.frames() {
                if case .appendEntries = frame.message { continue }
                if case .snapshotOffer = frame.message { continue }
                let links: Int? = if case .health(let report) = frame.message { report.links.count } else { nil }
                #expect(PeerCodec.encodeBody(frame).count < links.map { 65 + 18 * $0 } ?? 60)
            }
        }
        let claim = Command.claim(board: "default", job: JobID(high: 1, low: 2), who: "", leaseMilliseconds: nil)
        let call = SessionCommand(session: 1 << 20, sequence: 1 << 13, acknowledgedBelow: 1 << 13 - 5, command: claim)
        #expect(CommandCodec.encode([call]).count <= 34)
    }
}
