import BoardRules
import WireFormat

/// An endless answer with events.
///
/// Every 15 seconds without an event it sends a bookmark, the last position looked at: it shows that the connection is open,
/// and a client that filters does not begin far back when it resumes.
struct EventStream: Sendable {
    /// Events in one write.
    private static let batch = 256
    /// The same of old events, for each write of which the node is asked again.
    private static let batchBehind = 1024

    let form: StreamText.Form
    let filter: EventFilter

    /// Writes events until the task is cancelled, because the client went away or the node shuts down, or until events are no
    /// longer kept.
    /// - Parameter first: what was read before the answer began, for the status.
    /// - Returns: what is to be written last.
    func write(to writer: StreamWriter, from reader: EventReader, beginningWith first: [JobEvent]) async throws -> [UInt8] {
        var reader = reader
        var text = StreamText(form)
        text.addPause(milliseconds: 1500)
        // First of all where the stream begins, so that a client that loses the connection now resumes from there.
        text.addBookmark(first.first.map { $0.position - 1 } ?? reader.position)
        text.add(first, matching: filter)
        try await writer.write(text.take())
        var written = ContinuousClock.now
        while !Task.isCancelled {
            do throws(Problem) {
                let rest = StreamText.bookmarkPause - (.now - written)
                let wait = max(rest, .milliseconds(1))
                text.add(try await reader.next(limit: Self.batch, limitBehind: Self.batchBehind, wait: wait), matching: filter)
            } catch {
                text.addEnd(error)
                return text.take()
            }
            if text.bytes.isEmpty {
                guard !Task.isCancelled, .now - written >= StreamText.bookmarkPause else { continue }
                text.addBookmark(reader.position)
            }
            try await writer.write(text.take())
            written = .now
        }
        // Clients come back spread over a while, and not all at once.
        text.addPause(milliseconds: .random(in: 0...1500))
        return text.take()
    }
}

extension StreamText {
    fileprivate mutating func add(_ events: [JobEvent], matching filter: EventFilter) {
        for event in events where filter.takes(event) { add(event, named: event.kind.name, id: event.cursor.text) }
    }

    fileprivate mutating func addBookmark(_ position: UInt64) { addBookmark(position, id: JobEvent.Cursor(after: position).text) }
}
