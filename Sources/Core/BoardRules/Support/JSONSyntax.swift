/// Checks whether a text is valid JSON (RFC 8259), without building a value. Accepts any bytes, refuses nesting deeper than 128,
/// and doesn't recurse.
package enum JSONSyntax {
    /// The maximum nesting depth of arrays and objects (RFC 8259, section 9, permits a limit).
    package static let maxDepth = 128
    /// The same for a request or a file that has such values inside.
    package static let maxEnclosingDepth = maxDepth + 8

    /// Whether the bytes are exactly one JSON value in valid UTF-8, with optional white space around it.
    package static func isValid(_ bytes: [UInt8]) -> Bool {
        bytes.withUnsafeBytes { buffer in
            var scanner = JSONScanner(bytes: buffer)
            return scanner.document()
        }
    }

    /// What is wrong with a text, and at which byte.
    package struct Fault: Error {
        package let what: String
        package let offset: Int

        package init(_ what: String, at offset: Int) {
            self.what = what
            self.offset = offset
        }
    }

    /// Nil if the text is valid. `deepest`: how deep it may nest.
    package static func fault(in bytes: [UInt8], deepest: Int = maxDepth) -> Fault? {
        bytes.withUnsafeBytes { buffer in
            var scanner = JSONScanner(bytes: buffer, deepest: min(deepest, maxEnclosingDepth))
            guard !scanner.document() else { return nil }
            let what = scanner.expected.map { "expected \($0)" } ?? "nested deeper than \(min(scanner.deepest, maxDepth))"
            return Fault(what, at: scanner.slot)
        }
    }

    /// The text without the white space between its tokens. An invalid text stays as it is.
    package static func compacted(_ text: [UInt8]) -> [UInt8] {
        let hasSpace = text.withUnsafeBytes { buffer in
            var scanner = JSONScanner(bytes: buffer)
            return scanner.hasSpaceBetweenTokens()
        }
        guard hasSpace, isValid(text) else { return text }
        var isInString = false
        var isEscaped = false
        return text.filter { byte in
            if byte == UInt8(ascii: "\""), !isEscaped { isInString.toggle() }
            isEscaped = byte == UInt8(ascii: "\\") && !isEscaped
            return isInString || byte > 0x20
        }
    }
}

/// A single pass over the bytes, without backtracking.
private struct JSONScanner {
    let bytes: UnsafeRawBufferPointer
    var slot = 0
    /// One bit for each open bracket, the innermost in the lowest: 1 for an object, 0 for an array.
    var brackets: UInt128 = 0
    /// The bits that were shifted out of `brackets`.
    var outerBrackets: UInt8 = 0
    var depth = 0
    var deepest = JSONSyntax.maxDepth
    /// After a failure: what should be at `slot`; nil if the text nests too deep.
    var expected: StaticString?

    private mutating func lacks(_ what: StaticString) -> Bool {
        expected = what
        return false
    }

    /// The current byte; 0 at the end, which can't start a token.
    var byte: UInt8 { slot < bytes.count ? bytes[slot] : 0 }
    var inObject: Bool { brackets & 1 == 1 }

