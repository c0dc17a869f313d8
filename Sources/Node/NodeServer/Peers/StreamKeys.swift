import Crypto
import NIOCore
import NodeEngine
import Transport
import WireFormat

/// The keys of one stream, one for each direction.
struct StreamKeys: Sendable, Equatable {
    let sending: RecordKeys
    let receiving: RecordKeys

    init(_ secret: ClusterSecret, own: PeerRole, _ greetings: PeerTranscript) {
        func keys(of sender: PeerRole) -> RecordKeys {
            RecordKeys(
                long: secret.streamKey(of: sender, greetings), short: secret.streamKey(of: sender, greetings, use: " short"))
        }
        sending = keys(of: own)
        receiving = keys(of: own.other)
    }
}

/// Packs frames into records: the length of the content (u32), the content, and a code over both. A record holds up to
/// `Framing.maximumRecord` bytes and may end in the middle of a frame. An empty record is a ping.
struct RecordSealer {
    private var code: RecordCode

    init(_ keys: RecordKeys) {
        code = RecordCode(keys)
    }

    /// The records for these frames; a ping when there are none.
    mutating func seal(_ frames: UnsafeRawBufferPointer, into output: inout ReusedBuffer) -> ByteBuffer {
        let count = max(1, (frames.count + Framing.maximumRecord - 1) / Framing.maximumRecord)
        return output.filled(size: frames.count + count * (Framing.prefixLength + RecordCode.byteCount)) { buffer in
            append(frames, as: count, &buffer)
        }
    }

    /// The same for a rare write.
    mutating func seal(_ frames: [UInt8]) -> ByteBuffer {
        var output = ReusedBuffer()
        return frames.withUnsafeBytes { seal($0, into: &output) }
    }

    private mutating func append(_ frames: UnsafeRawBufferPointer, as count: Int, _ buffer: inout ByteBuffer) {
        for record in 0..<count {
            let start = record * Framing.maximumRecord
            append(UnsafeRawBufferPointer(rebasing: frames[start..<min(start + Framing.maximumRecord, frames.count)]), &buffer)
        }
    }

    private mutating func append(_ content: UnsafeRawBufferPointer, _ buffer: inout ByteBuffer) {
        let start = buffer.writerIndex
        buffer.writeInteger(UInt32(content.count), endianness: .little)
        buffer.writeBytes(content)
        let code = buffer.withUnsafeReadableBytes {
            self.code.next(over: UnsafeRawBufferPointer(rebasing: $0[(start - buffer.readerIndex)...]))
        }
        withUnsafeBytes(of: code) { _ = buffer.writeBytes($0) }
    }
}

/// Splits the data from the other side of a stream: first the frames of the handshake, without codes, then records.
///
/// It buffers at most one incomplete frame or record, and the data of one read.
struct StreamInput {
    private var buffer = ByteBuffer()
    private var code: RecordCode?

    mutating func append(_ bytes: inout ByteBuffer) {
        guard buffer.readableBytes > 0 else { return swap(&buffer, &bytes) }
        buffer.discardReadBytes()
        buffer.writeBuffer(&bytes)
    }

    /// From here on the data consists of records.
    mutating func begin(_ keys: RecordKeys) {
        code = RecordCode(keys)
    }

    /// A frame or record has begun and is not complete.
    var isInRecord: Bool { buffer.readableBytes > 0 }

    /// Bytes that were received and not yet taken.
    var count: Int { buffer.readableBytes }

    var beginsWithHTTP: Bool { MisdirectedHTTP.begins(buffer) }

    /// The body of the next handshake frame, once it is complete.
    mutating func nextGreeting() throws(WireError) -> ByteBuffer? {
        guard let prefix = nextLength else { return incomplete() }
        let length = try Framing.bodyLength(prefix, maximum: Framing.maximumHelloFrame)
        guard buffer.readableBytes >= Framing.prefixLength + length else { return incomplete() }
        buffer.moveReaderIndex(forwardBy: Framing.prefixLength)
        return buffer.readSlice(length: length)
    }

    /// The content of the next record, once it is complete. Throws if its code is wrong; nothing in a record is used before that
    /// check.
    mutating func nextRecord() throws(WireError) -> ByteBuffer? {
        guard let prefix = nextLength else { return incomplete() }
        guard prefix <= Framing.maximumRecord else { throw WireError("a record of \(prefix) bytes") }
        let covered = Framing.prefixLength + Int(prefix)
        guard buffer.readableBytes >= covered + RecordCode.byteCount else { return incomplete() }
        let isRight = buffer.withUnsafeReadableBytes { bytes in
            code?.isNext(
                UnsafeRawBufferPointer(rebasing: bytes[covered..<covered + RecordCode.byteCount]),
                over: UnsafeRawBufferPointer(rebasing: bytes[..<covered]))
        }
        guard isRight == true else { throw WireError("a record failed authentication: it was altered or is out of order") }
        buffer.moveReaderIndex(forwardBy: Framing.prefixLength)
        let content = buffer.readSlice(length: Int(prefix))
        buffer.moveReaderIndex(forwardBy: RecordCode.byteCount)
        return content
    }

    /// Copies a short rest out of the large buffer in which it arrived, to free that buffer: otherwise a client that sends
    /// incomplete frames could make the node hold much memory.
    private mutating func incomplete() -> ByteBuffer? {
        if buffer.storageCapacity > max(1024, 4 * buffer.readableBytes) { buffer = ByteBuffer(bytes: buffer.readableBytesView) }
        return nil
    }

    private var nextLength: UInt32? {
        buffer.getInteger(at: buffer.readerIndex, endianness: .little)
    }
}
