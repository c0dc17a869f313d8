import Consensus
import BoardRules
import PeerProtocol
import TestSupport
import Testing
import WireFormat

/// Decoders get bytes from unknown senders and from corrupt disks. Any bytes must result in a value or an error, never in a
/// crash.
struct HostileBytesTests {
    @Test(arguments: Format.all + [Format.resultCommands] + Format.workflows)
    func `every truncation is refused`(_ format: Format) throws {
        var dice = Dice(seed: 10)
        for _ in 0..<(runsProofs ? 5 : 1) {
            for sample in format.samples(&dice) {
                for length in 0..<sample.count where !Self.isWholeInFormatOne(sample.prefix(length), format) {
                    #expect(throws: WireError.self) { try format.recode(Array(sample.prefix(length))) }
                }
            }
        }
    }

    /// 0.1.0 ends the answer to a heartbeat after the fences, and a status before its part about TLS.
    private static func isWholeInFormatOne(_ body: ArraySlice<UInt8>, _ format: Format) -> Bool {
        guard format.testDescription == "responses" else { return false }
        switch response(body) {
        case .alive(_, _, _, [])?, .status?: return response(body) == response(body + [0])
        default: return false
        }
    }

    private static func response(_ body: ArraySlice<UInt8>) -> Response? {
        try? body.withUnsafeBytes { try ClientCodec.decodeResponse($0).1 }
    }

    @Test func `the answer to a heartbeat from an old node is read`() {
        #expect(Self.response([20, 1, 7, 100, 1, 5]) == .alive(session: 7, milliseconds: 100, fences: [5], jobs: []))
    }

    @Test(arguments: Format.all.filter { !$0.mayGrow }) func `every byte too many is refused`(_ format: Format) throws {
        var dice = Dice(seed: 11)
        for sample in format.samples(&dice) {
            for extra: UInt8 in [0, 1, 0xff] {
                #expect(throws: WireError.self) { try format.recode(sample + [extra]) }
            }
        }
    }

    /// If a flipped bit results in another valid message, these bytes must be the only encoding of that message.
    @Test(arguments: Format.all + [Format.resultCommands] + Format.workflows)
    func `flipped bits never crash and nothing has two encodings`(_ format: Format) throws {
        var dice = Dice(seed: 12)
        var refused = 0
        for _ in 0..<(runsProofs ? 5 : 1) {
            for sample in format.samples(&dice) {
                for _ in 0..<200 {
                    var broken = sample
                    for _ in 0...dice.below(3) { broken[dice.below(broken.count)] ^= 1 << UInt8(dice.below(8)) }
                    do {
                        let again = try format.recode(broken)
                        if again != broken { Issue.record("\(broken) is also \(again)") }
                    } catch is WireError {
                        refused += 1
                    }
                }
            }
        }
        #expect(refused > 0)
    }

    @Test(arguments: Format.all) func `garbage never crashes`(_ format: Format) throws {
        var dice = Dice(seed: 13)
        var refused = 0
        for round in 0..<(runsProofs ? 100_000 : 20_000) {
            var garbage = round & 1 == 0 ? format.prefix : []
            for _ in 0..<dice.below(48) {
                // Small bytes are valid tags, flags and lengths more often, so decoding gets further.
                let byte = UInt8(truncatingIfNeeded: dice.next())
                garbage.append(dice.coin() ? byte & 0x0f : byte)
            }
            do {
                let again = try format.recode(garbage)
                if again != garbage { Issue.record("\(garbage) is also \(again)") }
            } catch is WireError {
                refused += 1
            }
        }
        #expect(refused > (runsProofs ? 50_000 : 10_000))
    }

    @Test func `a hook within a hook is not decoded`() {
        var job = NewJob(name: "n")
        var hook = NewJob(name: "undo")
        hook.onTrash = job
        job.onTrash = hook
        let request = write(.post(board: "b", jobs: [job]))
        #expect(refusal(ofRequest: body(of: request)) == "a hook within a hook" && request.refusal?.code == .invalidArgument)
    }

