/// What a JSON value or a parameter must look like. The served document and the checks are both made from it.
package indirect enum Schema: Sendable {
    /// A text without control characters; its length counts in bytes of UTF-8.
    case text(bytes: ClosedRange<Int>)
    /// Any text, line breaks included, up to this many bytes.
    case free(bytes: Int)
    /// A text that matches a regular expression of JSON Schema; `check` also accepts its other spellings. `rule` says what
    /// a refused text should have been.
    case pattern(String, example: String, rule: (@Sendable (String) -> String)? = nil, check: @Sendable (String) -> Bool)
    /// One of these words.
    case word([String])
    /// A whole number.
    case number(ClosedRange<UInt64>)
    case bool
    /// Any JSON value, kept byte for byte; its length in bytes.
    case json(bytes: Int)
    case array(Schema, count: ClosedRange<Int>)
    /// No other keys than these.
    case object([Field])
    /// One of them; told apart by the kind of value.
    case either(Schema, Schema)
    /// As the schema says, or null.
    case nullable(Schema)
    /// A schema with a name of its own in the document.
    case named(String, Schema)

    package struct Field: Sendable {
        package let name: String
        package let schema: Schema
        package let isRequired: Bool
        package let note: String?

        package static func required(_ name: String, _ schema: Schema, _ note: String? = nil) -> Field {
            Field(name: name, schema: schema, isRequired: true, note: note)
        }

        /// May be absent; null means the same.
        package static func optional(_ name: String, _ schema: Schema, _ note: String? = nil) -> Field {
            Field(name: name, schema: .nullable(schema), isRequired: false, note: note)
        }
    }
}

/// The largest number that every JSON reader keeps exactly.
package let largestNumber: UInt64 = 1 << 53 - 1
