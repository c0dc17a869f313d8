import Foundation

/// One case of `Tests/Conformance/transcripts/replay`, whose README describes the lines.
struct ReplayTranscript: Sendable, Equatable {
    struct Line: Sendable, Equatable {
        let text: String
        /// The indented lines below this one, sorted.
        var answers: [String] = []

        /// The verb and its arguments, without the options that have values.
        var words: [String] { text.split(separator: " ").filter { !$0.contains("=") }.map(String.init) }

        subscript(option: String) -> String? {
            text.split(separator: " ").first { $0.hasPrefix(option + "=") }.map { String($0.dropFirst(option.count + 1)) }
        }
    }

    let title: String
    var lines: [Line] = []

    /// The shared cases, or those in a language's folder.
    static func all(in subfolder: String = "") throws -> [ReplayTranscript] {
        let tests = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        let folder = tests.appending(path: "Conformance/transcripts/replay/\(subfolder)")
        let files = try FileManager.default.contentsOfDirectory(atPath: folder.path).filter { $0.hasSuffix(".txt") }
        return try files.sorted().flatMap { parse(try String(contentsOf: folder.appending(path: $0), encoding: .utf8)) }
    }

    /// The cases that hold for the Swift library.
    static func forSwift() throws -> [ReplayTranscript] {
        let own = try all(in: "swift")
        return try all().filter { shared in !own.contains { $0.title == shared.title } } + own
    }

    private static func parse(_ text: String) -> [ReplayTranscript] {
        var cases: [ReplayTranscript] = []
        for line in text.split(separator: "\n") where !line.hasPrefix("#") {
            if line.hasPrefix("case ") {
                cases.append(ReplayTranscript(title: String(line.dropFirst(5))))
            } else if line.hasPrefix(" ") {
                var event = cases[cases.count - 1].lines.removeLast()
                event.answers = (event.answers + [String(line.dropFirst(2))]).sorted()
                cases[cases.count - 1].lines.append(event)
            } else {
                cases[cases.count - 1].lines.append(Line(text: String(line)))
            }
        }
        return cases
    }
}