    @Test func `a count that the bytes cannot hold is refused before anything is reserved`() {
        var claimed = ByteWriter()
        claimed.u8(4)
        claimed.varint(1)
        claimed.varint(1 << 60)
        #expect(throws: WireError("1152921504606846976 items announced; the maximum is 10000")) {
            try claimed.bytes.withUnsafeBytes { _ = try ClientCodec.decodeResponse($0) }
        }
        #expect(throws: WireError("1000000000 commands cannot be in 4 bytes")) {
            try ([2, 0, 0, 0] as [UInt8]).withUnsafeBytes { _ = try CommandCodec.decode($0, count: 1_000_000_000) }
        }
        #expect(throws: WireError.self) {
            try [UInt8]().withUnsafeBytes { _ = try CommandCodec.decode($0, count: -1) }
        }
    }

    private func refusal(ofRequest body: [UInt8]) -> String? {
        do {
            _ = try body.withUnsafeBytes { try ClientCodec.decodeRequest($0) }
            return nil
        } catch {
            return (error as? WireError)?.message ?? "\(error)"
        }
    }

    private func body(of request: Request) -> [UInt8] {
        var frame: [UInt8] = []
        ClientCodec.append(request, number: 1, to: &frame)
        return Array(frame[Framing.prefixLength...])
    }

    private func write(_ command: Command) -> Request {
        .write(SessionCommand(session: 1, sequence: 1, acknowledgedBelow: 1, command: command), Sending(term: 1))
    }

    /// Requests with a list or a text far above the limits are refused, here with five million bytes.
    @Test func `a name that would be slow to compare is not decoded`() {
        let marks = String(repeating: "\u{301}\u{316}", count: 128)
        let requests: [Request] = [
            .read(.jobs(JobsQuery(board: "b", name: marks)), fresh: true), .read(.count(board: marks, state: nil), fresh: true),
            write(.startBulk(BulkRequest(board: "b", filter: JobFilter([.name(marks)]), action: .trash))),
        ]
        for request in requests {
            #expect(refusal(ofRequest: body(of: request))?.hasPrefix("a text of 512 bytes; the maximum is") == true)
            #expect(request.refusal?.code == .invalidArgument)
        }
    }

    @Test func `what a request may announce is bounded before it is read`() {
        let job = JobID(high: 1, low: 2)
        let long = String(repeating: "n", count: 5_000_000)
        let texts: [Request] = [
            write(.claim(board: "default", job: job, who: long, leaseMilliseconds: nil)),
            write(.claimNext(ClaimNext(board: long, who: "w"))), write(.claimNext(ClaimNext(board: "b", who: "w", name: long))),
            write(.post(board: "b", jobs: [NewJob(id: job, name: long)])),
            write(.extend(ClaimCredential(board: "default", job: job, who: long), leaseMilliseconds: nil)),
            write(.abandon(ClaimCredential(board: "default", job: job, who: "w"), delayMilliseconds: nil, failure: long)),
            write(.openOwningSession(SessionKey(high: 1, low: 1), who: long, ttlMilliseconds: 1)),
            write(.register(NewEntity(kind: long, name: "n"), SessionKey(high: 1, low: 1))),
            write(.register(NewEntity(kind: "k", name: long), SessionKey(high: 1, low: 1))),
            write(.register(NewEntity(kind: "k", name: "n", board: long), SessionKey(high: 1, low: 1))),
            .read(.entities(board: long, after: 0, limit: 1), fresh: true),
            .read(.jobs(JobsQuery(board: "b", owner: long)), fresh: true), .read(.count(board: long, state: nil), fresh: true),
            .waitForClaimable(board: long, milliseconds: 1), .watch(board: long, after: nil),
            .watch(board: nil, after: nil, filter: JobFilter([.failure(containing: long)])),
            .read(.explain(board: long, job), fresh: true),
            .read(.explainClaim(ClaimNext(board: "b", who: "w", name: long)), fresh: true),
        ]
        for request in texts {
            #expect(refusal(ofRequest: body(of: request))?.hasPrefix("a text of 5000000 bytes; the maximum is") == true)
            #expect(request.refusal != nil, "the client must not send what closes its connection")
        }
        let jobs = (0..<100_000 as Range<UInt64>).map { NewJob(id: JobID(high: 1, low: $0), name: "") }
        let many = write(.post(board: "b", jobs: jobs))
        #expect(refusal(ofRequest: body(of: many)) == "100000 items announced; the maximum is 8192")
        #expect(many.refusal?.code == .tooLarge)
        let allowed = write(.post(board: "b", jobs: Array(jobs.prefix(8192))))
        #expect(refusal(ofRequest: body(of: allowed)) == nil && allowed.refusal == nil)
    }

    /// Conditions come in one order and each once, and none is met by all jobs: so a filter has one encoding.
    @Test func `a filter in another form than its own is refused`() {
        let request = Request.watch(board: nil, after: nil, filter: JobFilter([.failures(atLeast: 3), .claims(atLeast: 4)]))
        let bytes = body(of: request)
        let start = bytes.count - 5
        #expect(Array(bytes[start...]) == [2, 8, 3, 9, 4])
        func refusal(_ filter: [UInt8]) -> String? { self.refusal(ofRequest: Array(bytes[..<start]) + filter) }
        #expect(refusal([2, 8, 3, 9, 4]) == nil)
        let other = "a filter's conditions are out of order, duplicated or empty"
        for filter in [[2, 9, 4, 8, 3], [2, 8, 3, 8, 3], [1, 1, 0]] as [[UInt8]] { #expect(refusal(filter) == other) }
        #expect(refusal([0]) == "an empty filter")
        #expect(refusal([1, 99, 1]) == "unknown field of a filter 99")
        #expect(refusal([2, 8, 3]) == "2 items announced, too many for the 2 bytes left")
        let tags = JobFilter((0..<33).map { .tag("t\($0)") })
        #expect(self.refusal(ofRequest: body(of: .watch(board: nil, after: nil, filter: tags))) != nil)
        #expect(Request.watch(board: nil, after: nil, filter: tags).refusal?.code == .invalidArgument)
    }

    @Test func `sets are bytes, and a bit that stands for nothing is refused`() {
        let list = body(of: .read(.jobs(JobsQuery(board: "b", states: [.claimed, .claimed, .complete])), fresh: true))
        let offset = list.count - 1
        #expect(list[offset] == 0b0110)
        var broken = list
        broken[offset] = 0b1_0000
        #expect(refusal(ofRequest: broken) == "unknown job states 16")
        let claim = body(of: write(.claimNext(ClaimNext(board: "b", who: "w", priorities: [.low, .low, .high]))))
        #expect(claim.last == 0b0_1010)
        #expect(refusal(ofRequest: claim.dropLast() + [0b10_0000]) == "unknown priorities 32")
        #expect(refusal(ofRequest: claim.dropLast() + [0]) == "an empty set of priorities")
    }

    /// Each input is wrong in one byte, and the error says how.
    @Test(
        arguments: [
            ([0x80, 0x00], "a number that is not in its shortest form"),
            ([0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x02], "a number of more than 64 bits"),
            ([0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x01], "a number of more than 64 bits"),
            ([0x80], "ends early: 1 bytes needed, 0 left"),
        ] as [([UInt8], String)])
    func `a varint has one form only`(_ bytes: [UInt8], _ message: String) {
        #expect(throws: WireError(message)) {
            try bytes.withUnsafeBytes { bytes in
                var reader = ByteReader(bytes)
                _ = try reader.varint()
            }
        }
    }

    @Test(
        arguments: [[1, 0xff], [2, 0xc0, 0x80], [3, 0xed, 0xa0, 0x80], [1, 0xc3], [4, 0xf4, 0x90, 0x80, 0x80]] as [[UInt8]])
    func `text that is not UTF-8 is refused`(_ bytes: [UInt8]) {
        #expect(throws: WireError("text that is not UTF-8")) {
            try bytes.withUnsafeBytes { bytes in
                var reader = ByteReader(bytes)
                _ = try reader.string()
            }
        }
    }

    @Test func `an unknown tag is named`() {
        #expect(throws: WireError.newer("unknown command 77")) {
            try ([77, 0, 0, 0, 0, 0, 0, 0] as [UInt8]).withUnsafeBytes { _ = try CommandCodec.decode($0, count: 1) }
        }
        #expect(throws: WireError.newer("unknown request 0")) {
            try ([0, 0] as [UInt8]).withUnsafeBytes { _ = try ClientCodec.decodeRequest($0) }
        }
    }

    @Test func `a strangers first bytes are no frame`() {
        for stranger in ["GET / HTTP/1.1\r\n", "SSH-2.0-x", "\u{16}\u{3}\u{1}\u{2}\u{0}\u{1}", "EHLO"] {
            let prefix = Array(stranger.utf8.prefix(4)).withUnsafeBytes {
                UInt32(littleEndian: $0.loadUnaligned(as: UInt32.self))
            }
            #expect(throws: WireError.self) { try Framing.bodyLength(prefix, maximum: Framing.maximumHelloFrame) }
        }
        let body = Array("GET / HTTP/1.1".utf8)
        #expect(throws: WireError("this is not a jobboard client or node")) {
            try body.withUnsafeBytes { _ = try ClientCodec.decodeHello($0) }
        }
        #expect(throws: WireError("this is not a jobboard node")) {
            try body.withUnsafeBytes { _ = try PeerCodec.decodeHello($0) }
        }
    }

    @Test func `a frame is neither empty nor above its limit`() throws {
        #expect(throws: WireError("an empty frame")) { try Framing.bodyLength(0, maximum: 10) }
        #expect(try Framing.bodyLength(1, maximum: 10) == 1)
        #expect(try Framing.bodyLength(10, maximum: 10) == 10)
        #expect(throws: WireError("a frame of 11 bytes; the maximum is 10")) { try Framing.bodyLength(11, maximum: 10) }
        #expect(throws: WireError.self) { try Framing.bodyLength(.max, maximum: Framing.maximumPeerFrame) }
    }

    /// A node refuses such a request with `unsupported`, and stops when it finds one in its log.
    @Test func `a command of a newer version is told from damage`() throws {
        let bytes = CommandCodec.encode([
            SessionCommand(session: 1, sequence: 1, acknowledgedBelow: 1, command: .closeSession)
        ])
        func decode(_ change: (inout [UInt8]) -> Void) -> WireError? {
            var bytes = bytes
            change(&bytes)
            return bytes.withUnsafeBytes { bytes -> WireError? in
                do throws(WireError) {
                    _ = try CommandCodec.decode(bytes, count: 1)
                    return nil
                } catch {
                    return error
                }
            }
        }
        #expect(decode { _ in } == nil)
        #expect(decode { $0[0] = 127 } == .newer("unknown command 127"))
        #expect(decode { $0[1] = 2 } == .newer("unknown flags 2 of a command"))
        #expect(decode { $0.removeLast() }?.isNewer == false)
    }

    @Test func `the tags of commands lie in the ranges of those who may send them`() {
        #expect(CommandCodec.Tag.allCases.allSatisfy { (1...191).contains($0.rawValue) })
    }
}
