package import NIOCore

/// The buffer for a connection's writes. The system usually takes a write at once, and its memory then serves the next one.
package struct ReusedBuffer {
    private static let largestKept = 64 << 10

    private var buffer = ByteBuffer()

    package init() {}

    /// `size`: at least what `write` adds.
    package mutating func filled(size: Int, _ write: (inout ByteBuffer) -> Void) -> ByteBuffer {
        // If the channel still has the last one, this makes new storage.
        buffer.clear(minimumCapacity: size)
        write(&buffer)
        defer { if buffer.capacity > Self.largestKept { buffer = ByteBuffer() } }
        return buffer
    }
}
