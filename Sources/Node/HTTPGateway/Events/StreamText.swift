import WireFormat

/// The text of a stream: Server-Sent Events (WHATWG HTML, section 9.2), or a line of JSON for each item.
struct StreamText: Sendable {
    enum Form: Sendable {
        case serverSent
        case lines

        /// Nil if the client wants no stream.
        init?(mediaType: String) {
            guard mediaType == "text/event-stream" || mediaType == "application/x-ndjson" else { return nil }
            self = mediaType == "text/event-stream" ? .serverSent : .lines
        }

        /// `write` returns what is to be written last.
        func response(_ write: @escaping @Sendable (StreamWriter) async throws -> [UInt8]) -> RouteResponse {
            RouteResponse(
                mediaType: self == .lines ? "application/x-ndjson" : "text/event-stream; charset=utf-8",
                headers: [("X-Accel-Buffering", "no")], body: .stream(write))
        }
    }

    /// After this long without an item, a bookmark shows that the connection is open.
    static let bookmarkPause = Duration.seconds(15)

    let form: Form
    private(set) var bytes: [UInt8] = []

    init(_ form: Form) { self.form = form }

    /// What was added since the last time.
    mutating func take() -> [UInt8] {
        defer { bytes = [] }
        return bytes
    }

    mutating func add(_ item: some JSONWritable, named name: String, id: @autoclosure () -> String) {
        var json = JSONWriter()
        json.write(item)
        if form == .lines { bytes += json.bytes + [UInt8(ascii: "\n")] } else { addMessage(name, id: id(), json) }
    }

    /// The last position that was looked at.
    mutating func addBookmark(_ position: UInt64, id: String) {
        addNote("bookmark", id: id) { json in
            json.field("position", position)
            json.field("at", RFC3339.text(Clock.now))
        }
    }

    /// Why the stream ends.
    mutating func addEnd(_ problem: Problem) {
        addNote(problem.code, id: nil) { json in
            json.field("oldest", problem.oldest)
            json.field("message", problem.message)
        }
    }

    /// How long a client is to wait before it connects again.
    mutating func addPause(milliseconds: Int) {
        if form == .serverSent { bytes += Array("retry: \(milliseconds)\n\n".utf8) }
    }

    private mutating func addNote(_ name: String, id: String?, _ fields: (inout JSONWriter) -> Void) {
        var json = JSONWriter()
        if form == .lines {
            json.beginObject()
            json.key(name)
        }
        json.beginObject()
        fields(&json)
        json.endObject()
        guard form == .lines else { return addMessage(name, id: id, json) }
        json.endObject()
        bytes += json.bytes + [UInt8(ascii: "\n")]
    }

    private mutating func addMessage(_ name: String, id: String?, _ data: JSONWriter) {
        let line = id.map { "id: \($0)\n" } ?? ""
        bytes += Array("event: \(name)\n\(line)data: ".utf8) + data.bytes + Array("\n\n".utf8)
    }
}
