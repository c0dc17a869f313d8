package import BoardRules
package import Logging
package import NIOConcurrencyHelpers
import Primitives
import WireFormat

/// Writes each log message as one line on standard error: time, level, message, then the metadata as `key=value`, sorted by key.
/// In JSON the metadata follows the members `time`, `level` and `message`, as strings.
package struct LineLogHandler: LogHandler {
    package var metadata: Logger.Metadata = [:]
    /// All copies of a handler share one level, so that it can be changed while a node runs.
    private let level: NIOLockedValueBox<Logger.Level>

    package init(level: NIOLockedValueBox<Logger.Level> = NIOLockedValueBox(.info)) {
        self.level = level
    }

    package var logLevel: Logger.Level {
        get { level.withLockedValue { $0 } }
        set { level.withLockedValue { $0 = newValue } }
    }

    package subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    package func log(event: LogEvent) {
        let all = event.metadata.map { metadata.merging($0) { _, new in new } } ?? metadata
        Console.note(Self.line(.now, event.level, "\(event.message)", all))
    }

    /// In bytes of UTF-8; longer lines are truncated.
    private static let longestLine = 8 << 10

    package static func line(
        _ time: JobTimestamp, _ level: Logger.Level, _ message: String, _ metadata: Logger.Metadata,
        as format: LogFormat = .current
    ) -> String {
        let fields = metadata.sorted { $0.key < $1.key }.map { ($0.key, "\($0.value)") }
        guard format == .text else {
            return json([("time", RFC3339.text(time)), ("level", level.rawValue), ("message", message)] + fields)
        }
        var line = "\(RFC3339.text(time)) \(level.rawValue) \(oneLine(message))"
        for (key, value) in fields { line += " \(key)=\(quoted(value))" }
        return withoutControls(line, atMost: longestLine)
    }

    /// Truncates each value, since a truncated line would not be JSON.
    private static func json(_ fields: [(String, String)]) -> String {
        var writer = JSONWriter()
        writer.beginObject()
        for (key, value) in fields {
            let kept = String(String.UnicodeScalarView(value.unicodeScalars.prefix(longestLine / 8)))
            writer.field(key, kept.utf8.count < value.utf8.count ? kept + "…" : value)
        }
        writer.endObject()
        return withoutControls(writer.text, atMost: .max)
    }

    private static func oneLine(_ text: String) -> String {
        text.contains(where: \.isNewline) ? text.split(whereSeparator: \.isNewline).joined(separator: " ") : text
    }

    /// Replaces control and invisible characters by JSON escapes, since log lines contain text from unknown clients.
    private static func withoutControls(_ line: String, atMost limit: Int) -> String {
        var safe = ""
        for scalar in line.unicodeScalars {
            guard safe.utf8.count < limit else { return safe + "…" }
            if scalar.isUnseen { safe += scalar.jsonEscape } else { safe.unicodeScalars.append(scalar) }
        }
        return safe
    }

    /// The text itself if it is a single word, else a JSON string.
    private static func quoted(_ text: String) -> String {
        let isWord =
            !text.isEmpty
            && text.unicodeScalars.allSatisfy { !$0.properties.isWhitespace && $0 != "\"" && $0 != "=" && !$0.isUnseen }
        guard !isWord else { return text }
        var writer = JSONWriter()
        writer.string(text)
        return writer.text
    }
}
