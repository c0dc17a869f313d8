/// The keys of a JSON object, in their order. It writes the object and gives its schema, so that the two can't differ.
///
/// People and scripts read the output, so released keys and their order must not change.
package struct JSONTable<Root>: Sendable {
    /// A key, or the keys of another table. The type of its value gives the schema, unless `as` names a narrower one.
    package struct Row: Sendable {
        fileprivate let fields: [Schema.Field]
        fileprivate let write: @Sendable (inout JSONWriter, Root) -> Void
    }

    private let rows: [Row]
    private var name: String?
    /// The keys, for the schema of a request that shares them.
    package private(set) var fields: [Schema.Field]

    package init(_ rows: [Row]) {
        self.rows = rows
        fields = rows.flatMap(\.fields)
    }

    package var schema: Schema { name.map { .named($0, .object(fields)) } ?? .object(fields) }

    /// Gives the schema a name in the OpenAPI document.
    package func named(_ name: String) -> Self {
        var table = self
        table.name = name
        return table
    }

    /// Reorders these keys, separated by spaces, in the schema alone. Generated clients take their arguments in that order.
    func documented(inOrder keys: String) -> Self {
        let order = keys.split(separator: " ").map(String.init)
        var moved = order.flatMap { key in fields.filter { $0.name == key } }[...]
        var table = self
        table.fields = fields.map { order.contains($0.name) ? moved.removeFirst() : $0 }
        return table
    }

    package func write(_ root: Root, to writer: inout JSONWriter) {
        writer.beginObject()
        writeKeys(of: root, to: &writer)
        writer.endObject()
    }

    /// Adds the keys to an object that has begun.
    package func writeKeys(of root: Root, to writer: inout JSONWriter) {
        for row in rows { row.write(&writer, root) }
    }
}

extension JSONTable.Row {
    /// Always written; as null if the value is nil.
    package static func key<Value: JSONWritable>(
        _ name: String, as narrower: Schema? = nil, _ note: String? = nil, _ get: @escaping @Sendable (Root) -> Value
    ) -> Self {
        let schema = if case .nullable = Value.jsonSchema { narrower.map(Schema.nullable) } else { narrower }
        return Self(.required(name, schema ?? Value.jsonSchema, note)) { .some(get($0)) }
    }

    /// Omitted if the value is nil.
    package static func ifSet<Value: JSONWritable>(
        _ name: String, as narrower: Schema? = nil, _ note: String? = nil, _ get: @escaping @Sendable (Root) -> Value?
    ) -> Self {
        Self(.optional(name, narrower ?? Value.jsonSchema, note), get)
    }

    /// Always written, but optional in the schema, since requests share it and may omit the key.
    static func setting<Value: JSONWritable>(
        _ name: String, as schema: Schema, _ note: String? = nil, _ get: @escaping @Sendable (Root) -> Value
    ) -> Self {
        Self(.optional(name, schema, note)) { .some(get($0)) }
    }

    /// The keys of another table, for a part of the value.
    package static func keys<Part>(of table: JSONTable<Part>, _ get: @escaping @Sendable (Root) -> Part) -> Self {
        Self(fields: table.fields) { table.writeKeys(of: get($1), to: &$0) }
    }

    private init<Value: JSONWritable>(_ field: Schema.Field, _ get: @escaping @Sendable (Root) -> Value?) {
        let label = Array("\"\(field.name)\":".utf8)
        self.init(fields: [field]) { writer, root in
            guard let value = get(root) else { return }
            writer.key(label: label)
            writer.write(value)
        }
    }
}

/// A type that is written as the object that its table describes.
package protocol JSONObject: JSONWritable {
    static var jsonTable: JSONTable<Self> { get }
}

extension JSONObject {
    package static var jsonSchema: Schema { jsonTable.schema }
    package func writeJSON(to writer: inout JSONWriter) { Self.jsonTable.write(self, to: &writer) }
}
