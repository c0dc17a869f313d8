import BoardRules
import CommandSupport
import WireFormat

/// A job's output and log in words.
enum OutputText {
    static func line(of entry: OutputEntry, withTopic: Bool) -> String {
        let json = JSONSyntax.compacted(entry.value)
        return withTopic ? "\(entry.topic)\t\(String(decoding: json, as: UTF8.self))" : text(of: json)
    }

    /// What an entry that is not a value says; nil for an ordinary end.
    static func notice(of entry: OutputEntry) -> String? {
        switch entry.kind {
        case .void:
            let place: String = entry.step.map { "in step '\($0)'" } ?? "outside steps"
            return Console.printable("void: what the last attempt has emitted on '\(entry.topic)' \(place) no longer counts")
        case .dropped: return "dropped: some values may be missing here"
        default: return entry.successor.map { "job \($0) has taken over the signals that this one had not read" }
        }
    }

    /// Further lines of a message or a stack are indented, so that they can't pass for entries.
    static func lines(ofLog entry: OutputEntry) -> String {
        let json = JSONSyntax.compacted(entry.value)
        func member(_ key: String) -> [UInt8]? {
            JSONMember.all(in: json)?.first { $0.name.elementsEqual(key.utf8) && !$0.value.elementsEqual("null".utf8) }?.value
        }
        func lines(_ json: [UInt8]) -> [String] { text(of: json).split(whereSeparator: \.isNewline).map(String.init) }
        let message: [String] = lines(member("message") ?? json)
        let place: String = (entry.step.map { "\($0), " } ?? "") + "attempt \(entry.attempt)"
        let words: [String?] = [
            entry.time.map(RFC3339.text), member("level").map(text(of:)), "[\(place)]",
            member("logger").map { text(of: $0) + ":" }, message.first, member("fields").map(text(of:)),
        ]
        let rest: [String] = message.dropFirst() + (member("stack").map(lines) ?? [])
        return ([words.compactMap(\.self).joined(separator: " ")] + rest).map(Console.printable).joined(separator: "\n    ")
    }

    private static func text(of json: [UInt8]) -> String { String(decoding: JSONMember.unquoted(json) ?? json, as: UTF8.self) }
}
