import ArgumentParser
import CommandSupport
import Testing

@testable import JobboardCLI

@Suite struct SystemTextTests {
    @Test func `arguments that are not UTF-8 are refused, but for those of the command that is run`() throws {
        func words(_ texts: [String]) -> [[UInt8]] { texts.map { Array($0.utf8) } }
        try SystemText.check(words(["post", "é"]))
        #expect(throws: CommandFailure.usage("argument 2 is not valid UTF-8: a\u{FFFD}")) {
            try SystemText.check(words(["post"]) + [[0x61, 0xFF]])
        }
        try SystemText.check(words(["work", "--who", "w", "--", "x"]) + [[0xFF]])
        #expect(throws: CommandFailure.self) { try SystemText.check(words(["work", "--who"]) + [[0xFF]] + words(["--", "x"])) }
        #expect(throws: CommandFailure.self) { try SystemText.check(words(["post", "--"]) + [[0xFF]]) }
    }

    @Test(
        arguments: [
            (["post", "x", "--delay", "-5s"], ["post", "x", "--delay=-5s"]), (["claim", "--", "-5"], ["claim", "--", "-5"]),
            (["post", "--delay=3s", "-5"], ["post", "--delay=3s", "-5"]), (["work", "-n", "3"], ["work", "-n", "3"]),
        ] as [([String], [String])])
    func `a negative value belongs to the option before it`(arguments: [String], tied: [String]) {
        #expect(NegativeValues.tied(arguments) == tied)
    }

    @Test func `a negative duration is told to be one`() throws {
        let error = try #require(throws: (any Error).self) {
            _ = try RootCommand.parseAsRoot(NegativeValues.tied(["post", "x", "--delay", "-5s"]))
        }
        #expect(CommandFailure(error).line.contains("'-5s' is invalid"))
    }
}
