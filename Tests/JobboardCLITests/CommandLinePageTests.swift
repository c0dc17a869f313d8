import CommandSupport
import Foundation
import Testing

@testable import JobboardCLI

/// The help has all variables, and the manual names a few of them.
@Suite struct CommandLinePageTests {
    @Test(arguments: ["CommandLine.md", "Configuration.md"])
    func `a page names only variables that the program reads`(name: String) throws {
        let known: [String] = try CommandLineCommand.all().flatMap(\.arguments).compactMap { $0.variable }
        let page = try String(contentsOf: GeneratedPart.docs.appending(path: name), encoding: .utf8)
        let named: [String] = page.components(separatedBy: "`").filter { $0.hasPrefix("JOBBOARD_") }
        #expect(!named.isEmpty)
        for variable in named { #expect(known.contains(variable)) }
    }
}
