import Consensus
import BoardRules
import PeerProtocol
import Testing
import WireFormat

struct RoundTripTests {
    @Test func `commands come back as they were`() throws {
        var dice = Dice(seed: 1)
        for _ in 0..<200 {
            let calls = dice.calls()
            let payload = CommandCodec.encode(calls)
            #expect(try payload.withUnsafeBytes { try CommandCodec.decode($0, count: calls.count) } == calls)
        }
    }

    @Test func `what format 3 adds comes back as it was`() throws {
        var dice = Dice(seed: 7)
        for _ in 0..<200 {
            let calls = dice.resultCalls()
            #expect(try CommandCodec.encode(calls).withUnsafeBytes { try CommandCodec.decode($0, count: calls.count) } == calls)
            for request in dice.resultRequests() {
                #expect(try body(of: request, number: 1).withUnsafeBytes { try ClientCodec.decodeRequest($0) }.request == request)
            }
            for response in dice.resultResponses() {
                let back = try body(of: response, number: 1).withUnsafeBytes { try ClientCodec.decodeResponse($0) }
                #expect(back.response == response)
            }
        }
    }

    @Test func `exchanges come back as they were`() throws {
        var dice = Dice(seed: 8)
        for _ in 0..<200 {
            for call in dice.exchangeCalls() {
                #expect(try CommandCodec.encode([call]).withUnsafeBytes { try CommandCodec.decode($0, count: 1) } == [call])
            }
            for request in dice.exchangeRequests() {
                #expect(try body(of: request, number: 1).withUnsafeBytes { try ClientCodec.decodeRequest($0) }.request == request)
            }
            for response in dice.exchangeResponses() {
                let back = try body(of: response, number: 1).withUnsafeBytes { try ClientCodec.decodeResponse($0) }
                #expect(back.response == response)
            }
        }
    }

    @Test func `workflows come back as they were`() throws {
        var dice = Dice(seed: 9)
        for _ in 0..<100 {
            for call in dice.workflowCalls() {
                #expect(try CommandCodec.encode([call]).withUnsafeBytes { try CommandCodec.decode($0, count: 1) } == [call])
            }
            for call in dice.raceCalls() {
                #expect(try CommandCodec.encode([call]).withUnsafeBytes { try CommandCodec.decode($0, count: 1) } == [call])
            }
            let request = dice.stepsRequest()
            #expect(try body(of: request, number: 1).withUnsafeBytes { try ClientCodec.decodeRequest($0) }.request == request)
            for response in dice.workflowResponses() + dice.raceResponses() {
                let back = try body(of: response, number: 1).withUnsafeBytes { try ClientCodec.decodeResponse($0) }
                #expect(back.response == response)
            }
        }
    }

    /// The writer begins with 512 bytes.
    @Test(arguments: 470...520)
    func `fields and frames are whole wherever the writer grows`(filler: Int) throws {
        let start = [UInt8](repeating: 7, count: filler)
        let long = [UInt8](repeating: 9, count: 5000)
        var writer = ByteWriter()
        let frame = writer.beginFrame()
        writer.raw(start)
        writer.varint(.max)
        writer.u64(0x0102_0304_0506_0708)
        writer.string("straddling")
        writer.byteString(long)
        writer.endFrame(frame)
        try writer.bytes.withUnsafeBytes { bytes in
            var reader = ByteReader(bytes)
            #expect(try Int(reader.u32()) == bytes.count - 4)
            #expect(try reader.raw(filler) == start)
            #expect(try reader.varint() == .max)
            #expect(try reader.u64() == 0x0102_0304_0506_0708)
            #expect(try reader.string() == "straddling")
            #expect(try reader.byteString() == long)
            try reader.finish()
        }
    }

    @Test func `requests come back as they were`() throws {
        var dice = Dice(seed: 2)
        for _ in 0..<200 {
            for request in dice.requests() {
                let number = dice.number()
                let back = try body(of: request, number: number).withUnsafeBytes { try ClientCodec.decodeRequest($0) }
                #expect(back == (number, request))
            }
        }
    }

    @Test func `responses come back as they were`() throws {
        var dice = Dice(seed: 3)
        for _ in 0..<200 {
            for response in dice.responses() {
                let number = dice.number()
                let back = try body(of: response, number: number).withUnsafeBytes { try ClientCodec.decodeResponse($0) }
                #expect(back == (number, response))
            }
        }
    }

