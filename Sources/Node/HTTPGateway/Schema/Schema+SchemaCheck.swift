import BoardRules
import WireFormat

extension Schema {
    /// Throws `invalid_argument` or `too_large` with the key that is wrong. `path`: where the value stands, such as `book.uuid`.
    func check(_ value: JSONValue, at path: String) throws(Problem) {
        switch self {
        case .named(_, let schema): try schema.check(value, at: path)
        case .nullable(let schema):
            if !value.isNull { try schema.check(value, at: path) }
        case .json(let bytes):
            guard value.range.count <= bytes else {
                throw .tooLarge("\(Self.quoted(path)) is \(value.range.count) bytes; the limit is \(bytes)", limit: bytes)
            }
        case .bool:
            guard case .bool = value.content else { throw wrong(path) }
        case .number(let range):
            guard let number = value.unsigned, range.contains(number) else { throw wrong(path) }
        case .text, .free, .pattern, .word:
            guard let text = value.string else { throw wrong(path) }
            try check(text, at: path)
        case .array(let schema, let count):
            guard let items = value.items else { throw wrong(path) }
            guard items.count >= count.lowerBound else { throw wrong(path) }
            guard items.count <= count.upperBound else {
                let subject = path.isEmpty ? "the body" : Self.quoted(path)
                throw .tooLarge(
                    "\(subject) has \(items.count) items; the limit is \(count.upperBound)",
                    limit: count.upperBound)
            }
            for (offset, item) in items.enumerated() { try schema.check(item, at: "\(path)[\(offset)]") }
        case .object(let fields): try check(value, fields, at: path)
        case .either(let first, let second):
            try (first.takes(value) ? first : second).check(value, at: path)
        }
    }

    /// A parameter of a path or a query, or the text of a JSON value. Returns words and numbers in their standard spelling.
    @discardableResult
    func check(_ text: String, at path: String) throws(Problem) -> String {
        switch self {
        case .named(_, let schema), .nullable(let schema): return try schema.check(text, at: path)
        case .text(let bytes):
            let hasControl =
                text.utf8.contains { $0 < 0x20 || $0 >= 0x7f }
                && text.unicodeScalars.contains { $0.properties.generalCategory == .control }
            guard bytes.contains(text.utf8.count), !hasControl else { throw wrong(path) }
        case .free(let bytes):
            guard text.utf8.count <= bytes else {
                throw .tooLarge("\(Self.quoted(path)) is \(text.utf8.count) bytes; the limit is \(bytes)", limit: bytes)
            }
        case .pattern(_, _, let rule, let isRight):
            guard isRight(text) else { throw wrong(path, rule?(text)) }
        case .word(let words):
            let exact = words.first { $0 == text }
            guard let word = exact ?? words.first(where: { $0.lowercased() == Spelling.word(text) }) else { throw wrong(path) }
            return word
        case .number(let range):
            guard let number = Spelling.wholeNumber(text), range.contains(number) else { throw wrong(path) }
            return "\(number)"
        case .bool:
            if text == "true" || text == "false" { break }
            guard let flag = Spelling.flag(text) else { throw wrong(path) }
            return "\(flag)"
        case .json, .array, .object, .either: preconditionFailure("a parameter has no such schema")
        }
        return text
    }

    private func check(_ value: JSONValue, _ fields: [Field], at path: String) throws(Problem) {
        guard let members = value.members else { throw wrong(path) }
        assert(fields.count <= UInt128.bitWidth)
        var seen: UInt128 = 0
        for member in members {
            let offset = path.isEmpty ? member.name : "\(path).\(member.name)"
            guard let index = fields.indices.first(where: { fields[$0].name == member.name }) else {
                throw .invalid("unknown key \(Self.quoted(offset))", key: offset)
            }
            guard seen & 1 << index == 0 else { throw .invalid("duplicate key \(Self.quoted(offset))", key: offset) }
            seen |= 1 << index
            try fields[index].schema.check(member.value, at: offset)
        }
        for index in fields.indices where fields[index].isRequired && seen & 1 << index == 0 {
            let offset = path.isEmpty ? fields[index].name : "\(path).\(fields[index].name)"
            throw .missing(offset)
        }
    }

    /// Whether the value is of this schema's kind.
    private func takes(_ value: JSONValue) -> Bool {
        switch (self, value.content) {
        case (.named(_, let schema), _): schema.takes(value)
        case (.array, .array), (.object, .object), (.text, .string), (.number, .number): true
        default: false
        }
    }

    private func wrong(_ path: String, _ rule: String? = nil) -> Problem {
        guard !path.isEmpty else { return .invalid("the body must be \(words)") }
        return .invalid("\(Self.quoted(path)) must be \(rule ?? words)", key: path)
    }

    /// What it asks for, in words.
    private var words: String {
        switch self {
        case .text(let bytes): "a string of \(bytes.lowerBound) to \(bytes.upperBound) bytes without control characters"
        case .free: "a string"
        case .pattern(_, let example, _, _): "a string such as \"\(example)\""
        case .word(let words): "one of \(words.joined(separator: ", "))"
        case .number(let range): "an integer from \(range.lowerBound) to \(range.upperBound)"
        case .bool: "true or false"
        case .json: "JSON"
        case .array(_, let count): "an array of \(count.lowerBound) to \(count.upperBound) items"
        case .object: "an object"
        case .either(let first, let second): "\(first.words) or \(second.words)"
        case .nullable(let schema): "\(schema.words), or null"
        case .named(_, let schema): schema.words
        }
    }

    /// As JSON text, so that it stays on one line whatever a client sent.
    static func quoted(_ text: String) -> String {
        var writer = JSONWriter()
        writer.string(text)
        return writer.text
    }
}