    mutating func document() -> Bool {
        while true {
            skipSpace()
            switch byte {
            case UInt8(ascii: "{"), UInt8(ascii: "["):
                guard open() else { return false }
                if byte == (inObject ? UInt8(ascii: "}") : UInt8(ascii: "]")) {
                    close()
                } else {
                    if inObject, !memberName() { return false }
                    continue
                }
            case UInt8(ascii: "\""): guard string() else { return false }
            case UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"): guard number() else { return false }
            case UInt8(ascii: "t"): guard literal(#""true""#) else { return false }
            case UInt8(ascii: "f"): guard literal(#""false""#) else { return false }
            case UInt8(ascii: "n"): guard literal(#""null""#) else { return false }
            default: return lacks("a value")
            }
            guard let more = afterValue() else {
                return lacks(expected ?? (depth == 0 ? "the end" : inObject ? "\",\" or \"}\"" : "\",\" or \"]\""))
            }
            if !more { return true }
        }
    }

    /// Meaningless for an invalid text.
    mutating func hasSpaceBetweenTokens() -> Bool {
        while slot < bytes.count {
            if byte <= 0x20 { return true }
            if byte != UInt8(ascii: "\"") { slot += 1 } else if !string() { return false }
        }
        return false
    }

    /// Called after a value. True if another value must follow, false at the end of the text, nil for an error.
    private mutating func afterValue() -> Bool? {
        while true {
            skipSpace()
            if depth == 0 { return slot == bytes.count ? false : nil }
            switch byte {
            case UInt8(ascii: ","):
                slot += 1
                if inObject {
                    skipSpace()
                    guard memberName() else { return nil }
                }
                return true
            case UInt8(ascii: "}"):
                guard inObject else { return nil }
                close()
            case UInt8(ascii: "]"):
                guard !inObject else { return nil }
                close()
            default: return nil
            }
        }
    }

    private mutating func open() -> Bool {
        guard depth < deepest else { return false }
        depth += 1
        outerBrackets = outerBrackets << 1 | UInt8(truncatingIfNeeded: brackets >> 127)
        brackets = brackets << 1 | (byte == UInt8(ascii: "{") ? 1 : 0)
        slot += 1
        skipSpace()
        return true
    }

    private mutating func close() {
        depth -= 1
        brackets = brackets >> 1 | UInt128(outerBrackets & 1) << 127
        outerBrackets >>= 1
        slot += 1
    }

    private mutating func skipSpace() {
        while slot < bytes.count {
            let byte = bytes[slot]
            guard byte == 0x20 || byte == 0x0a || byte == 0x0d || byte == 0x09 else { return }
            slot += 1
        }
    }

    private mutating func memberName() -> Bool {
        guard byte == UInt8(ascii: "\"") else { return lacks("a name in quotes") }
        guard string() else { return false }
        skipSpace()
        guard byte == UInt8(ascii: ":") else { return lacks("\":\"") }
        slot += 1
        return true
    }

    /// `word`: in quotes, as an error names it.
    private mutating func literal(_ word: StaticString) -> Bool {
        for offset in 1..<word.utf8CodeUnitCount - 1 {
            guard byte == word.utf8Start[offset] else { return lacks(word) }
            slot += 1
        }
        return true
    }

    private mutating func digits() -> Bool {
        let start = slot
        while slot < bytes.count, bytes[slot] &- UInt8(ascii: "0") < 10 { slot += 1 }
        return slot > start || lacks("a digit")
    }

    /// RFC 8259, section 6.
    private mutating func number() -> Bool {
        if byte == UInt8(ascii: "-") { slot += 1 }
        if byte == UInt8(ascii: "0") { slot += 1 } else { guard digits() else { return false } }
        if byte == UInt8(ascii: ".") {
            slot += 1
            guard digits() else { return false }
        }
        if byte | 0x20 == UInt8(ascii: "e") {
            slot += 1
            if byte == UInt8(ascii: "+") || byte == UInt8(ascii: "-") { slot += 1 }
            guard digits() else { return false }
        }
        return true
    }

    /// RFC 8259, section 7. `slot` is at the opening quote.
    private mutating func string() -> Bool {
        slot += 1
        while true {
            skipPlain()
            guard slot < bytes.count else { return lacks("a closing quote") }
            let byte = bytes[slot]
            switch byte {
            case UInt8(ascii: "\""):
                slot += 1
                return true
            case UInt8(ascii: "\\"): guard escape() else { return false }
            case 0..<0x20: return lacks("an escape instead of a control character")
            case 0x20..<0x80: slot += 1
            default: guard multiByte() else { return lacks("UTF-8") }
            }
        }
    }

    /// Skips to the next quote, backslash, control character or non-ASCII byte. Tests eight bytes at a time, except for the last
    /// seven.
    private mutating func skipPlain() {
        let ones: UInt64 = 0x0101_0101_0101_0101
        guard let start = bytes.baseAddress else { return }
        var next = slot
        let last = bytes.count - 8
        while next <= last {
            let word = UInt64(littleEndian: start.loadUnaligned(fromByteOffset: next, as: UInt64.self))
            // Subtracting makes the high bit of a matching byte 1. Bytes whose high bit was already 1 are not ASCII and must be
            // examined anyway.
            let control = word &- ones &* 0x20
            let quote = (word ^ (ones &* 0x22)) &- ones
            let backslash = (word ^ (ones &* 0x5c)) &- ones
            let special = (word | control | quote | backslash) & (ones &* 0x80)
            guard special == 0 else {
                next += special.trailingZeroBitCount / 8
                break
            }
            next += 8
            guard next - slot == 32 else { continue }
            next = JSONWalk.skipBlocks(of: 32, from: next, in: bytes) { Int8(bitPattern: $0) < 0x20 }
        }
        slot = next
    }

    private mutating func escape() -> Bool {
        slot += 1
        switch byte {
        case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "/"), UInt8(ascii: "b"), UInt8(ascii: "f"),
            UInt8(ascii: "n"), UInt8(ascii: "r"), UInt8(ascii: "t"):
            slot += 1
            return true
        case UInt8(ascii: "u"):
            slot += 1
            for _ in 0..<4 {
                guard byte &- UInt8(ascii: "0") < 10 || (byte | 0x20) &- UInt8(ascii: "a") < 6 else {
                    return lacks("a hex digit")
                }
                slot += 1
            }
            return true
        default: return lacks("an escape")
        }
    }

    /// Checks one non-ASCII character (Unicode 16, table 3-7: well-formed UTF-8 byte sequences).
    private mutating func multiByte() -> Bool {
        let length: Int
        var second: ClosedRange<UInt8> = 0x80...0xbf
        switch bytes[slot] {
        case 0xc2...0xdf: length = 2
        case 0xe0:
            length = 3
            second = 0xa0...0xbf
        case 0xed:
            length = 3
            second = 0x80...0x9f
        case 0xe1...0xef: length = 3
        case 0xf0:
            length = 4
            second = 0x90...0xbf
        case 0xf1...0xf3: length = 4
        case 0xf4:
            length = 4
            second = 0x80...0x8f
        default: return false
        }
        guard bytes.count - slot >= length, second.contains(bytes[slot + 1]) else { return false }
        for offset in 2..<max(length, 2) where bytes[slot + offset] & 0xc0 != 0x80 { return false }
        slot += length
        return true
    }
}
