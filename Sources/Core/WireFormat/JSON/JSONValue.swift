import BoardRules

/// A JSON value (RFC 8259) with its location in the text that it was read from.
package struct JSONValue: Sendable, Equatable {
    package enum Content: Sendable, Equatable {
        case null
        case bool(Bool)
        /// As it was written, so that nothing is lost to rounding.
        case number(String)
        case string(String)
        case array([JSONValue])
        /// In the order of the text. Duplicate names are kept.
        case object([Member])
    }

    package struct Member: Sendable, Equatable {
        package let name: String
        package let value: JSONValue
    }

    package let content: Content
    /// The value's bytes in the text, without the white space around it.
    package let range: Range<Int>

    package var isNull: Bool { content == .null }

    package var string: String? {
        if case .string(let text) = content { text } else { nil }
    }

    /// The value of a whole number without a sign that fits into 64 bits, such as `1500` or `1.5e3`; otherwise nil.
    package var unsigned: UInt64? {
        if case .number(let text) = content { Spelling.decimal(text) } else { nil }
    }

    package var members: [Member]? {
        if case .object(let members) = content { members } else { nil }
    }

    package var items: [JSONValue]? {
        if case .array(let items) = content { items } else { nil }
    }
}