    @Test func `transfers come back as they were`() throws {
        var dice = Dice(seed: 6)
        for _ in 0..<200 {
            for transfer in dice.transfers() {
                let from = NodeID(dice.number())
                var frame: [UInt8] = []
                TransferCodec.append(transfer, from: from, to: &frame)
                let body = Array(frame[Framing.prefixLength...])
                let back = try body.withUnsafeBytes { bytes in
                    #expect(TransferCodec.isTransfer(bytes))
                    return try TransferCodec.decode(bytes)
                }
                #expect(back == (from, transfer))
            }
        }
    }

    @Test func `peer frames come back as they were`() throws {
        var dice = Dice(seed: 4)
        for _ in 0..<200 {
            for frame in dice.frames() {
                var whole: [UInt8] = []
                PeerCodec.append(frame, to: &whole)
                #expect(body(of: whole) == PeerCodec.encodeBody(frame))
                let back = try body(of: whole).withUnsafeBytes { body in
                    try PeerCodec.decodeBody(body) { entry(ofBlock: [UInt8]($0)) }
                }
                #expect(back == frame)
            }
        }
    }

    @Test func `greetings and proofs come back as they were`() throws {
        let client = ClientHello(cluster: "c", node: 3, leader: "127.0.0.1:7201")
        #expect(try body(of: ClientCodec.encode(client)).withUnsafeBytes { try ClientCodec.decodeHello($0) } == client)
        let peer = PeerHello(cluster: "c", from: NodeID(1), to: NodeID(2), nonce: Array(0..<32))
        #expect(try body(of: PeerCodec.encode(peer)).withUnsafeBytes { try PeerCodec.decodeHello($0) } == peer)
        let proof = PeerProof(code: Array(repeating: 7, count: 32))
        #expect(try body(of: PeerCodec.encode(proof)).withUnsafeBytes { try PeerCodec.decodeProof($0) } == proof)
    }

    @Test func `a node's hello names the members of its cluster`() throws {
        let members = (1...7).map { "node-\($0).example.com:7201" }
        let hello = ClientHello(cluster: "c", node: 3, leader: members[0], term: 5, members: members)
        let read = try body(of: ClientCodec.encode(hello)).withUnsafeBytes { try ClientCodec.decodeHello($0) }
        #expect(read == hello && read.members == members && read.term == 5)
        #expect(ClientHello(cluster: "c", node: 3, leader: nil).members == [])
        let longest = Array(repeating: String(repeating: "h", count: 260), count: 64)
        let largest = ClientHello(cluster: "c", node: 3, leader: nil, members: longest)
        #expect(!largest.members.isEmpty && body(of: ClientCodec.encode(largest)).count < Framing.maximumHelloFrame)
        // What can't be read is left out, like an extension of an unknown type.
        for value in [[], [9, 1], [1, 1, 0x61, 0]] as [[UInt8]] {
            let odd = ClientHello(cluster: "c", node: 3, leader: nil, extensions: [GreetingExtension(type: 1, value: value)])
            #expect(odd.members == [] || odd.members == ["a"])
        }
    }

    @Test func `newer formats and unknown extensions are read like any others`() throws {
        let extensions = [GreetingExtension(type: 3, value: []), GreetingExtension(type: 9000, value: [1, 2, 3])]
        let client = ClientHello(
            formats: FormatRange(7, 9), cluster: "c", node: 1, leader: nil, extensions: extensions)
        #expect(try body(of: ClientCodec.encode(client)).withUnsafeBytes { try ClientCodec.decodeHello($0) } == client)
        let peer = PeerHello(
            formats: FormatRange(7, 9), cluster: "c", from: NodeID(1), to: NodeID(2), nonce: Array(0..<32),
            extensions: extensions)
        #expect(try body(of: PeerCodec.encode(peer)).withUnsafeBytes { try PeerCodec.decodeHello($0) } == peer)
    }

