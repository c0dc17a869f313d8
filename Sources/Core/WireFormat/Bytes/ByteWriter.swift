/// Writes numbers and text as bytes, little-endian and compact.
///
/// Each value has exactly one encoding, and `ByteReader` accepts no other. So decoding and encoding again gives the same bytes.
package struct ByteWriter: Sendable {
    /// The bytes written so far.
    package private(set) var bytes: [UInt8]

    package init() {
        bytes = []
    }

    /// Moves the bytes out of `output`, to append to them without a copy. `give(to:)` moves them back.
    package init(taking output: inout [UInt8]) {
        bytes = []
        swap(&bytes, &output)
    }

    /// Moves the bytes to `output`; the writer is empty afterwards.
    package mutating func give(to output: inout [UInt8]) {
        output = []
        swap(&bytes, &output)
    }

    /// Removes the last `count` bytes.
    package mutating func removeLast(_ count: Int) { bytes.removeLast(count) }

    package mutating func u8(_ value: UInt8) {
        bytes.append(value)
    }

    package mutating func bool(_ value: Bool) {
        bytes.append(value ? 1 : 0)
    }

    package mutating func u16(_ value: UInt16) {
        withUnsafeBytes(of: value.littleEndian) { bytes.append(contentsOf: $0) }
    }

    package mutating func u32(_ value: UInt32) {
        withUnsafeBytes(of: value.littleEndian) { bytes.append(contentsOf: $0) }
    }

    package mutating func u64(_ value: UInt64) {
        withUnsafeBytes(of: value.littleEndian) { bytes.append(contentsOf: $0) }
    }

    /// Seven bits per byte, the lowest first. The top bit is set if more bytes follow (LEB128, as in DWARF 5, section 7.6).
    package mutating func varint(_ value: UInt64) {
        if value < 0x80 { u8(UInt8(truncatingIfNeeded: value)) } else { longVarint(value) }
    }

    @inline(never)
    private mutating func longVarint(_ value: UInt64) {
        var rest = value
        while rest > 0x7f {
            bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        bytes.append(UInt8(truncatingIfNeeded: rest))
    }

    /// A varint in which small negative numbers are short too: 0, -1, 1, -2, … become 0, 1, 2, 3, …
    package mutating func signedVarint(_ value: Int64) {
        varint(UInt64(bitPattern: value << 1 ^ value >> 63))
    }

    /// Sixteen bytes, the most significant first, as UUIDs and digests are printed.
    package mutating func pair(high: UInt64, low: UInt64) {
        withUnsafeBytes(of: (high.bigEndian, low.bigEndian)) { bytes.append(contentsOf: $0) }
    }

    /// The bytes alone, without a length.
    package mutating func raw(_ value: [UInt8]) {
        bytes.append(contentsOf: value)
    }

    /// The length as a varint, then the bytes.
    package mutating func byteString(_ value: [UInt8]) {
        varint(UInt64(value.count))
        bytes.append(contentsOf: value)
    }

    /// The length as a `u32`, then the bytes: for blocks, whose length can then be patched or skipped in place.
    package mutating func longByteString(_ value: [UInt8]) {
        precondition(value.count <= UInt32.max, "\(value.count) bytes do not fit a 32-bit length")
        u32(UInt32(value.count))
        bytes.append(contentsOf: value)
    }

    /// The length in UTF-8 bytes as a varint, then the text.
    package mutating func string(_ value: String) {
        let utf8 = value.utf8
        varint(UInt64(utf8.count))
        let appended: Void? = utf8.withContiguousStorageIfAvailable { bytes.append(contentsOf: $0) }
        if appended == nil { bytes.append(contentsOf: utf8) }
    }

    /// Begins a frame, or an item of an answer, and leaves space for its length. Returns the offset to pass to `endFrame`.
    package mutating func beginFrame() -> Int {
        let offset = bytes.count
        u32(0)
        return offset
    }

    /// Ends the frame that began at `offset`, by writing its length there.
    package mutating func endFrame(_ offset: Int) {
        let length = bytes.count - offset - Framing.prefixLength
        precondition(length >= 0 && length <= UInt32.max, "a frame of \(length) bytes")
        bytes.withUnsafeMutableBytes { all in
            all.storeBytes(of: UInt32(length).littleEndian, toByteOffset: offset, as: UInt32.self)
        }
    }
}
