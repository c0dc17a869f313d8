/// Walks through JSON without building values. It checks no syntax, but stays within any bytes and always moves on.
///
/// The small steps are inlinable, since readers in other modules take them for each token.
@usableFromInline
package struct JSONWalk {
    @inlinable package static var quote: UInt8 { 0x22 }
    private static let backslash: UInt8 = 0x5c

    @usableFromInline package let bytes: UnsafeBufferPointer<UInt8>
    /// Beyond the end after a string that has no closing quote.
    @usableFromInline package var offset: Int

    @inlinable package init(_ bytes: UnsafeBufferPointer<UInt8>, at offset: Int = 0) {
        self.bytes = bytes
        self.offset = offset
    }

    // Square brackets differ from braces in one bit.
    @inlinable package static func opens(_ byte: UInt8) -> Bool { byte | 0x20 == UInt8(ascii: "{") }
    @inlinable package static func closes(_ byte: UInt8) -> Bool { byte | 0x20 == UInt8(ascii: "}") }

    @inlinable static func separates(_ byte: UInt8) -> Bool { byte <= 0x20 || byte == 0x2c || byte == 0x3a }

    /// Moves past blanks, commas and colons, and returns the byte there; nil at the end.
    @inlinable package mutating func peek() -> UInt8? {
        while offset < bytes.count, Self.separates(bytes[offset]) { offset += 1 }
        return offset < bytes.count ? bytes[offset] : nil
    }

    @inlinable package mutating func step() { offset += 1 }

    /// The number, true, false or null that `peek` has found.
    @inlinable package mutating func takeWord() -> UnsafeBufferPointer<UInt8> {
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
        return Self.unescaped(raw) { _ in }.withUnsafeBufferPointer { test($0) }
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

    /// Moves past the string, array or object that starts here. Returns how deep it nests; nil if the text ends before it does.
    /// Unlike `skipValue`, it also heeds a quote or bracket in the middle of a word.
    package mutating func skipEnclosed() -> Int? {
        var walk = self
        defer { self = walk }
        var depth = 0
        var deepest = 0
        while walk.offset < bytes.count {
            let byte = bytes[walk.offset]
            if byte == Self.quote {
                _ = walk.skipString()
            } else {
                walk.offset &+= 1
                guard Self.opens(byte) || Self.closes(byte) else { continue }
                depth &+= Self.opens(byte) ? 1 : -1
                deepest = max(deepest, depth)
            }
            if depth <= 0 { return walk.offset <= bytes.count ? deepest : nil }
        }
        return nil
    }

    /// Moves past the string that starts here, and returns whether it has escapes.
    @inline(__always)
    package mutating func skipString() -> Bool {
        var hasEscapes = false
        var next = nextMark(from: offset &+ 1)
        while next < bytes.count, bytes[next] == Self.backslash {
            hasEscapes = true
            next = nextMark(from: next &+ 2)
        }
        offset = next &+ 1
        return hasEscapes
    }

    /// The offset of the next quote or backslash, or else of the end.
    @inline(__always)
    private func nextMark(from start: Int) -> Int {
        let raw = UnsafeRawBufferPointer(bytes)
        var next = start
        while next <= bytes.count &- 8 {
            let word = UInt64(littleEndian: raw.loadUnaligned(fromByteOffset: next, as: UInt64.self))
            let marks = Self.zeros(in: word ^ 0x2222_2222_2222_2222) | Self.zeros(in: word ^ 0x5c5c_5c5c_5c5c_5c5c)
            guard marks == 0 else { return next &+ marks.trailingZeroBitCount / 8 }
            next &+= 8
            if next &- start == 24 { next = Self.skipBlocks(of: 128, from: next, in: raw) { _ in false } }
        }
        while next < bytes.count, bytes[next] != Self.quote, bytes[next] != Self.backslash { next &+= 1 }
        return next
    }

    /// The lowest bit that is set belongs to the first byte that is 0.
    private static func zeros(in word: UInt64) -> UInt64 { (word &- 0x0101_0101_0101_0101) & ~word & 0x8080_8080_8080_8080 }

    /// The offset of the first block that is incomplete, or has a quote, a backslash or a byte that `stops`.
    @inline(__always)
    static func skipBlocks(of size: Int, from first: Int, in bytes: UnsafeRawBufferPointer, stops: (UInt8) -> Bool) -> Int {
        var next = first
        while next <= bytes.count &- size {
            var special: UInt8 = 0
            // Without branches, so that the compiler makes vector instructions of it.
            for offset in 0..<size {
                let byte = bytes[next &+ offset]
                special |= (stops(byte) ? 1 : 0) | (byte == 0x22 ? 1 : 0) | (byte == 0x5c ? 1 : 0)
            }
            guard special == 0 else { break }
            next &+= size
        }
        return next
    }

    /// The offset behind the string whose opening quote is at `start`.
    package static func endOfString(at start: Int, in text: [UInt8]) -> Int {
        text.withUnsafeBufferPointer { bytes in
            var walk = JSONWalk(bytes, at: start)
            _ = walk.skipString()
            return walk.offset
        }
    }

    /// The UTF-8 of what stands between a string's quotes.
    /// - Parameters:
    ///   - allowsBadHex: a `\u` without four hex digits stands for a character too, U+FFFD if need be, instead of the letter u.
    ///   - atLoneSurrogate: gets the offset of the digits of each lone surrogate. Unless it throws, the result has U+FFFD.
    package static func unescaped<Failure>(
        _ text: UnsafeBufferPointer<UInt8>, allowsBadHex: Bool = false, atLoneSurrogate: (Int) throws(Failure) -> Void
    ) throws(Failure) -> [UInt8] {
        var result: [UInt8] = []
        result.reserveCapacity(text.count)
        var offset = 0
        while offset < text.count {
            guard text[offset] == backslash, offset + 1 < text.count else {
                let end = JSONWalk(text).nextMark(from: offset + 1)
                result.append(contentsOf: UnsafeBufferPointer(rebasing: text[offset..<end]))
                offset = end
                continue
            }
            guard var code = unit(at: offset, in: text, allowsBadHex) else {
                result.append(escaped(by: text[offset + 1]))
                offset += 2
                continue
            }
            offset += 6
            if code >> 10 == 0x36, let low = unit(at: offset, in: text, allowsBadHex), low >> 10 == 0x37 {
                let high: UInt32 = (code & 0x3ff) << 10
                code = 0x10000 + high + (low & 0x3ff)
                offset += 6
            }
            let scalar = Unicode.Scalar(code)
            if scalar == nil { try atLoneSurrogate(offset - 4) }
            UTF8.encode(scalar ?? "\u{FFFD}") { result.append($0) }
        }
        return result
    }

    /// The code unit of the `\u` escape at this offset; nil if there is none.
    private static func unit(at offset: Int, in text: UnsafeBufferPointer<UInt8>, _ allowsBadHex: Bool) -> UInt32? {
        guard offset + 2 <= text.count, text[offset] == backslash, text[offset + 1] == UInt8(ascii: "u") else { return nil }
        let digits = UnsafeBufferPointer(rebasing: text[(offset + 2)...].prefix(4))
        let code = UInt32(String(decoding: digits, as: UTF8.self), radix: 16)
        return allowsBadHex ? code ?? 0xfffd : digits.count == 4 ? code : nil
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
