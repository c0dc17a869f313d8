/// Writes numbers and text as bytes, little-endian and compact.
///
/// Each value has exactly one encoding, and `ByteReader` accepts no other. So decoding and encoding again gives the same bytes.
///
/// It uses raw memory, since an array would make a copy-on-write check for each field. Every append first calls `room(for:)`,
/// which grows that memory.
package struct ByteWriter: ~Copyable {
    private var memory: UnsafeMutableRawBufferPointer
    /// False while `memory` is the temporary buffer of `onStack`, which must not be freed.
    private var ownsMemory: Bool
    /// The number of bytes written so far.
    package private(set) var count = 0

    package init(capacity: Int = 512) { self.init(.allocate(byteCount: max(1, capacity), alignment: 8), isOwned: true) }

    private init(_ memory: UnsafeMutableRawBufferPointer, isOwned: Bool) {
        self.memory = memory
        ownsMemory = isOwned
    }

    /// Lends a writer that allocates nothing for up to 1 KiB. The writer must not outlive `body`.
    package static func onStack(_ body: (inout ByteWriter) -> Void) {
        withUnsafeTemporaryAllocation(byteCount: 1024, alignment: 8) { memory in
            var writer = ByteWriter(memory, isOwned: false)
            body(&writer)
        }
    }

    deinit { if ownsMemory { memory.deallocate() } }

    /// A copy of the bytes written so far.
    package var bytes: [UInt8] { Array(written) }

    package func append(to output: inout [UInt8]) { output.append(contentsOf: written) }

    package func withBytes<Result>(_ body: (UnsafeRawBufferPointer) -> Result) -> Result { body(written) }

    /// Makes room for `size` more bytes at once, which saves the copies of growing step by step.
    package mutating func reserve(_ size: Int) { _ = room(for: size) }

    /// Drops all bytes from this offset on.
    package mutating func truncate(to offset: Int) {
        precondition((0...count).contains(offset), "an offset of \(offset) in \(count) bytes")
        count = offset
    }

    /// Empties the writer for reuse. It keeps its memory, unless that is larger than `capacity` bytes.
    package mutating func removeAll(keepingUpTo capacity: Int) {
        if memory.count > capacity { self = ByteWriter() } else { count = 0 }
    }

    private var written: UnsafeRawBufferPointer { UnsafeRawBufferPointer(start: memory.baseAddress, count: count) }

    /// Where the next `size` bytes may be written.
    @inline(__always)
    private mutating func room(for size: Int) -> UnsafeMutableRawPointer {
        if memory.count &- count < size { grow(by: size) }
        return memory.baseAddress.unsafelyUnwrapped + count
    }

    @inline(never)
    private mutating func grow(by size: Int) {
        let larger = UnsafeMutableRawBufferPointer.allocate(byteCount: 2 * memory.count + size, alignment: 8)
        larger.copyMemory(from: written)
        if ownsMemory { memory.deallocate() }
        memory = larger
        ownsMemory = true
    }

    @inline(__always)
    private mutating func store<Value: BitwiseCopyable>(_ value: Value) {
        room(for: MemoryLayout<Value>.size).storeBytes(of: value, as: Value.self)
        count &+= MemoryLayout<Value>.size
    }

    @inline(__always)
    private mutating func copy(_ source: UnsafeRawBufferPointer) {
        guard let start = source.baseAddress else { return }
        room(for: source.count).copyMemory(from: start, byteCount: source.count)
        count &+= source.count
    }

    @inline(__always)
    package mutating func u8(_ value: UInt8) { store(value) }

    package mutating func bool(_ value: Bool) { u8(value ? 1 : 0) }

    package mutating func u16(_ value: UInt16) { store(value.littleEndian) }

    package mutating func u32(_ value: UInt32) { store(value.littleEndian) }

    package mutating func u64(_ value: UInt64) { store(value.littleEndian) }

    /// Seven bits per byte, the lowest first. The top bit is set if more bytes follow (LEB128, as in DWARF 5, section 7.6).
    @inline(__always)
    package mutating func varint(_ value: UInt64) {
        if value < 0x80 { store(UInt8(truncatingIfNeeded: value)) } else { longVarint(value) }
    }

    @inline(never)
    private mutating func longVarint(_ value: UInt64) {
        // Spreads the low 56 bits over eight bytes, by splitting them into groups of 28, 14 and then 7 bits.
        var word = value & 0x0fff_ffff | (value & 0x00ff_ffff_f000_0000) << 4
        word = word & 0x0000_3fff_0000_3fff | (word & 0x0fff_c000_0fff_c000) << 2
        word = word & 0x007f_007f_007f_007f | (word & 0x3f80_3f80_3f80_3f80) << 1
        guard value >> 56 == 0 else {
            store((word | 0x8080_8080_8080_8080).littleEndian)
            return varint(value >> 56)
        }
        // Stores all eight bytes, with the top bit set in those before the last used one, and then takes back the unused ones.
        let unusedBits = word.leadingZeroBitCount & ~7
        store((word | 0x0080_8080_8080_8080 &>> unusedBits).littleEndian)
        count &-= unusedBits >> 3
    }

    /// A varint in which small negative numbers are short too: 0, -1, 1, -2, … become 0, 1, 2, 3, …
    package mutating func signedVarint(_ value: Int64) {
        varint(UInt64(bitPattern: value << 1 ^ value >> 63))
    }

    /// Sixteen bytes, the most significant first, as UUIDs and digests are printed.
    package mutating func pair(high: UInt64, low: UInt64) {
        store(high.bigEndian)
        store(low.bigEndian)
    }

    /// The bytes alone, without a length.
    package mutating func raw(_ value: [UInt8]) {
        value.withUnsafeBytes { copy($0) }
    }

    /// The length as a varint, then the bytes.
    package mutating func byteString(_ value: [UInt8]) {
        varint(UInt64(value.count))
        raw(value)
    }

    /// The length as a `u32`, then the bytes. For blocks of data: a length of fixed size can be patched or skipped in place.
    package mutating func longByteString(_ value: [UInt8]) {
        precondition(value.count <= UInt32.max, "\(value.count) bytes do not fit a 32-bit length")
        u32(UInt32(value.count))
        raw(value)
    }

    /// The length in UTF-8 bytes as a varint, then the text.
    package mutating func string(_ value: String) {
        let done: Void? = value.utf8.withContiguousStorageIfAvailable { utf8 in
            varint(UInt64(truncatingIfNeeded: utf8.count))
            copy(UnsafeRawBufferPointer(utf8))
        }
        if done == nil { byteString(Array(value.utf8)) }
    }

    /// Begins a frame, or an item of an answer, and leaves space for its length. Returns the offset to pass to `endFrame`.
    package mutating func beginFrame() -> Int {
        let offset = count
        u32(0)
        return offset
    }

    /// Ends the frame that began at `offset`, by writing its length there.
    package mutating func endFrame(_ offset: Int) {
        let length = count - offset - Framing.prefixLength
        precondition(offset >= 0 && length >= 0 && length <= UInt32.max, "a frame of \(length) bytes")
        memory.storeBytes(of: UInt32(length).littleEndian, toByteOffset: offset, as: UInt32.self)
    }
}
