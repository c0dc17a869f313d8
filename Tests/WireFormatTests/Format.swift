import Consensus
import FuzzTargets
import PeerProtocol
import Testing
import WireFormat

/// One kind of body, for tests that decode damaged and random bytes.
struct Format: Sendable, CustomTestStringConvertible {
    var testDescription: String
    /// The magic bytes with which random input begins, so that decoding gets past them.
    var prefix: [UInt8] = []
    /// Whether more bytes at the end are skipped.
    var mayGrow = false
    /// Bodies of every kind with random values.
    var samples: @Sendable (inout Dice) -> [[UInt8]]
    /// Decodes a body and encodes the result again.
    var recode: @Sendable (UnsafeRawBufferPointer) throws -> [UInt8]

    func recode(_ body: [UInt8]) throws -> [UInt8] {
        try body.withUnsafeBytes { try recode($0) }
    }

    static let all = [commands, requests, responses, clientHello, peers, transfers, peerHello, peerProof] + exchanges

    /// The first byte is the number of commands, which the log stores in the block's header.
    static let commands = Format(
        testDescription: "commands",
        samples: { dice in
            let calls = dice.calls()
            return calls.map { [1] + CommandCodec.encode([$0]) } + [[UInt8(calls.count)] + CommandCodec.encode(calls)]
        },
        recode: Recoding.commands)

    static let resultCommands = Format(
        testDescription: "commands of format 3", samples: { dice in dice.resultCalls().map { [1] + CommandCodec.encode([$0]) } },
        recode: Recoding.commands)

    static let exchanges = [
        Format(
            testDescription: "exchanges", samples: { dice in dice.exchangeCalls().map { [1] + CommandCodec.encode([$0]) } },
            recode: Recoding.commands),
        Format(
            testDescription: "requests with exchanges",
            samples: { dice in dice.exchangeRequests().map { body(of: $0, number: 1) } },
            recode: Recoding.request),
        Format(
            testDescription: "answers to exchanges", mayGrow: true,
            samples: { dice in dice.exchangeResponses().map { body(of: $0, number: 1) } }, recode: Recoding.response),
    ]

    static let workflows = [
        Format(
            testDescription: "commands of workflows",
            samples: { dice in
                (dice.workflowCalls() + dice.raceCalls() + dice.conversationCalls()).map { [1] + CommandCodec.encode([$0]) }
            },
            recode: Recoding.commands),
        Format(
            testDescription: "answers about workflows", mayGrow: true,
            samples: { dice in
                (dice.workflowResponses() + dice.raceResponses() + dice.conversationResponses()).map { body(of: $0, number: 1) }
            },
            recode: Recoding.response),
    ]

    static let requests = Format(
        testDescription: "requests",
        samples: { dice in dice.requests().map { body(of: $0, number: dice.number()) } },
        recode: Recoding.request)

    static let responses = Format(
        testDescription: "responses", mayGrow: true,
        samples: { dice in dice.responses().map { body(of: $0, number: dice.number()) } },
        recode: Recoding.response)

    static let clientHello = Format(
        testDescription: "client hello", prefix: Array("JBCL".utf8) + [1, 0, 1, 0],
        samples: { dice in
            let hello = ClientHello(
                cluster: dice.text(), node: dice.number(), leader: dice.maybe { $0.text() }, extensions: dice.extensions())
            return [body(of: ClientCodec.encode(hello))]
        },
        recode: Recoding.clientHello)

    static let peers = Format(
        testDescription: "peer messages",
        samples: { dice in dice.frames().map { PeerCodec.encodeBody($0) } },
        recode: Recoding.peer)

    static let transfers = Format(
        testDescription: "transfers",
        samples: { dice in
            dice.transfers().map { transfer in
                var frame: [UInt8] = []
                TransferCodec.append(transfer, from: NodeID(7), to: &frame)
                return body(of: frame)
            }
        },
        recode: { bytes in
            let (from, transfer) = try TransferCodec.decode(bytes)
            var frame: [UInt8] = []
            TransferCodec.append(transfer, from: from, to: &frame)
            return body(of: frame)
        })

    static let peerHello = Format(
        testDescription: "peer hello", prefix: Array("JBPH".utf8) + [1, 0, 2, 0],
        samples: { dice in
            let nonce = (0..<32).map { _ in UInt8(truncatingIfNeeded: dice.next()) }
            let hello = PeerHello(
                cluster: dice.text(), from: NodeID(dice.number()), to: NodeID(dice.number()), nonce: nonce,
                extensions: dice.extensions())
            return [body(of: PeerCodec.encode(hello))]
        },
        recode: Recoding.peerHello)

    static let peerProof = Format(
        testDescription: "peer proof", prefix: Array("JBPP".utf8),
        samples: { dice in
            [body(of: PeerCodec.encode(PeerProof(code: (0..<32).map { _ in UInt8(truncatingIfNeeded: dice.next()) })))]
        },
        recode: Recoding.peerProof)
}

extension Dice {
    mutating func extensions() -> [GreetingExtension] {
        (0..<below(4)).map { offset in
            GreetingExtension(
                type: UInt64(offset * 1000 + below(1000)), value: (0..<below(5)).map { _ in UInt8(truncatingIfNeeded: next()) })
        }
    }
}

/// A frame's body. Checks the frame's length.
func body(of frame: [UInt8]) -> [UInt8] {
    let length = frame.withUnsafeBytes { UInt32(littleEndian: $0.loadUnaligned(as: UInt32.self)) }
    precondition(Int(length) == frame.count - Framing.prefixLength)
    return Array(frame.dropFirst(Framing.prefixLength))
}

func body(of request: Request, number: UInt64) -> [UInt8] {
    var frame: [UInt8] = []
    ClientCodec.append(request, number: number, to: &frame)
    return body(of: frame)
}

func body(of response: Response, number: UInt64) -> [UInt8] {
    var frame: [UInt8] = []
    ClientCodec.append(response, number: number, to: &frame)
    return body(of: frame)
}
