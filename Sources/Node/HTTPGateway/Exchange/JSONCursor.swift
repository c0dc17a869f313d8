import BoardRules
import Glibc
import WireFormat

/// Reads JSON as programs usually write it, without building a tree. It takes any bytes, and throws `Unusual` at whatever is
/// wrong or rare. It never says why: that is left to `JSONReader` and the schemas, so that each message has one source.
struct JSONCursor {
    struct Unusual: Error {}

    private let bytes: UnsafeBufferPointer<UInt8>
    private var slot = 0
    /// The deepest nesting that `skip` has passed.
    private(set) var deepest = 0

    /// Reads a part of a text, of which `body` must leave nothing but white space.
    static func read<Value>(
        _ text: [UInt8], in range: Range<Int>? = nil, _ body: (inout JSONCursor) throws -> Value
    ) throws -> Value {
        try text.withUnsafeBufferPointer { whole in
            var cursor = JSONCursor(bytes: range.map { UnsafeBufferPointer(rebasing: whole[$0]) } ?? whole)
            let value = try body(&cursor)
            cursor.skipSpace()
            guard cursor.slot == cursor.bytes.count else { throw Unusual() }
            return value
        }
    }

    // MARK: Structure

    /// Calls `member` with the index of each key, to read its value. Returns the set of the keys.
    @inline(__always)
    mutating func object(_ keys: Vocabulary, _ member: (inout JSONCursor, Int) throws -> Void) throws -> UInt64 {
        var seen: UInt64 = 0
        try expect("{")
        if take("}") { return seen }
        repeat {
            let key = try word(keys)
            guard seen & 1 << key == 0 else { throw Unusual() }
            seen |= 1 << key
            try expect(":")
            try member(&self, key)
        } while take(",")
        try expect("}")
        return seen
    }

    mutating func array<Item>(_ count: ClosedRange<Int>, _ item: (inout JSONCursor) throws -> Item) throws -> [Item] {
        var items: [Item] = []
        try expect("[")
        if !take("]") {
            repeat {
                guard items.count < count.upperBound else { throw Unusual() }
                items.append(try item(&self))
            } while take(",")
            try expect("]")
        }
        guard items.count >= count.lowerBound else { throw Unusual() }
        return items
    }

    mutating func isAt(_ mark: Unicode.Scalar) -> Bool {
        skipSpace()
        return slot < bytes.count && bytes[slot] == UInt8(ascii: mark)
    }

    /// Finds the end of a value by its quotes and brackets. Whether it is valid is not checked.
    mutating func skip() throws -> Range<Int> {
        skipSpace()
        let start = slot
        while slot < bytes.count {
            let byte = bytes[slot]
            if byte == JSONWalk.quote || JSONWalk.opens(byte) {
                var walk = JSONWalk(bytes, at: slot)
                guard let depth = walk.skipEnclosed() else { break }
                deepest = max(deepest, depth)
                slot = walk.offset
                return start..<slot
            }
            if byte <= 0x20 || byte == UInt8(ascii: ",") || JSONWalk.closes(byte) { return start..<slot }
            slot += 1
        }
        throw Unusual()
    }

    /// The text of a value, unchecked.
    mutating func copy() throws -> [UInt8] { Array(UnsafeBufferPointer(rebasing: bytes[try skip()])) }

    // MARK: Values

    mutating func takeNull() -> Bool { isAt("n") && take(literal: "null") }

    mutating func flag() throws -> Bool {
        skipSpace()
        if take(literal: "true") { return true }
        guard take(literal: "false") else { throw Unusual() }
        return false
    }

    /// The index of a word that is spelled exactly as in the vocabulary.
    mutating func word(_ words: Vocabulary) throws -> Int {
        try expect("\"")
        let end = min(bytes.count, slot + 17)
        var packed: UInt128 = 0
        for offset in slot..<end {
            let byte = bytes[offset]
            if byte == UInt8(ascii: "\""), let index = words.index(of: packed) {
                slot = offset + 1
                return index
            }
            guard byte > UInt8(ascii: "\"") else { break }
            packed = packed &<< 8 | UInt128(byte)
        }
        guard let quote = find("\"", in: slot..<bytes.count),
            let index = words.index(ofLong: UnsafeBufferPointer(rebasing: bytes[slot..<quote]))
        else { throw Unusual() }
        slot = quote + 1
        return index
    }

