/// The text of a failure, which may have a stack trace.
package enum FailureText {
    /// Begins a text that has its error at the end, as Python prints it.
    package static let traceback = "Traceback (most recent call last)"

    /// The line with the error's type and message.
    package static func summary(of text: String) -> String {
        let lines = text.split(whereSeparator: \.isNewline)
        let isTraceback = text.hasPrefix(traceback) || isCutTraceback(text, lines)
        let line = isTraceback ? lines.last { $0.first?.isWhitespace == false } : lines.first
        return String(line ?? "")
    }

    /// In format 6, a child's step has only the last 1 KiB, from the start of a character.
    private static func isCutTraceback(_ text: String, _ lines: [Substring]) -> Bool {
        guard (1021...1024).contains(text.utf8.count) else { return false }
        let word: Substring = text.prefix(while: { !$0.isWhitespace })
        if word.count > 1, word.last == ":", text[word.endIndex...].first == " " { return false }
        return zip(lines, lines.dropFirst()).contains { frame, next in
            frame.hasPrefix("  ") && next.first?.isWhitespace == false
        }
    }

    /// The whole text, led by its summary.
    package static func lines(of text: String) -> [String] {
        let lines = text.split(whereSeparator: \.isNewline).map(String.init)
        return text.hasPrefix(traceback) && lines.count > 1 ? [summary(of: text)] + lines : lines
    }
}
