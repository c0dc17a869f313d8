import BoardRules

/// Reads one JSON value, strictly (RFC 8259): no comments, no trailing commas, no lone surrogates, only well-formed UTF-8, and
/// only white space after the value. Any other input causes a `WireError` that names the byte offset.
///
/// `JSONSyntax` checks the grammar first. This type only builds values from a text that is known to be valid.
package struct JSONReader {
    /// How deep arrays and objects may nest. The limit keeps any input from exhausting the stack.
    package static let maximumDepth = JSONSyntax.maxDepth

    private let bytes: [UInt8]
    private let most: Int
    private let opaque: Set<String>
    /// False inside of an opaque value.
    private var isKept = true
    private var kept = 0
    private var slot = 0

    private init(_ bytes: [UInt8], most: Int, opaque: Set<String>) {
        self.bytes = bytes
        self.most = most
        self.opaque = opaque
    }

    /// Reads the whole text as one value.
    /// - Parameters:
    ///   - deepest: how deep it may nest, at most `JSONSyntax.maxEnclosingDepth`.
    ///   - most: how many values it may have. A value takes up to 40 times as much memory as its text.
    ///   - opaque: names of members whose values are wanted as text only. What is inside of them is checked, but neither kept nor
    ///     counted.
    package static func read(
        _ text: [UInt8], deepest: Int = maximumDepth, most: Int = .max, opaque: Set<String> = []
    ) throws(WireError) -> JSONValue {
        do {
            return try parse(text, deepest: deepest, most: most, opaque: opaque)
        } catch {
            throw WireError("\(error.what) at byte \(error.offset)")
        }
    }

    static func parse(
        _ text: [UInt8], deepest: Int = maximumDepth, most: Int = .max, opaque: Set<String> = []
    ) throws(JSONSyntax.Fault) -> JSONValue {
        if let fault = JSONSyntax.fault(in: text, deepest: deepest) { throw fault }
        var reader = JSONReader(text, most: most, opaque: opaque)
        return try reader.value()
    }

    private mutating func value() throws(JSONSyntax.Fault) -> JSONValue {
        skipSeparators()
        let start = slot
        if isKept {
            guard kept < most else { throw JSONSyntax.Fault("more than \(most) values", at: slot) }
            kept += 1
        }
        let content: JSONValue.Content
        switch Unicode.Scalar(bytes[slot]) {
        case "{": content = .object(try members())
        case "[": content = .array(try items())
        case "\"": content = .string(try string())
        case "t": (content, slot) = (.bool(true), slot + 4)
        case "f": (content, slot) = (.bool(false), slot + 5)
        case "n": (content, slot) = (.null, slot + 4)
        default:
            while slot < bytes.count, !isAtSeparator, !isAtClosingBracket { slot += 1 }
            content = .number(String(decoding: bytes[start..<slot], as: UTF8.self))
        }
        return JSONValue(content: content, range: start..<slot)
    }

    private mutating func members() throws(JSONSyntax.Fault) -> [JSONValue.Member] {
        var members: [JSONValue.Member] = []
        slot += 1
        while !takeClosingBracket() {
            let name = try string()
            let value = try member(name)
            if isKept { members.append(JSONValue.Member(name: name, value: value)) }
        }
        return members
    }

    private mutating func member(_ name: String) throws(JSONSyntax.Fault) -> JSONValue {
        guard isKept, opaque.contains(name) else { return try value() }
        isKept = false
        defer { isKept = true }
        return try value()
    }

    private mutating func items() throws(JSONSyntax.Fault) -> [JSONValue] {
        var items: [JSONValue] = []
        slot += 1
        while !takeClosingBracket() {
            let value = try self.value()
            if isKept { items.append(value) }
        }
        return items
    }

    private mutating func string() throws(JSONSyntax.Fault) -> String {
        slot += 1
        var text = ""
        while true {
            let start = slot
            while bytes[slot] != UInt8(ascii: "\""), bytes[slot] != UInt8(ascii: "\\") { slot += 1 }
            text += String(decoding: bytes[start..<slot], as: UTF8.self)
            slot += 1
            if bytes[slot - 1] == UInt8(ascii: "\"") { return text }
            text.unicodeScalars.append(try escape())
        }
    }

    /// Reads the part of an escape that follows the backslash.
    private mutating func escape() throws(JSONSyntax.Fault) -> Unicode.Scalar {
        let letter = Unicode.Scalar(bytes[slot])
        slot += 1
        switch letter {
        case "u": return try unicodeEscape()
        case "b": return "\u{08}"
        case "f": return "\u{0c}"
        case "n": return "\n"
        case "r": return "\r"
        case "t": return "\t"
        default: return letter
        }
    }

    /// Reads four hex digits, and the second escape of a surrogate pair if they are the first half of one. The grammar allows
    /// half a pair, but a string can't hold it.
    private mutating func unicodeEscape() throws(JSONSyntax.Fault) -> Unicode.Scalar {
        let start = slot
        var code = hexDigits()
        if code & 0xfc00 == 0xd800, bytes[slot...].starts(with: "\\u".utf8) {
            slot += 2
            let second = hexDigits()
            if second & 0xfc00 == 0xdc00 { code = 0x10000 + (code & 0x3ff) << 10 + second & 0x3ff }
        }
        guard let scalar = Unicode.Scalar(code) else { throw JSONSyntax.Fault("unpaired surrogate", at: start) }
        return scalar
    }

    private mutating func hexDigits() -> UInt32 {
        defer { slot += 4 }
        return UInt32(String(decoding: bytes[slot..<slot + 4], as: UTF8.self), radix: 16) ?? 0
    }

    private var isAtSeparator: Bool {
        bytes[slot] <= 0x20 || bytes[slot] == UInt8(ascii: ",") || bytes[slot] == UInt8(ascii: ":")
    }
    private var isAtClosingBracket: Bool { bytes[slot] == UInt8(ascii: "}") || bytes[slot] == UInt8(ascii: "]") }

    /// Skips white space, commas and colons.
    private mutating func skipSeparators() {
        while isAtSeparator { slot += 1 }
    }

    private mutating func takeClosingBracket() -> Bool {
        skipSeparators()
        guard isAtClosingBracket else { return false }
        slot += 1
        return true
    }
}
