import Consensus
import PeerProtocol
package import WireFormat

/// Decodes a body and encodes the result. Each value has one encoding, but for parts that are skipped, so this must give the same
/// bytes.
package enum Recoding {
    /// The first byte is the number of commands, which the log stores in the block's header.
    package static func commands(_ body: UnsafeRawBufferPointer) throws(WireError) -> [UInt8] {
        guard let count = body.first else { throw WireError("no count") }
        let payload = UnsafeRawBufferPointer(rebasing: body.dropFirst())
        return [count] + CommandCodec.encode(try CommandCodec.decode(payload, count: Int(count)))
    }

    /// A request may have fields in its envelope that this version skips. Then only the value has to come back.
    package static func request(_ body: UnsafeRawBufferPointer) throws -> [UInt8] {
        var caller: Caller?
        let (number, request) = try ClientCodec.decodeRequest(body, caller: &caller)
        var frame: [UInt8] = []
        ClientCodec.append(request, number: number, for: caller, to: &frame)
        let again = withoutLength(frame)
        var reader = ByteReader(body)
        _ = (try reader.u8(), try reader.varint())
        guard try reader.varint() != 0 else { return again }
        var backCaller: Caller?
        let back = try again.withUnsafeBytes { try ClientCodec.decodeRequest($0, caller: &backCaller) }
        return back == (number, request) && backCaller == caller ? [UInt8](body) : again
    }

    /// An answer may have parts that this version skips. Only the value has to come back.
    package static func response(_ body: UnsafeRawBufferPointer) throws -> [UInt8] {
        let (number, response) = try ClientCodec.decodeResponse(body)
        var frame: [UInt8] = []
        ClientCodec.append(response, number: number, to: &frame)
        let again = withoutLength(frame)
        let back = try again.withUnsafeBytes { try ClientCodec.decodeResponse($0) }
        return back == (number, response) ? [UInt8](body) : again
    }

    package static func clientHello(_ body: UnsafeRawBufferPointer) throws(WireError) -> [UInt8] {
        withoutLength(ClientCodec.encode(try ClientCodec.decodeHello(body)))
    }

    package static func peerHello(_ body: UnsafeRawBufferPointer) throws(WireError) -> [UInt8] {
        withoutLength(PeerCodec.encode(try PeerCodec.decodeHello(body)))
    }

    package static func peerProof(_ body: UnsafeRawBufferPointer) throws(WireError) -> [UInt8] {
        withoutLength(PeerCodec.encode(try PeerCodec.decodeProof(body)))
    }

    /// Keeps blocks as they are, since other targets cover their decoder.
    package static func peer(_ body: UnsafeRawBufferPointer) throws -> [UInt8] {
        PeerCodec.encodeBody(
            try PeerCodec.decodeBody(body) { block in
                Entry(
                    kind: .commands, term: 1, index: 1, time: 0, firstCommand: 0, commandCount: 0, parent: .zero,
                    digest: .zero, block: [UInt8](block))
            })
    }

    package static func transfer(_ body: UnsafeRawBufferPointer) throws(WireError) -> [UInt8] {
        let (node, transfer) = try TransferCodec.decode(body)
        var frame: [UInt8] = []
        TransferCodec.append(transfer, from: node, to: &frame)
        return withoutLength(frame)
    }

    private static func withoutLength(_ frame: [UInt8]) -> [UInt8] {
        Array(frame.dropFirst(Framing.prefixLength))
    }
}
