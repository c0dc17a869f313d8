import BoardRules

/// Writes JSON text (RFC 8259) without white space, and adds the commas.
///
/// It does not check that names and ends are in the right places: the callers must take care of that.
package struct JSONWriter: Sendable {
    /// The bytes written so far.
    package private(set) var bytes: [UInt8] = []
    private var needsComma = false
    /// `raw` leaves line breaks as they are: for a standalone document rather than JSON lines.
    private let keepsLineBreaks: Bool

    package init(keepsLineBreaks: Bool = false, capacity: Int = 0) {
        if capacity > 0 { bytes.reserveCapacity(capacity) }
        self.keepsLineBreaks = keepsLineBreaks
    }

    /// The text written so far.
    package var text: String { String(decoding: bytes, as: UTF8.self) }

    package mutating func beginObject() { begin(UInt8(ascii: "{")) }
    package mutating func endObject() { end(UInt8(ascii: "}")) }
    package mutating func beginArray() { begin(UInt8(ascii: "[")) }
    package mutating func endArray() { end(UInt8(ascii: "]")) }

    /// Ends the line after a top-level value, as in JSON lines.
    package mutating func endLine() {
        bytes.append(UInt8(ascii: "\n"))
        needsComma = false
    }

    /// The name of the next value.
    package mutating func key(_ name: String) {
        string(name)
        bytes.append(UInt8(ascii: ":"))
        needsComma = false
    }

    /// The same for a name that is quoted already and has its colon.
    mutating func key(label: [UInt8]) {
        separate()
        bytes.append(contentsOf: label)
        needsComma = false
    }

    package mutating func null() { plain("null") }
    package mutating func bool(_ value: Bool) { plain(value ? "true" : "false") }
    package mutating func number(_ value: UInt64) { plain(String(value)) }
    package mutating func number(_ value: Int64) { plain(String(value)) }

    /// A string, escaped where RFC 8259, section 7, demands it.
    package mutating func string(_ value: String) {
        separate()
        bytes.append(UInt8(ascii: "\""))
        var value = value
        value.withUTF8 { appendEscaped($0) }
        bytes.append(UInt8(ascii: "\""))
    }

    /// A time as an RFC 3339 string.
    mutating func time(_ value: JobTimestamp) {
        separate()
        bytes.append(UInt8(ascii: "\""))
        value.appendRFC3339(to: &bytes)
        bytes.append(UInt8(ascii: "\""))
    }

    /// Appends JSON text as it is; empty text becomes `null`. Line breaks, which JSON has only between tokens, become spaces so
    /// that the output stays on one line, unless `keepsLineBreaks` is set.
    package mutating func raw(_ json: [UInt8]) {
        guard !json.isEmpty else { return null() }
        separate()
        let start = bytes.count
        bytes.append(contentsOf: json)
        guard !keepsLineBreaks else { return }
        for offset in start..<bytes.count where bytes[offset] == UInt8(ascii: "\n") || bytes[offset] == UInt8(ascii: "\r") {
            bytes[offset] = UInt8(ascii: " ")
        }
    }

    // Named values.

    package mutating func field(_ name: String, _ value: String?) {
        key(name)
        if let value { string(value) } else { null() }
    }

    package mutating func field(_ name: String, _ value: UInt64?) {
        key(name)
        if let value { number(value) } else { null() }
    }

    package mutating func field(_ name: String, _ value: Bool) {
        key(name)
        bool(value)
    }

    /// A number as a string of 16 hex digits, since not every JSON reader keeps all 64 bits of a number.
    package static func hex(_ value: UInt64) -> String {
        let digits = String(value, radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }

    private mutating func plain(_ text: String) {
        separate()
        var text = text
        text.withUTF8 { bytes.append(contentsOf: $0) }
    }

    private mutating func begin(_ bracket: UInt8) {
        separate()
        bytes.append(bracket)
        needsComma = false
    }

    private mutating func end(_ bracket: UInt8) {
        bytes.append(bracket)
        needsComma = true
    }

    private mutating func separate() {
        if needsComma { bytes.append(UInt8(ascii: ",")) }
        needsComma = true
    }

    private mutating func appendEscaped(_ utf8: UnsafeBufferPointer<UInt8>) {
        var start = 0
        for (offset, byte) in utf8.enumerated() where byte < 0x20 || byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") {
            bytes.append(contentsOf: utf8[start..<offset])
            appendEscape(byte)
            start = offset + 1
        }
        bytes.append(contentsOf: utf8[start...])
    }

    private mutating func appendEscape(_ byte: UInt8) {
        bytes.append(UInt8(ascii: "\\"))
        switch byte {
        case 0x08: bytes.append(UInt8(ascii: "b"))
        case 0x09: bytes.append(UInt8(ascii: "t"))
        case 0x0a: bytes.append(UInt8(ascii: "n"))
        case 0x0c: bytes.append(UInt8(ascii: "f"))
        case 0x0d: bytes.append(UInt8(ascii: "r"))
        case UInt8(ascii: "\""), UInt8(ascii: "\\"): bytes.append(byte)
        default:
            let low = byte & 0xf
            bytes.append(contentsOf: "u00".utf8)
            bytes.append(UInt8(ascii: "0") + byte >> 4)
            bytes.append(low < 10 ? UInt8(ascii: "0") + low : UInt8(ascii: "a") + low - 10)
        }
    }
}
