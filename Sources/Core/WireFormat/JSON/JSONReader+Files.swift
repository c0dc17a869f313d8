import BoardRules

/// JSON that people write by hand.
extension JSONReader {
    /// Like `read`, but an error names the line and column, and the usual mistake if it is one.
    /// - Parameter origin: where the text starts, if it is a part of a file. The caller names that line, so errors leave it out.
    package static func readFile(
        _ text: [UInt8], origin: (line: Int, column: Int)? = nil, deepest: Int = maximumDepth
    ) throws(WireError) -> JSONValue {
        do {
            return try parse(text, deepest: deepest)
        } catch {
            let offset = min(error.offset, text.count)
            let start = origin ?? (line: 1, column: 1)
            let lines = text[..<offset].split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
            // Continuation bytes of UTF-8 take no column.
            let column = (lines.last?.count { $0 & 0xc0 != 0x80 } ?? 0) + (lines.count == 1 ? start.column : 1)
            let line = origin != nil && lines.count == 1 ? "" : "line \(start.line + lines.count - 1), "
            throw WireError("\(line)column \(column): \(cause(at: offset, of: text) ?? error.what)")
        }
    }

    private static func cause(at offset: Int, of text: [UInt8]) -> String? {
        let rest = String(decoding: text[offset...].prefix(8), as: UTF8.self).unicodeScalars
        switch rest.first {
        case nil: return text.allSatisfy { $0 <= 0x20 } ? "the text is empty" : "the text ends too early"
        case "\u{fffd}": return "the text is not UTF-8; save it as UTF-8"
        case "'", "“", "”", "„", "‘": return "JSON needs straight double quotes"
        case "`": return "a Markdown code fence is not JSON"
        case "N" where rest.starts(with: "NaN".unicodeScalars), "I" where rest.starts(with: "Inf".unicodeScalars):
            return "JSON has no NaN or Infinity; use null"
        case "/", "#": return "comments are not allowed"
        case "}", "]":
            return text[..<offset].last { $0 > 0x20 } == UInt8(ascii: ",") ? "a comma before \(rest.first!) is not allowed" : nil
        default: return nil
        }
    }

    /// Replaces comments (`//`, `#` and `/* */`) and commas before a closing bracket with spaces, so that nothing else moves.
    package static func withoutComments(_ text: [UInt8]) -> [UInt8] {
        var text = text
        var offset = 0
        var comma = Int?.none
        var previous = UInt8(0)
        func blank(through end: Int) {
            for index in offset..<end where text[index] != UInt8(ascii: "\n") { text[index] = UInt8(ascii: " ") }
            offset = end
        }
        while offset < text.count {
            let byte = text[offset]
            if byte == UInt8(ascii: "#") || text[offset...].starts(with: "//".utf8) {
                blank(through: text[offset...].firstIndex { $0 == 0x0a || $0 == 0x0d } ?? text.count)
            } else if text[offset...].starts(with: "/*".utf8) {
                guard let end = text[(offset + 2)...].firstRange(of: "*/".utf8) else { break }
                blank(through: end.upperBound)
            } else {
                if let comma, "}]".utf8.contains(byte) { text[comma] = UInt8(ascii: " ") }
                if byte > 0x20 {
                    comma = byte == UInt8(ascii: ",") && !"{[".utf8.contains(previous) ? offset : nil
                    previous = byte
                }
                offset = byte == UInt8(ascii: "\"") ? JSONWalk.endOfString(at: offset, in: text) : offset + 1
            }
        }
        return text
    }
}
