package import BoardRules

/// Writes JSON text (RFC 8259) without white space, and adds the commas.
///
/// It does not check that names and ends are in the right places: the callers must take care of that.
package struct JSONWriter: Sendable {
    /// The bytes written so far.
    package private(set) var bytes: [UInt8] = []
    private var needsComma = false
    /// `raw` leaves line breaks as they are: for a standalone document rather than JSON lines.
    private let keepsLineBreaks: Bool
    /// The day of the last time, and the offset of its text. Nearly all times of an answer have the same.
    private var date = (day: Int64.min, offset: 0)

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

    /// Text that goes before a value, or ends an object, exactly as it is: the caller writes the commas.
    package mutating func verbatim(_ text: StaticString) {
        append(text)
        needsComma = false
    }

    /// Takes back the end of the last object, so that it can get more fields.
    package mutating func reopenObject() { bytes.removeLast() }

    package mutating func null() { plain("null") }
    package mutating func bool(_ value: Bool) { plain(value ? "true" : "false") }

    package mutating func number(_ value: UInt64) {
        separate()
        withUnsafeTemporaryAllocation(of: UInt8.self, capacity: 20) { text in
            var rest = value
            var start = 20
            repeat {
                start -= 1
                text[start] = UInt8(ascii: "0") + UInt8(rest % 10)
                rest /= 10
            } while rest > 0
            bytes.append(contentsOf: UnsafeBufferPointer(rebasing: text[start..<20]))
        }
    }

    package mutating func number(_ value: Int64) {
        if value < 0 {
            separate()
            verbatim("-")
        }
        number(value.magnitude)
    }

    /// A string, escaped where RFC 8259, section 7, demands it.
    package mutating func string(_ value: String) {
        separate()
        bytes.append(UInt8(ascii: "\""))
        var value = value
        value.withUTF8 { appendEscaped($0) }
        bytes.append(UInt8(ascii: "\""))
    }

    package mutating func uuid(_ id: JobID) {
        fill(#""00000000-0000-0000-0000-000000000000""#) { text, start in
            let hex: StaticString = "0123456789abcdef"
            func put(_ value: UInt64, _ range: Range<Int>) {
                var rest = value
                for offset in range.reversed() {
                    text[start &+ offset] = hex.utf8Start[Int(rest & 15)]
                    rest &>>= 4
                }
            }
            put(id.high >> 32, 1..<9)
            put(id.high >> 16, 10..<14)
            put(id.high, 15..<19)
            put(id.low >> 48, 20..<24)
            put(id.low, 25..<37)
        }
    }

    /// A time as an RFC 3339 string.
    package mutating func time(_ value: JobTimestamp) {
        let (day, ofDay) = value.milliseconds.quotientAndRemainder(dividingBy: 86_400_000)
        let isUsual = value.milliseconds >= 0 && value <= BoardLimits.lastMoment
        guard isUsual, day == date.day else {
            plain("\"")
            if isUsual { date = (day, bytes.count) }
            value.appendRFC3339(to: &bytes)
            return append("\"")
        }
        let earlier = date.offset
        fill(#""0000-00-00T00:00:00.000Z""#) { text, start in
            func put(_ value: Int64, _ offset: Int) {
                text[start + offset] += UInt8(value / 10)
                text[start + offset + 1] += UInt8(value % 10)
            }
            for offset in 0..<10 { text[start &+ 1 &+ offset] = text[earlier &+ offset] }
            put(ofDay / 3_600_000, 12)
            put(ofDay / 60_000 % 60, 15)
            put(ofDay / 1000 % 60, 18)
            put(ofDay % 1000 / 10, 21)
            text[start + 23] += UInt8(ofDay % 10)
        }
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

    @inline(__always)
    private mutating func append(_ text: StaticString) { text.withUTF8Buffer { bytes.append(contentsOf: $0) } }

    @inline(__always)
    private mutating func plain(_ text: StaticString) {
        separate()
        append(text)
    }

    /// Adds a pattern, and lets `digits` change it. That gets all bytes, and the offset of the pattern.
    @inline(__always)
    private mutating func fill(_ pattern: StaticString, _ digits: (UnsafeMutableBufferPointer<UInt8>, Int) -> Void) {
        plain(pattern)
        bytes.withUnsafeMutableBufferPointer { digits($0, $0.count - pattern.utf8CodeUnitCount) }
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
        bytes.append(contentsOf: UnsafeBufferPointer(rebasing: utf8[start...]))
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
