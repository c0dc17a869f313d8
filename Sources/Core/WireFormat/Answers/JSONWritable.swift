package import BoardRules

/// A value that can write itself as JSON, and has a schema that says what it writes.
package protocol JSONWritable: SendableMetatype {
    static var jsonSchema: Schema { get }
    func writeJSON(to writer: inout JSONWriter)
}

extension JSONWriter {
    package mutating func write(_ value: some JSONWritable) { value.writeJSON(to: &self) }
}

/// JSON text that is passed on byte for byte; null if it is empty.
struct RawJSON: JSONWritable {
    let bytes: [UInt8]

    static var jsonSchema: Schema { Schemas.json }
    func writeJSON(to writer: inout JSONWriter) { writer.raw(bytes) }
}

/// An object whose keys are data, such as the names of budgets.
struct JSONMap<Value: JSONWritable>: JSONWritable {
    let members: [(key: String, value: Value)]

    static var jsonSchema: Schema { Schemas.json }
    func writeJSON(to writer: inout JSONWriter) {
        writer.beginObject()
        for member in members {
            writer.key(member.key)
            writer.write(member.value)
        }
        writer.endObject()
    }
}

/// Integers in answers are counts and ids, which are never negative.
extension JSONWritable where Self: BinaryInteger {
    package static var jsonSchema: Schema { Schemas.anyNumber }
    package func writeJSON(to writer: inout JSONWriter) { writer.number(UInt64(clamping: self)) }
}

extension Int: JSONWritable {}
extension UInt16: JSONWritable {}
extension UInt32: JSONWritable {}
extension UInt64: JSONWritable {}

extension Bool: JSONWritable {
    package static var jsonSchema: Schema { .bool }
    package func writeJSON(to writer: inout JSONWriter) { writer.bool(self) }
}

extension String: JSONWritable {
    package static var jsonSchema: Schema { Schemas.anyText }
    package func writeJSON(to writer: inout JSONWriter) { writer.string(self) }
}

extension JobTimestamp: JSONWritable {
    package static var jsonSchema: Schema { Schemas.moment }
    package func writeJSON(to writer: inout JSONWriter) { writer.time(self) }
}

extension JobID: JSONWritable {
    package static var jsonSchema: Schema { Schemas.uuid }
    package func writeJSON(to writer: inout JSONWriter) { writer.uuid(self) }
}

extension Optional: JSONWritable where Wrapped: JSONWritable {
    package static var jsonSchema: Schema { .nullable(Wrapped.jsonSchema) }
    package func writeJSON(to writer: inout JSONWriter) {
        if let self { writer.write(self) } else { writer.null() }
    }
}

extension Array: JSONWritable where Element: JSONWritable {
    package static var jsonSchema: Schema { .array(Element.jsonSchema, count: 0...(.max)) }
    package func writeJSON(to writer: inout JSONWriter) {
        writer.beginArray()
        for item in self { writer.write(item) }
        writer.endArray()
    }
}

extension Array {
    var unlessEmpty: Self? { isEmpty ? nil : self }
}