    @Test func `the newest format that both sides know is spoken, and both ranges are named when there is none`() throws {
        #expect(try FormatRange(1, 3).newestInCommon(with: FormatRange(2, 5)) == 3)
        #expect(try FormatRange(2, 5).newestInCommon(with: FormatRange(1, 3)) == 3)
        #expect(try FormatRange(4, 4).newestInCommon(with: FormatRange(1, 9)) == 4)
        #expect(throws: WireError("no common protocol format: the other side supports formats 4 to 6, this side format 1")) {
            try FormatRange(1, 1).newestInCommon(with: FormatRange(4, 6))
        }
        #expect(throws: WireError("no common protocol format: the other side supports format 1, this side formats 2 to 3")) {
            try FormatRange(2, 3).newestInCommon(with: FormatRange(1, 1))
        }
    }

    @Test func `a greeting has at most 16 extensions, each type once and in order`() throws {
        func decode(_ extensions: [UInt8]) throws -> ClientHello {
            var bytes = body(of: ClientCodec.encode(ClientHello(cluster: "c", node: 1, leader: nil)))
            bytes.removeLast()
            return try (bytes + extensions).withUnsafeBytes { try ClientCodec.decodeHello($0) }
        }
        #expect(try decode([16] + (1...16).flatMap { [$0, 0] }).extensions.count == 16)
        #expect(throws: WireError("17 items announced; the maximum is 16")) { try decode([17] + (1...17).flatMap { [$0, 0] }) }
        #expect(throws: WireError("extensions out of order")) { try decode([2, 5, 0, 4, 0]) }
        #expect(throws: WireError("extensions out of order")) { try decode([2, 5, 0, 5, 0]) }
        #expect(throws: WireError.self) { try decode([1, 5, 9, 1]) }
    }

    @Test func `a range of formats is not empty and does not begin at 0`() throws {
        for range: [UInt8] in [[0, 0, 1, 0], [2, 0, 1, 0], [0, 0, 0, 0]] {
            let bytes = Array("JBCL".utf8) + range + [0, 0, 0, 0]
            #expect(throws: WireError.self) { try bytes.withUnsafeBytes { try ClientCodec.decodeHello($0) } }
        }
    }

    @Test func `frames are appended one behind the other`() throws {
        var dice = Dice(seed: 5)
        let requests = dice.requests()
        var stream: [UInt8] = []
        for (number, request) in requests.enumerated() { ClientCodec.append(request, number: UInt64(number), to: &stream) }
        var rest = stream[...]
        for request in requests {
            let prefix = Array(rest.prefix(4)).withUnsafeBytes { UInt32(littleEndian: $0.loadUnaligned(as: UInt32.self)) }
            let length = try Framing.bodyLength(prefix, maximum: Framing.maximumClientFrame)
            let body = Array(rest.dropFirst(4).prefix(length))
            #expect(try body.withUnsafeBytes { try ClientCodec.decodeRequest($0) }.request == request)
            rest = rest.dropFirst(4 + length)
        }
        #expect(rest.isEmpty)
    }

    @Test func `what the block parser throws is passed on`() throws {
        struct Corrupt: Error {}
        let append = AppendEntries(
            term: 1, previousIndex: 0, previousTerm: 0, previousDigest: .zero, commit: 0, entries: [entry(ofBlock: [1])])
        let body = PeerCodec.encodeBody(PeerFrame(from: NodeID(1), hearsDatagrams: false, message: .appendEntries(append)))
        #expect(throws: Corrupt.self) {
            try body.withUnsafeBytes { body in try PeerCodec.decodeBody(body) { _ in throw Corrupt() } }
        }
    }

    @Test func `every number and text of the bytes layer comes back`() throws {
        let numbers: [UInt64] = [0, 1, 0x7f, 0x80, 0x3fff, 0x4000, 1 << 32, .max - 1, .max] + (0..<64).map { 1 << $0 }
        for number in numbers {
            var writer = ByteWriter()
            writer.varint(number)
            writer.signedVarint(Int64(bitPattern: number))
            writer.u64(number)
            writer.u32(UInt32(truncatingIfNeeded: number))
            writer.u16(UInt16(truncatingIfNeeded: number))
            writer.string(String(number))
            try writer.bytes.withUnsafeBytes { bytes in
                var reader = ByteReader(bytes)
                #expect(try reader.varint() == number)
                #expect(try reader.signedVarint() == Int64(bitPattern: number))
                #expect(try reader.u64() == number)
                #expect(try reader.u32() == UInt32(truncatingIfNeeded: number))
                #expect(try reader.u16() == UInt16(truncatingIfNeeded: number))
                #expect(try reader.string() == String(number))
                try reader.finish()
            }
        }
    }
}
