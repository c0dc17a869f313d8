package import BoardRules

/// Reads what `ByteWriter` wrote. Invalid input causes a `WireError`, never a crash or a large allocation.
///
/// It borrows the bytes, so it must not outlive the closure that provides them.
package struct ByteReader {
    private let bytes: UnsafeRawBufferPointer
    private var offset = 0
    /// Whether flags and final bytes that this version does not know are skipped. New fields of answers come last, so that older
    /// clients can do so. Everything else has exactly one encoding.
    let skipsUnknown: Bool

    package init(_ bytes: UnsafeRawBufferPointer, skipsUnknown: Bool = false) {
        self.bytes = bytes
        self.skipsUnknown = skipsUnknown
    }

    /// The number of bytes left.
    package var remaining: Int { bytes.count - offset }

    /// Throws unless everything has been read.
    package func finish() throws(WireError) {
        guard remaining == 0 || skipsUnknown else { throw WireError("\(remaining) unexpected bytes at the end") }
    }

    package mutating func u8() throws(WireError) -> UInt8 {
        guard offset < bytes.count else { throw endsEarly(1) }
        defer { offset += 1 }
        return bytes[offset]
    }

    package mutating func bool() throws(WireError) -> Bool {
        let value = try u8()
        guard value <= 1 else { throw WireError("\(value) is neither true nor false") }
        return value == 1
    }

    package mutating func u16() throws(WireError) -> UInt16 {
        UInt16(littleEndian: try load(2, as: UInt16.self))
    }

    package mutating func u32() throws(WireError) -> UInt32 {
        UInt32(littleEndian: try load(4, as: UInt32.self))
    }

    package mutating func u64() throws(WireError) -> UInt64 {
        UInt64(littleEndian: try load(8, as: UInt64.self))
    }

    /// Accepts only the shortest form of a number, which is what `ByteWriter.varint` writes.
    @inline(__always)
    package mutating func varint() throws(WireError) -> UInt64 {
        guard offset < bytes.count, bytes[offset] < 0x80 else { return try longVarint() }
        defer { offset += 1 }
        return UInt64(bytes[offset])
    }

    /// Reads up to eight bytes at once, and leaves all other cases to `anyVarint`.
    @inline(never)
    private mutating func longVarint() throws(WireError) -> UInt64 {
        guard remaining >= 8 else { return try anyVarint() }
        var word = UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self))
        let bits = (~word & 0x8080_8080_8080_8080).trailingZeroBitCount &+ 1
        word &= 0x7f7f_7f7f_7f7f_7f7f &>> (64 &- bits)
        guard bits <= 64, word &>> (bits &- 8) != 0 else { return try anyVarint() }
        offset &+= bits >> 3
        word = word & 0x007f_007f_007f_007f | (word & 0x7f00_7f00_7f00_7f00) >> 1
        word = word & 0x0000_3fff_0000_3fff | (word & 0x3fff_0000_3fff_0000) >> 2
        return word & 0x0fff_ffff | (word & 0x0fff_ffff_0000_0000) >> 4
    }

    @inline(never)
    private mutating func anyVarint() throws(WireError) -> UInt64 {
        let first = try u8()
        if first < 0x80 { return UInt64(first) }
        var value = UInt64(first & 0x7f)
        var shift: UInt64 = 7
        while true {
            let byte = try u8()
            guard shift < 63 || byte <= 1 else { throw WireError("a number of more than 64 bits") }
            value |= UInt64(byte & 0x7f) << shift
            if byte < 0x80 {
                guard byte != 0 else { throw WireError("a number that is not in its shortest form") }
                return value
            }
            shift += 7
        }
    }

    package mutating func varint32() throws(WireError) -> UInt32 {
        let value = try varint()
        guard let small = UInt32(exactly: value) else { throw WireError("\(value) does not fit in 32 bits") }
        return small
    }

    package mutating func signedVarint() throws(WireError) -> Int64 {
        let value = try varint()
        return Int64(bitPattern: value >> 1) ^ -Int64(bitPattern: value & 1)
    }

    /// Sixteen bytes, the high half's most significant byte first.
    package mutating func pair() throws(WireError) -> (high: UInt64, low: UInt64) {
        (UInt64(bigEndian: try load(8, as: UInt64.self)), UInt64(bigEndian: try load(8, as: UInt64.self)))
    }

    /// The next `count` bytes, not copied.
    @inline(__always)
    package mutating func view(_ count: Int) throws(WireError) -> UnsafeRawBufferPointer {
        guard count >= 0, count <= remaining else { throw endsEarly(count) }
        defer { offset += count }
        return UnsafeRawBufferPointer(rebasing: bytes[offset..<offset + count])
    }

    /// The next `count` bytes, copied.
    @inline(__always)
    package mutating func raw(_ count: Int) throws(WireError) -> [UInt8] {
        [UInt8](try view(count))
    }

    /// Bytes that follow their length as a varint.
    package mutating func byteString() throws(WireError) -> [UInt8] {
        try raw(length(varint()))
    }

    /// Bytes that follow their length as a `u32`; not copied.
    package mutating func longView() throws(WireError) -> UnsafeRawBufferPointer {
        try view(length(UInt64(u32())))
    }

    /// The next item of an answer, which follows its length as a `u32`.
    mutating func item() throws(WireError) -> ByteReader {
        ByteReader(try longView(), skipsUnknown: skipsUnknown)
    }

    /// Text that follows its length in bytes as a varint. Throws if it is not well-formed UTF-8.
    package mutating func string() throws(WireError) -> String {
        try string(length(varint()))
    }

    /// Reads text that follows its length, and has at most `maximum` bytes.
    @inline(__always)
    package mutating func string(maximum: Int) throws(WireError) -> String {
        let bytes = try length(varint())
        guard bytes <= maximum else { throw Self.tooLong(bytes, maximum) }
        return try string(bytes)
    }

    private mutating func string(_ bytes: Int) throws(WireError) -> String {
        let utf8 = try view(bytes).assumingMemoryBound(to: UInt8.self)
        // Nearly all text is ASCII. This check for it is several times faster than the standard library's general validation.
        if utf8.reduce(0, |) < 0x80 { return String(unsafeUninitializedCapacity: bytes) { $0.initialize(fromContentsOf: utf8) } }
        guard let text = String(validating: utf8, as: UTF8.self) else { throw WireError("text that is not UTF-8") }
        return text
    }

    /// The number of items that follow, each of which takes at least `minimumSize` bytes. It is at most `maximum`, and at most
    /// what the remaining bytes can hold, so it is safe to reserve memory for the items.
    @inline(__always)
    package mutating func count(minimumSize: Int, maximum: Int) throws(WireError) -> Int {
        let count = try varint()
        guard count <= UInt64(maximum) else { throw WireError("\(count) items announced; the maximum is \(maximum)") }
        guard count <= UInt64(remaining / minimumSize) else {
            throw WireError("\(count) items announced, too many for the \(remaining) bytes left")
        }
        return Int(count)
    }

    /// Bits that say which optional fields follow. Throws if a bit outside `known` is set.
    package mutating func flags(known: UInt64) throws(WireError) -> UInt64 {
        let flags = try varint()
        guard flags & ~known == 0 || skipsUnknown else { throw .newer("unknown flags \(flags & ~known)") }
        return flags
    }

    /// A set of job states, one bit for each.
    package mutating func states() throws(WireError) -> JobStates {
        let mask = try u8()
        guard let states = JobStates(mask: mask) else { throw .newer("unknown job states \(mask)") }
        return states
    }

    /// A set of priorities, one bit for each.
    package mutating func priorities() throws(WireError) -> JobPriorities {
        let mask = try u8()
        guard let priorities = JobPriorities(mask: mask) else { throw .newer("unknown priorities \(mask)") }
        return priorities
    }

    /// Posts, claims or both, one bit for each.
    package mutating func flow() throws(WireError) -> BoardFlow {
        let flow = BoardFlow(rawValue: try u8())
        guard flow.isSubset(of: .all) else { throw .newer("unknown directions \(flow.rawValue) of a board") }
        return flow
    }

    /// A case of an enum, as one byte. `what` names the enum in the error.
    package mutating func tag<Tag: RawRepresentable>(_ what: StaticString) throws(WireError) -> Tag where Tag.RawValue == UInt8 {
        let raw = try u8()
        guard let tag = Tag(rawValue: raw) else { throw .newer("unknown \(what) \(raw)") }
        return tag
    }

    @inline(__always)
    private func length(_ value: UInt64) throws(WireError) -> Int {
        guard value <= UInt64(remaining) else { throw exceedsRest(value) }
        return Int(value)
    }

    @inline(__always)
    private mutating func load<Number: BitwiseCopyable>(_ size: Int, as type: Number.Type) throws(WireError) -> Number {
        guard size <= remaining else { throw endsEarly(size) }
        defer { offset += size }
        return bytes.loadUnaligned(fromByteOffset: offset, as: type)
    }

    // Errors are made out of line, so that the functions that rarely throw them stay small.

    @inline(never)
    private func exceedsRest(_ announced: UInt64) -> WireError { WireError("\(announced) bytes announced, \(remaining) left") }

    @inline(never)
    private static func tooLong(_ bytes: Int, _ maximum: Int) -> WireError {
        WireError("a text of \(bytes) bytes; the maximum is \(maximum)")
    }

    @inline(never)
    private func endsEarly(_ needed: Int) -> WireError {
        WireError("ends early: \(needed) bytes needed, \(remaining) left")
    }
}
