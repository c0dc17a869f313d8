import BoardRules
import WireFormat

/// Events as the text of a stream: Server-Sent Events (WHATWG HTML, section 9.2), or a line of JSON for each.
struct EventText: Sendable {
    enum Form: Sendable {
        case serverSent
        case lines
    }

    let form: Form
    let filter: EventFilter
    private(set) var bytes: [UInt8] = []

    init(_ form: Form, _ filter: EventFilter) {
        self.form = form
        self.filter = filter
    }

    /// What was added since the last time.
    mutating func take() -> [UInt8] {
        defer { bytes = [] }
        return bytes
    }

    mutating func add(_ events: [JobEvent]) {
        for event in events where filter.takes(event) {
            var json = JSONWriter()
            json.write(event)
            switch form {
            case .serverSent: addMessage(event.kind.name, id: event.cursor, json)
            case .lines: bytes += json.bytes + [UInt8(ascii: "\n")]
            }
        }
    }

    /// The last position that was looked at.
    mutating func addBookmark(_ position: UInt64) {
        addNote("bookmark", id: JobEvent.Cursor(after: position)) { json in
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

    private mutating func addNote(_ name: String, id: JobEvent.Cursor?, _ fields: (inout JSONWriter) -> Void) {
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

    private mutating func addMessage(_ name: String, id: JobEvent.Cursor?, _ data: JSONWriter) {
        let line = id.map { "id: \($0.text)\n" } ?? ""
        bytes += Array("event: \(name)\n\(line)data: ".utf8) + data.bytes + Array("\n\n".utf8)
    }
}
