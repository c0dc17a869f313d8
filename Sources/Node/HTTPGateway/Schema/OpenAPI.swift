import NIOHTTP1
import WireFormat

/// The OpenAPI 3.1 document of a table of routes.
struct OpenAPI {
    private var writer = JSONWriter()
    private var components: [(name: String, schema: Schema)] = []

    /// In no route's table, since the responder handles it before the route.
    private static let cluster = Parameter(
        "Jobboard-Cluster", .free(bytes: .max),
        "Its value in the latest response. A node of another cluster does nothing, and answers 503 with the reason other_cluster."
    )

    static func document(of routes: [Route], version: String) -> [UInt8] {
        var document = OpenAPI()
        document.write(routes, version)
        return document.writer.bytes
    }

    private mutating func write(_ routes: [Route], _ version: String) {
        writer.beginObject()
        writer.field("openapi", "3.1.0")
        writer.key("info")
        writer.beginObject()
        writer.field("title", "jobboard")
        writer.field("version", version)
        writer.field("description", Descriptions.interface)
        writer.endObject()
        writer.key("paths")
        writer.beginObject()
        var paths: [String] = []
        for route in routes where !paths.contains(route.path) { paths.append(route.path) }
        for path in paths {
            writer.key(path)
            writer.beginObject()
            for route in routes where route.path == path { write(route) }
            writer.endObject()
        }
        writer.endObject()
        writeComponents()
        writer.endObject()
    }

    private mutating func write(_ route: Route) {
        writer.key(route.method.rawValue.lowercased())
        writer.beginObject()
        writer.field("operationId", route.operation)
        writer.field("summary", route.summary)
        if let text = Descriptions.operations[route.operation] { writer.field("description", text) }
        if route.access.needsCaller {
            writer.key("security")
            // A cluster without an access file needs no token.
            writer.raw(Array(#"[{},{"token":[]}]"#.utf8))
        }
        writer.key("parameters")
        writer.beginArray()
        for (name, schema) in route.pathParameters { write(Parameter(name, schema), offset: "path") }
        for parameter in route.query { write(parameter, offset: "query") }
        for parameter in route.headers { write(parameter, offset: "header") }
        if route.access.needsCaller { write(Self.cluster, offset: "header") }
        writer.endArray()
        if let body = route.body {
            writer.key("requestBody")
            writer.beginObject()
            writer.field("required", true)
            writeContent(["application/json": body])
            writer.endObject()
        }
        writer.key("responses")
        writer.beginObject()
        for answer in route.answers { write(answer, namesCluster: route.access.needsCaller) }
        for (status, codes) in route.refusalsByStatus { writeRefusal(status, codes) }
        writer.endObject()
        writer.endObject()
    }

    private mutating func write(_ parameter: Parameter, offset: String) {
        writer.beginObject()
        writer.field("name", parameter.name)
        writer.field("in", offset)
        writer.field("required", offset == "path")
        if let note = parameter.note { writer.field("description", note) }
        writer.key("schema")
        if parameter.isList {
            write(.array(parameter.schema, count: 1...Parameter.maxValues))
        } else {
            write(parameter.schema)
        }
        writer.endObject()
    }

    private mutating func write(_ answer: Route.Answer, namesCluster: Bool) {
        writer.key("\(answer.status)")
        writer.beginObject()
        writer.field("description", answer.note)
        if namesCluster {
            writer.key("headers")
            writer.raw(Array(#"{"Jobboard-Cluster":{"description":"The cluster's history.","schema":{"type":"string"}}}"#.utf8))
        }
        if !answer.content.isEmpty { writeContent(answer.content) }
        writer.endObject()
    }

    private mutating func writeRefusal(_ status: Int, _ codes: [String]) {
        writer.key("\(status)")
        writer.beginObject()
        writer.field("description", codes.joined(separator: ", "))
        writeContent(["application/problem+json": Problem.bodyTable.schema])
        writer.endObject()
    }

    private mutating func writeContent(_ content: KeyValuePairs<String, Schema?>) {
        writer.key("content")
        writer.beginObject()
        for (type, schema) in content {
            writer.key(type)
            writer.beginObject()
            if let schema {
                writer.key("schema")
                write(schema)
            }
            writer.endObject()
        }
        writer.endObject()
    }

    private mutating func writeComponents() {
        writer.key("components")
        writer.beginObject()
        writer.key("securitySchemes")
        writer.raw(Array(#"{"token":{"type":"http","scheme":"bearer"}}"#.utf8))
        writer.key("schemas")
        writer.beginObject()
        var offset = 0
        // Writing one may add others.
        while offset < components.count {
            writer.key(components[offset].name)
            write(components[offset].schema)
            offset += 1
        }
        writer.endObject()
        writer.endObject()
    }

    /// The note stands beside the schema's own keywords: generators make a class of anything that is wrapped in `allOf`.
    private mutating func write(_ schema: Schema, note: String? = nil) {
        writer.beginObject()
        var notes = note.map { [$0] } ?? []
        switch schema {
        case .text(let bytes):
            writer.field("type", "string")
            writer.field("minLength", UInt64(bytes.lowerBound))
            writer.field("maxLength", UInt64(bytes.upperBound))
            writer.field("pattern", "^[^\\u0000-\\u001f\\u007f-\\u009f]*$")
            notes.append("At most \(bytes.upperBound) bytes of UTF-8.")
        case .free(let bytes):
            writer.field("type", "string")
            if bytes < .max { writer.field("maxLength", UInt64(bytes)) }
        case .pattern(let pattern, let example, _, _):
            writer.field("type", "string")
            writer.field("pattern", pattern)
            writer.key("examples")
            writer.beginArray()
            writer.string(example)
            writer.endArray()
        case .word(let words):
            writer.field("type", "string")
            writer.key("enum")
            writer.beginArray()
            for word in words { writer.string(word) }
            writer.endArray()
        case .number(let range):
            writer.field("type", "integer")
            writer.field("minimum", range.lowerBound)
            writer.field("maximum", range.upperBound)
        case .bool: writer.field("type", "boolean")
        case .json: break
        case .array(let schema, let count):
            writer.field("type", "array")
            writer.field("minItems", UInt64(count.lowerBound))
            if count.upperBound < .max { writer.field("maxItems", UInt64(count.upperBound)) }
            writer.key("items")
            write(schema)
        case .object(let fields): write(fields)
        case .either(let first, let second): writeAny(of: [first, second])
        case .nullable(.json): break
        case .nullable(let schema): writeAny(of: [schema, nil])
        case .named(let name, let content):
            if !components.contains(where: { $0.name == name }) { components.append((name, content)) }
            writer.field("$ref", "#/components/schemas/\(name)")
        }
        if !notes.isEmpty { writer.field("description", notes.joined(separator: " ")) }
        writer.endObject()
    }

    private mutating func write(_ fields: [Schema.Field]) {
        writer.field("type", "object")
        writer.key("properties")
        writer.beginObject()
        for field in fields {
            writer.key(field.name)
            write(field.schema, note: field.note)
        }
        writer.endObject()
        writer.key("required")
        writer.beginArray()
        for field in fields where field.isRequired { writer.string(field.name) }
        writer.endArray()
        writer.field("additionalProperties", false)
    }

    /// Nil stands for null.
    private mutating func writeAny(of schemas: [Schema?]) {
        writer.key("anyOf")
        writer.beginArray()
        for schema in schemas {
            if let schema {
                write(schema)
            } else {
                writer.beginObject()
                writer.field("type", "null")
                writer.endObject()
            }
        }
        writer.endArray()
    }
}
