/// A member of a JSON object, whose value stays text.
package struct JSONMember {
    /// UTF-8, without quotes and escapes. An escaped surrogate that has no partner becomes U+FFFD.
    package let name: [UInt8]
    package let value: [UInt8]

    private static let quote = UInt8(ascii: "\"")
    private static let backslash = UInt8(ascii: "\\")
    private static let comma = UInt8(ascii: ",")

    /// The members of an object; nil for any other value. A text that is not JSON gives some members or none.
    package static func all(in json: [UInt8]) -> [JSONMember]? {
        let text = JSONSyntax.compacted(json)
        guard text.first == UInt8(ascii: "{") else { return nil }
        return text.withUnsafeBufferPointer { bytes in
            var members: [JSONMember] = []
            var walk = JSONWalk(bytes, at: 1)
            while walk.offset < bytes.count, bytes[walk.offset] == quote {
                let start = walk.offset
                _ = walk.skipString()
                let colon = walk.offset
                guard colon < bytes.count else { break }
                walk.step()
                while walk.offset < bytes.count, case let byte = bytes[walk.offset], byte != comma, !JSONWalk.closes(byte) {
                    if byte == quote || JSONWalk.opens(byte) { _ = walk.skipEnclosed() } else { walk.step() }
                }
                let name = JSONWalk.unescaped(.init(rebasing: bytes[start + 1..<colon - 1]), allowsBadHex: true) { _ in }
                members.append(JSONMember(name: name, value: Array(bytes[colon + 1..<min(walk.offset, bytes.count)])))
                walk.step()
            }
            return members
        }
    }

    package static func object(_ members: [JSONMember]) -> [UInt8] {
        let inner = members.map { quoted($0.name) + [UInt8(ascii: ":")] + $0.value }.joined(separator: [comma])
        return [UInt8(ascii: "{")] + inner + [UInt8(ascii: "}")]
    }

    /// The UTF-8 of a JSON string without white space around it; nil for any other value.
    package static func unquoted(_ json: [UInt8]) -> [UInt8]? {
        guard json.count >= 2, json.first == quote else { return nil }
        return json[1..<json.count - 1].withUnsafeBufferPointer { JSONWalk.unescaped($0, allowsBadHex: true) { _ in } }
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
}
