package import NIOCore
package import WireFormat

/// Splits a TCP stream into frames. Its buffer is hardly larger than the frame that is still incomplete.
///
/// Between two reads, the buffer takes at most four times the bytes of the incomplete frame, or a kilobyte, no matter how much
/// data has passed through it and how large the received buffers were.
package struct FrameSplitter {
    /// Smaller buffers are not worth shrinking.
    private static let smallBytes = 1024

    private var buffer = ByteBuffer()

    package init() {}

    /// The number of bytes received that are not part of a returned frame yet.
    package var count: Int { buffer.readableBytes }

    /// The size of the buffer, in bytes.
    package var capacity: Int { buffer.storageCapacity }

    /// What has been received and not returned is HTTP.
    package var beginsWithHTTP: Bool { MisdirectedHTTP.begins(buffer) }

    package mutating func append(_ bytes: inout ByteBuffer) {
        guard buffer.readableBytes > 0 else { return swap(&buffer, &bytes) }
        // Discard read bytes only if they are at least as many as those to be moved: then each byte is moved once on average.
        if buffer.readerIndex >= buffer.readableBytes { buffer.discardReadBytes() }
        buffer.writeBuffer(&bytes)
    }

    /// The body of the next frame; nil until it has arrived completely. Throws if its length is invalid; the rest of the stream
    /// can't be read then.
    package mutating func next(maximum: Int) throws(WireError) -> ByteBuffer? {
        guard let prefix = buffer.getInteger(at: buffer.readerIndex, endianness: .little, as: UInt32.self) else {
            shrink()
            return nil
        }
        let length = try Framing.bodyLength(prefix, maximum: maximum)
        guard buffer.readableBytes >= Framing.prefixLength + length else {
            shrink()
            return nil
        }
        buffer.moveReaderIndex(forwardBy: Framing.prefixLength)
        return buffer.readSlice(length: length)
    }

    /// Frees a large buffer if only a few bytes of the next frame are left in it.
    private mutating func shrink() {
        guard buffer.storageCapacity > max(Self.smallBytes, 4 * buffer.readableBytes) else { return }
        buffer = buffer.readableBytes == 0 ? ByteBuffer() : ByteBuffer(bytes: buffer.readableBytesView)
    }
}
