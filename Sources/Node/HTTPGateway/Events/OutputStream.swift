import BoardRules
import WireFormat

/// An answer with a job's output, which ends when the job does.
///
/// It reads the next page only when the client has room for the last, so a client that stops reading costs nothing more.
struct OutputStream: Sendable {
    /// Gives the page after a position, and waits at most this long for it.
    typealias Read = @Sendable (UInt64, Duration) async throws(JobboardError) -> OutputPage

    let form: StreamText.Form
    let read: Read

    /// Returns what is to be written last.
    func write(to writer: StreamWriter, beginningWith first: OutputPage) async throws -> [UInt8] {
        var text = StreamText(form)
        var page = first
        var written = ContinuousClock.now
        text.addPause(milliseconds: 500)
        while true {
            for entry in page.entries { text.add(entry, named: entry.kind.name, id: "\(entry.position)") }
            guard !page.isLast else { return text.take() }
            if text.bytes.isEmpty, .now - written >= StreamText.bookmarkPause {
                text.addBookmark(page.cursor, id: "\(page.cursor)")
            }
            if !text.bytes.isEmpty { written = .now }
            try await writer.write(text.take())
            do throws(JobboardError) {
                page = try await read(page.cursor, max(.milliseconds(10), StreamText.bookmarkPause - (.now - written)))
            } catch {
                if error.code != .cancelled { text.addEnd(Problem(error)) }
                return text.take()
            }
        }
    }
}
