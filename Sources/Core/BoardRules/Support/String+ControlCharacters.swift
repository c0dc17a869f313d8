extension String {
    /// Whether the text contains a C0 or C1 control character (U+0000 to U+001F, U+007F to U+009F). A zero byte would truncate a
    /// name in a process's environment, and other control characters can manipulate a terminal.
    package var hasControlCharacter: Bool {
        utf8.withContiguousStorageIfAvailable { UnsafeRawBufferPointer($0).hasControlCharacter }
            ?? Array(utf8).withUnsafeBytes { $0.hasControlCharacter }
    }
}

extension UnsafeRawBufferPointer {
    /// The bytes must be UTF-8. Names are checked for every command that is applied, so eight ASCII bytes are tested at a time.
    fileprivate var hasControlCharacter: Bool {
        var offset = 0
        while offset + 8 <= count {
            let word = loadUnaligned(fromByteOffset: offset, as: UInt64.self)
            guard word & Self.highBits == 0 else { return hasControlCharacter(from: offset) }
            // Subtracting 0x20 sets the high bit of bytes below 0x20. 0x7F is turned into 0 first, so that subtracting 1 sets its
            // high bit.
            let low = word &- 0x20 &* Self.ones
            let delete = (word ^ (0x7F &* Self.ones)) &- Self.ones
            guard (low | delete) & Self.highBits == 0 else { return true }
            offset += 8
        }
        return hasControlCharacter(from: offset)
    }

    private func hasControlCharacter(from start: Int) -> Bool {
        // U+0080 to U+009F are encoded as this byte, followed by one below 0xA0.
        let lead: UInt8 = 0xC2
        var previous: UInt8 = 0
        for offset in start..<count {
            let byte = self[offset]
            if byte < 0x20 || byte == 0x7F || (previous == lead && byte < 0xA0) { return true }
            previous = byte
        }
        return false
    }

    private static var ones: UInt64 { 0x0101_0101_0101_0101 }
    private static var highBits: UInt64 { 0x8080_8080_8080_8080 }
}