    /// Digits only. A fraction or an exponent fails at whatever is read next.
    mutating func number(_ schema: Schema) throws -> UInt64 {
        skipSpace()
        let start = slot
        let end = min(bytes.count, slot + 19)
        var value: UInt64 = 0
        while slot < end, bytes[slot] &- UInt8(ascii: "0") < 10 {
            value = value &* 10 &+ UInt64(bytes[slot] & 15)
            slot += 1
        }
        guard slot > start, slot == start + 1 || bytes[start] != UInt8(ascii: "0"), case .number(let range) = schema,
            range.contains(value)
        else { throw Unusual() }
        return value
    }

    mutating func text(_ schema: Schema) throws -> String {
        guard isAt("\"") else { throw Unusual() }
        var end = slot + 1
        while end < bytes.count, bytes[end] &- 0x20 < 0x5f, bytes[end] != UInt8(ascii: "\""), bytes[end] != UInt8(ascii: "\\") {
            end += 1
        }
        let text: String
        if end < bytes.count, bytes[end] == UInt8(ascii: "\"") {
            text = String(decoding: UnsafeBufferPointer(rebasing: bytes[slot + 1..<end]), as: UTF8.self)
            slot = end + 1
        } else {
            text = try JSONReader.read(copy()).string ?? ""
        }
        try schema.check(text, at: "")
        return text
    }

    /// In lower case, with dashes.
    mutating func uuid() throws -> JobID {
        guard isAt("\""), bytes.count - slot >= 38, bytes[slot + 37] == UInt8(ascii: "\"") else { throw Unusual() }
        let start = slot + 1
        let bytes = bytes
        var isValid = true
        // Without branches, which random digits would defeat.
        func digits(_ offset: Int, _ count: Int) -> UInt64 {
            var value: UInt64 = 0
            var wrong: UInt8 = 0
            for index in start + offset..<start + offset + count {
                let byte = bytes[index]
                wrong |= (byte &- 0x30 < 10 ? 0 : 1) & (byte &- 0x61 < 6 ? 0 : 1)
                value = value &<< 4 | UInt64(byte & 15 &+ (byte &>> 6) &* 9)
            }
            isValid = isValid && wrong == 0 && (offset == 0 || bytes[start + offset - 1] == UInt8(ascii: "-"))
            return value
        }
        let id = JobID(
            high: digits(0, 8) &<< 32 | digits(9, 4) &<< 16 | digits(14, 4), low: digits(19, 4) &<< 48 | digits(24, 12))
        guard isValid else { throw Unusual() }
        slot += 38
        return id
    }

    /// Any valid value of at most this length, byte for byte.
    mutating func json(atMost limit: Int) throws -> [UInt8] {
        let range = try skip()
        guard range.count <= limit else { throw Unusual() }
        let text = Array(UnsafeBufferPointer(rebasing: bytes[range]))
        guard JSONSyntax.isValid(text) else { throw Unusual() }
        // The grammar allows half a surrogate pair, but `JSONReader` does not.
        var next = range.lowerBound
        while let escape = find("\\", in: next..<range.upperBound) {
            if bytes[escape + 1] == UInt8(ascii: "u"), bytes[escape + 2] | 0x20 == UInt8(ascii: "d") {
                _ = try JSONReader.read(text)
                break
            }
            next = escape + 2
        }
        return text
    }

    // MARK: Bytes

    private mutating func skipSpace() {
        while slot < bytes.count, bytes[slot] <= 0x20 {
            guard bytes[slot] == 0x20 || bytes[slot] == 0x0a || bytes[slot] == 0x0d || bytes[slot] == 0x09 else { return }
            slot += 1
        }
    }

    private func find(_ mark: Unicode.Scalar, in range: Range<Int>) -> Int? {
        guard let base = bytes.baseAddress, let found = memchr(base + range.lowerBound, Int32(mark.value), range.count) else {
            return nil
        }
        return UnsafeRawPointer(found) - UnsafeRawPointer(base)
    }

    private mutating func take(_ mark: Unicode.Scalar) -> Bool {
        guard isAt(mark) else { return false }
        slot += 1
        return true
    }

    private mutating func take(literal: StaticString) -> Bool {
        let word = UnsafeBufferPointer(start: literal.utf8Start, count: literal.utf8CodeUnitCount)
        guard bytes[slot...].starts(with: word) else { return false }
        slot += word.count
        return true
    }

    private mutating func expect(_ mark: Unicode.Scalar) throws {
        guard take(mark) else { throw Unusual() }
    }
}
