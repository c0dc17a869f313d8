import BoardRules

/// Reads one JSON value, strictly (RFC 8259): no comments, no trailing commas, no lone surrogates, only well-formed UTF-8, and
/// only white space after the value. Any other input causes a `WireError` that names the byte offset.
///
/// `JSONSyntax` checks the grammar first. This type only builds values from a text that is known to be valid.
package struct JSONReader {
    /// How deep arrays and objects may nest. The limit keeps any input from exhausting the stack.
    package static let maximumDepth = JSONSyntax.maxDepth

    private var walk: JSONWalk
    private let most: Int
    private let opaque: Set<String>
    /// False inside of an opaque value.
    private var isKept = true
    private var kept = 0

    private init(_ bytes: UnsafeBufferPointer<UInt8>, most: Int, opaque: Set<String>) {
        walk = JSONWalk(bytes)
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
        return try text.withUnsafeBufferPointer { bytes throws(JSONSyntax.Fault) in
            var reader = JSONReader(bytes, most: most, opaque: opaque)
            return try reader.value()
        }
    }

    private mutating func value() throws(JSONSyntax.Fault) -> JSONValue {
        let first = walk.peek() ?? 0
        let start = walk.offset
        if isKept {
            guard kept < most else { throw JSONSyntax.Fault("more than \(most) values", at: start) }
            kept += 1
        }
        let content: JSONValue.Content
        switch Unicode.Scalar(first) {
        case "{": content = .object(try members())
        case "[": content = .array(try items())
        case "\"": content = .string(try string())
        default:
            let word = walk.takeWord()
            switch Unicode.Scalar(first) {
            case "t": content = .bool(true)
            case "f": content = .bool(false)
            case "n": content = .null
            default: content = .number(String(decoding: word, as: UTF8.self))
            }
        }
        return JSONValue(content: content, range: start..<walk.offset)
    }

    private mutating func members() throws(JSONSyntax.Fault) -> [JSONValue.Member] {
        var members: [JSONValue.Member] = []
        walk.step()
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
        walk.step()
        while !takeClosingBracket() {
            let value = try self.value()
            if isKept { items.append(value) }
        }
        return items
    }

    private mutating func string() throws(JSONSyntax.Fault) -> String {
        let start = walk.offset + 1
        let hasEscapes = walk.skipString()
        let raw = UnsafeBufferPointer(rebasing: walk.bytes[start..<walk.offset - 1])
        guard hasEscapes else { return String(decoding: raw, as: UTF8.self) }
        // The grammar allows half a surrogate pair, but a `String` does not.
        let text = try JSONWalk.unescaped(raw) { offset throws(JSONSyntax.Fault) in
            throw JSONSyntax.Fault("unpaired surrogate", at: start + offset)
        }
        return String(decoding: text, as: UTF8.self)
    }

    private mutating func takeClosingBracket() -> Bool {
        guard JSONWalk.closes(walk.peek() ?? 0) else { return false }
        walk.step()
        return true
    }
}
