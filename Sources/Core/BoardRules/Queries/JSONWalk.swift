/// Walks through JSON without building values. It checks no syntax, but stays within any bytes and always moves on.
struct JSONWalk {
    static let quote: UInt8 = 0x22
    private static let backslash: UInt8 = 0x5c

    private let bytes: UnsafeBufferPointer<UInt8>
    private var offset = 0

    init(_ bytes: UnsafeBufferPointer<UInt8>) { self.bytes = bytes }

    // Square brackets differ from braces in one bit.
    static func opens(_ byte: UInt8) -> Bool { byte | 0x20 == UInt8(ascii: "{") }
    static func closes(_ byte: UInt8) -> Bool { byte | 0x20 == UInt8(ascii: "}") }

    private static func separates(_ byte: UInt8) -> Bool { byte <= 0x20 || byte == 0x2c || byte == 0x3a }

    /// Moves past blanks, commas and colons, and returns the byte there; nil at the end.
    mutating func peek() -> UInt8? {
        while offset < bytes.count, Self.separates(bytes[offset]) { offset += 1 }
        return offset < bytes.count ? bytes[offset] : nil
    }

    mutating func step() { offset += 1 }

    /// The number, true, false or null that `peek` has found.
    mutating func takeWord() -> UnsafeBufferPointer<UInt8> {
        let start = offset
        offset += 1
        while offset < bytes.count, !Self.separates(bytes[offset]), !Self.closes(bytes[offset]) { offset += 1 }
        return UnsafeBufferPointer(rebasing: bytes[start..<offset])
    }

    /// Tests the string that `peek` has found, as UTF-8 without quotes and escapes.
    mutating func takeString(_ test: (UnsafeBufferPointer<UInt8>) -> Bool) -> Bool {
        let start = offset + 1
        let hasEscapes = skipString()
        let raw = UnsafeBufferPointer(rebasing: bytes[start..<min(offset - 1, bytes.count)])
        guard hasEscapes else { return test(raw) }
        return Self.unescaped(raw).withUnsafeBufferPointer { test($0) }
    }

    mutating func skipValue() {
        var depth = 0
        while let byte = peek() {
            if byte == Self.quote {
                _ = skipString()
            } else if Self.opens(byte) || Self.closes(byte) {
                depth += Self.opens(byte) ? 1 : -1
                offset += 1
            } else {
                _ = takeWord()
            }
            if depth <= 0 { return }
        }
    }

    /// Returns whether the string has escapes.
    private mutating func skipString() -> Bool {
        let raw = UnsafeRawBufferPointer(bytes)
        var hasEscapes = false
        offset += 1
        while true {
            while offset + 8 <= bytes.count, Self.isPlain(raw.loadUnaligned(fromByteOffset: offset, as: UInt64.self)) {
                offset += 8
            }
            while offset < bytes.count, bytes[offset] != Self.quote, bytes[offset] != Self.backslash { offset += 1 }
            guard offset < bytes.count, bytes[offset] == Self.backslash else { break }
            hasEscapes = true
            offset += 2
        }
        offset += 1
        return hasEscapes
    }

    /// Whether none of eight bytes is a quote or a backslash.
    private static func isPlain(_ word: UInt64) -> Bool {
        let ones: UInt64 = 0x0101_0101_0101_0101
        let quotes: UInt64 = word ^ 0x2222_2222_2222_2222
        let backslashes: UInt64 = word ^ 0x5c5c_5c5c_5c5c_5c5c
        let quoteMarks: UInt64 = (quotes &- ones) & ~quotes
        let backslashMarks: UInt64 = (backslashes &- ones) & ~backslashes
        let marks: UInt64 = quoteMarks | backslashMarks
        return marks & 0x8080_8080_8080_8080 == 0
    }

    /// An escaped surrogate that has no partner becomes U+FFFD.
    static func unescaped(_ text: UnsafeBufferPointer<UInt8>) -> [UInt8] {
        var result: [UInt8] = []
        result.reserveCapacity(text.count)
        var offset = 0
        while offset < text.count {
            guard text[offset] == backslash, offset + 1 < text.count else {
                result.append(text[offset])
                offset += 1
                continue
            }
            guard var code = unit(at: offset, in: text) else {
                result.append(escaped(by: text[offset + 1]))
                offset += 2
                continue
            }
            offset += 6
            if code >> 10 == 0x36, let low = unit(at: offset, in: text), low >> 10 == 0x37 {
                let high: UInt32 = (code & 0x3ff) << 10
                code = 0x10000 + high + (low & 0x3ff)
                offset += 6
            }
            let scalar: Unicode.Scalar = Unicode.Scalar(code) ?? "\u{FFFD}"
            UTF8.encode(scalar) { result.append($0) }
        }
        return result
    }

    /// The code unit of the `\u` escape at this offset; nil if there is none.
    private static func unit(at offset: Int, in text: UnsafeBufferPointer<UInt8>) -> UInt32? {
        guard offset + 6 <= text.count, text[offset] == backslash, text[offset + 1] == UInt8(ascii: "u") else { return nil }
        let digits = UnsafeBufferPointer(rebasing: text[(offset + 2)..<(offset + 6)])
        return UInt32(String(decoding: digits, as: UTF8.self), radix: 16)
    }

    private static func escaped(by letter: UInt8) -> UInt8 {
        switch letter {
        case UInt8(ascii: "b"): 8
        case UInt8(ascii: "f"): 12
        case UInt8(ascii: "n"): 10
        case UInt8(ascii: "r"): 13
        case UInt8(ascii: "t"): 9
        default: letter
        }
    }
}
