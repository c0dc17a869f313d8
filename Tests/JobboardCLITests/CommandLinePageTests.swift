import CommandSupport
import Foundation
import Testing

@testable import JobboardCLI

/// `Docs/CommandLine.md` has every variable with a name of its own, and no other.
@Suite struct CommandLinePageTests {
    @Test func `the page has the variables of the program, each with its option`() throws {
        let options = try CommandLineCommand.all().flatMap(\.arguments)
        let expected = Set(
            options.compactMap { option in option.variable.map { "| `\($0)` | `--\(option.longName ?? "")` |" } })
        let page = try String(contentsOf: GeneratedPart.docs.appending(path: "CommandLine.md"), encoding: .utf8)
        let lines = page.split(separator: "\n").filter { $0.hasPrefix("| `JOBBOARD_") && $0.contains("| `--") }
        // Without the last column, which says which commands have the option.
        let described = Set(lines.map { $0.split(separator: "|").prefix(2).map { "|\($0)" }.joined() + "|" })
        #expect(described.sorted() == expected.sorted())
    }
}
