/// A member of a JSON object, whose value stays text.
package struct JSONMember {
    /// UTF-8, without quotes and escapes. An escaped surrogate that has no partner becomes U+FFFD.
    package let name: [UInt8]
    package let value: [UInt8]

    private static let (quote, backslash) = (UInt8(ascii: "\""), UInt8(ascii: "\\"))
    private static let (opening, closing) = (Array("{[".utf8), Array("}]".utf8))

    /// The members of an object; nil for any other value. A text that is not JSON gives some members or none.
    package static func all(in json: [UInt8]) -> [JSONMember]? {
        let text = JSONSyntax.compacted(json)
        guard text.first == UInt8(ascii: "{") else { return nil }
        var (members, start) = ([JSONMember](), 1)
        while start < text.count, text[start] == quote {
            let colon = endOfString(at: start, in: text)
            guard colon < text.count else { break }
            let end = endOfValue(at: colon + 1, in: text)
            members.append(JSONMember(name: unescaped(text[start + 1..<colon - 1]), value: Array(text[colon + 1..<end])))
            start = end + 1
        }
        return members
    }

    package static func object(_ members: [JSONMember]) -> [UInt8] {
        let inner = members.map { quoted($0.name) + [UInt8(ascii: ":")] + $0.value }.joined(separator: [UInt8(ascii: ",")])
        return [UInt8(ascii: "{")] + inner + [UInt8(ascii: "}")]
    }

    /// UTF-8 as a JSON string.
    package static func quoted(_ text: some Sequence<UInt8>) -> [UInt8] {
        var json = [quote]
        for byte in text {
            if byte < 0x20 {
                json += "\\u00\(byte >> 4)\(String(byte & 15, radix: 16))".utf8
            } else {
                if byte == quote || byte == backslash { json.append(backslash) }
                json.append(byte)
            }
        }
        return json + [quote]
    }

    private static func endOfString(at start: Int, in text: [UInt8]) -> Int {
        var offset = start + 1
        while offset < text.count, text[offset] != quote { offset += text[offset] == backslash ? 2 : 1 }
        return min(offset + 1, text.count)
    }

    private static func endOfValue(at start: Int, in text: [UInt8]) -> Int {
        var (offset, depth) = (start, 0)
        while offset < text.count, depth > 0 || text[offset] != UInt8(ascii: ",") && !closing.contains(text[offset]) {
            depth += opening.contains(text[offset]) ? 1 : closing.contains(text[offset]) ? -1 : 0
            offset = text[offset] == quote ? endOfString(at: offset, in: text) : offset + 1
        }
        return offset
    }

    private static func unescaped(_ text: ArraySlice<UInt8>) -> [UInt8] {
        guard text.contains(backslash) else { return Array(text) }
        var (rest, bytes, units) = (text, [UInt8](), [UInt16]())
        while let byte = rest.popFirst() {
            let escape = byte == backslash ? rest.popFirst() : nil
            if escape == UInt8(ascii: "u") {
                units.append(UInt16(String(decoding: rest.prefix(4), as: UTF8.self), radix: 16) ?? 0xfffd)
                rest = rest.dropFirst(4)
                continue
            }
            bytes += String(decoding: units, as: UTF16.self).utf8
            units = []
            bytes.append(zip("bfnrt".utf8, [8, 12, 10, 13, 9] as [UInt8]).first { $0.0 == escape }?.1 ?? escape ?? byte)
        }
        return bytes + String(decoding: units, as: UTF16.self).utf8
    }
}
