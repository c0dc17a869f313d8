import ArgumentParser
import BoardRules
import Testing

@testable import JobboardCLI

/// Commands that can be repeated, and that ask before they delete.
@Suite struct SafeCommandTests {
    @Test func `the follow-ups of a consume with a fence are the same each time`() throws {
        let line = ["0b8a7a3e-4a3c-4e0e-9d7a-5d2f6f1c9b42", "--who", "w", "--post", #"{"name":"f"}"#]
        let fenced = try ConsumeCommand.parse(line + ["--fence", "7"])
        #expect(try fenced.followUps() == fenced.followUps())
        // An idempotency key does not cover such an id.
        #expect(try ConsumeCommand.parse(line).followUps().map(\.hasGeneratedID) == [true])
    }

    @Test func `settings ask first only if they may delete jobs`() throws {
        var summary = BoardsPage.Board(name: "b")
        var settings = BoardSettings()
        summary.trashed = 1
        settings.keepTrashedFor = .seconds(60)
        let board = BoardStatus(summary: summary, pauses: [], settings: settings)
        #expect(try BoardSetCommand.parse(["--keep-trashed-for", "1s"]).deletion(on: board) != nil)
        #expect(try BoardSetCommand.parse(["--keep-trashed-for", "1h", "--keep-complete", "0"]).deletion(on: board) == nil)
    }
}
