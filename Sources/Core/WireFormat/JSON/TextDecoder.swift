/// Converts a file or a body to UTF-8 without a byte order mark, piece by piece.
///
/// UTF-16 and UTF-32 are recognised by their mark. Anything else passes unchanged, for its reader to check: one code page
/// can't be told from another, so the user has to name it.
package struct TextDecoder: Sendable {
    package enum Encoding: Sendable, Equatable {
        case utf8, windows1252
        /// UTF-16 or UTF-32, by the bytes of a code unit.
        case wide(bytes: Int, isBigEndian: Bool)

        /// The name in a `charset` or an option. Like browsers, this reads ISO 8859-1 as Windows-1252.
        package init?(name: String) {
            switch name.lowercased().filter({ $0.isLetter || $0.isNumber }) {
            case "utf8": self = .utf8
            case "windows1252", "cp1252", "iso88591", "latin1": self = .windows1252
            default: return nil
            }
        }
    }

    /// What Windows-1252 has from 0x80 to 0x9f.
    private static let windowsExtras = Array("€\u{81}‚ƒ„…†‡ˆ‰Š‹Œ\u{8d}Ž\u{8f}\u{90}‘’“”•–—˜™š›œ\u{9d}žŸ".unicodeScalars)

    private let fallback: Encoding
    private var encoding: Encoding?
    private var pending: [UInt8] = []

    /// `fallback`: for a text that has no mark.
    package init(otherwise fallback: Encoding = .utf8) { self.fallback = fallback }

    /// Whether the text so far has needed no conversion.
    package var isUTF8: Bool { encoding == .utf8 }

    package static func utf8(_ whole: [UInt8], otherwise fallback: Encoding = .utf8) throws(WireError) -> [UInt8] {
        var decoder = TextDecoder(otherwise: fallback)
        return try decoder.decode(whole, isLast: true)
    }

    package mutating func decode(_ piece: [UInt8], isLast: Bool) throws(WireError) -> [UInt8] {
        var bytes = pending.isEmpty ? piece : pending + piece
        pending = []
        if encoding == nil {
            guard bytes.count >= 4 || isLast else {
                pending = bytes
                return []
            }
            encoding = try detect(&bytes)
        }
        switch encoding {
        case .wide(let width, let isBigEndian): return try convert(bytes, width, isBigEndian, isLast: isLast)
        case .windows1252:
            return bytes.flatMap {
                (0x80..<0xa0).contains($0) ? Self.windowsExtras[Int($0) - 0x80].utf8 : Unicode.Scalar($0).utf8
            }
        default: return bytes
        }
    }

    /// Removes the mark.
    private func detect(_ bytes: inout [UInt8]) throws(WireError) -> Encoding {
        let marks: [([UInt8], Encoding)] = [
            ([0xef, 0xbb, 0xbf], .utf8), ([0xff, 0xfe, 0, 0], .wide(bytes: 4, isBigEndian: false)),
            ([0, 0, 0xfe, 0xff], .wide(bytes: 4, isBigEndian: true)), ([0xff, 0xfe], .wide(bytes: 2, isBigEndian: false)),
            ([0xfe, 0xff], .wide(bytes: 2, isBigEndian: true)),
        ]
        // The usual case, and the fast one.
        if let first = bytes.first, first == UInt8(ascii: "{"), bytes.count < 2 || bytes[1] != 0 { return fallback }
        for (mark, encoding) in marks where bytes.starts(with: mark) {
            bytes.removeFirst(mark.count)
            return encoding
        }
        if bytes.starts(with: [0x50, 0x4b, 3, 4]) || bytes.starts(with: [0xd0, 0xcf, 0x11, 0xe0]) {
            throw WireError("this is a workbook or an archive, not text; save the sheet as CSV")
        }
        if bytes.starts(with: [0x1f, 0x8b]) { throw WireError("this is compressed with gzip; decompress it first") }
        // A batch of jobs is one long line, and its start tells as much.
        if bytes.prefix(4).contains(0) || bytes.prefix(1024).prefix(while: { $0 != 0x0a }).contains(0) {
            throw WireError("the text has zero bytes; save it as UTF-8, or as UTF-16 or UTF-32 with a byte order mark")
        }
        return fallback
    }

    private mutating func convert(_ bytes: [UInt8], _ width: Int, _ isBigEndian: Bool, isLast: Bool) throws(WireError) -> [UInt8]
    {
        func unit(at start: Int) -> UInt32? {
            guard start + width <= bytes.count else { return nil }
            return (0..<width).reduce(0) { $0 << 8 | UInt32(bytes[start + (isBigEndian ? $1 : width - 1 - $1)]) }
        }
        var text = [UInt8]()
        var offset = 0
        while var code = unit(at: offset) {
            var length = width
            if width == 2, code & 0xfc00 == 0xd800 {
                guard let second = unit(at: offset + 2) else { break }
                if second & 0xfc00 == 0xdc00 {
                    code = 0x10000 + (code & 0x3ff) << 10 + second & 0x3ff
                    length = 4
                }
            }
            guard let scalar = Unicode.Scalar(code) else { throw WireError("the text is not valid UTF-\(8 * width)") }
            text += scalar.utf8
            offset += length
        }
        pending = Array(bytes[offset...])
        guard pending.isEmpty || !isLast else { throw WireError("the UTF-\(8 * width) text ends in the middle of a character") }
        return text
    }
}
