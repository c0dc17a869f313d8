import BoardRules
import CommandSupport
import Foundation
import Logging
import Primitives
import Testing

@testable import JobboardCLI

/// A combining mark makes another `Character` of a quote, but not for those who read the text.
@Suite struct EscapingTests {
    private static let texts = [
        "'\u{301};echo x;#", "\u{600}'", "\"\u{301} \\\u{301}", "\u{301}a", "a \u{301}b", "e\u{301}", "-n",
    ]

    @Test(arguments: ["/bin/sh", "/bin/bash"], texts + ["", "\n", "a\r\n\n", "-%s\\n\u{1b}[2J'!\"", "\u{202e}1\u{a0}$(echo x)"])
    func `a shell reads the same bytes from a word`(shell: String, text: String) throws {
        let word = ShellWord.quoted(text)
        let process = Process()
        let output = Pipe()
        #expect(Console.printable(word).hasSameBytes(as: word))
        process.executableURL = URL(filePath: shell)
        process.arguments = ["-c", "printf '<%s>' \(word)"]
        process.standardOutput = output
        try process.run()
        #expect(try output.fileHandleForReading.readToEnd() == Data("<\(text)>".utf8))
    }

    @Test(arguments: texts) func `a filter is read as it was written`(text: String) throws {
        let terms = try JobFilter("\(JobFilter([.name(text)]))").terms
        guard case .name(let name)? = terms.first else { throw JobboardError(.invalidArgument, "\(terms)") }
        #expect(terms.count == 1 && name.hasSameBytes(as: text))
    }

    @Test(arguments: ["\"\u{301}", "a=\u{301}", "\u{600} b"]) func `a value in a log line forges no field`(text: String) {
        let line = LineLogHandler.line(.now, .info, "m", ["name": "\(text)"], as: .text)
        #expect(line.utf8.last == UInt8(ascii: "\""))
    }
}
