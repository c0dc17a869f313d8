/// A 128-bit hash of bytes that is equal in all processes. Bytes that differ by chance have different digests. It is not
/// cryptographic: bytes with equal digests can be constructed.
package struct ContentDigest: Hashable, Sendable {
    package var high: UInt64
    package var low: UInt64

    package init(high: UInt64, low: UInt64) {
        self.high = high
        self.low = low
    }

    package init(of bytes: [UInt8]) { self = bytes.withUnsafeBytes { ContentDigest(of: $0) } }

    package init(of bytes: UnsafeRawBufferPointer) {
        // Two hashes that begin in different states, so that a collision of one is none of the other.
        var first = Mixer()
        var second = Mixer()
        second.combine(1 as UInt64)
        Mixer.combine(bytes, into: &first, and: &second)
        high = first.value
        low = second.value
    }
}
