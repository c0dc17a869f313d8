import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

/// A key stands for the work of one name.
@Suite struct KeyNameTests {
    private static func erase(_ conflict: KeyConflict? = nil) -> NewJob {
        newJob(2, "erase") {
            $0.key = "user:7"
            $0.chosenConflict = conflict
        }
    }

    private static let export = newJob(1, "export") { $0.key = "user:7" }

    @Test(arguments: [nil, .replace, .extendDelay] as [KeyConflict?], [DataFormat.six, .seven])
    func `a key does not merge jobs with different names`(conflict: KeyConflict?, format: DataFormat) throws {
        var board = BoardFixture(format: format)
        let code: JobboardError.Code? = format == .six ? nil : .duplicate
        #expect(board.run(.post(board: "other", jobs: [Self.export, Self.erase(conflict)])).code == code)
        board.post(Self.export)
        #expect(board.run(.post(board: "default", jobs: [Self.erase(conflict)])).code == code)
        board.start(3)
        #expect(board.record(3, [NewStep("erase", .child(Self.erase(conflict), isDetached: false))]).code == code)
        #expect(board.consume(jobID(3), followUps: [Self.erase(conflict)]).code == code)
        try board.restart()
    }

    @Test func `the refusal names the ways on, and an explicit same gets the holder`() {
        var board = BoardFixture()
        board.post(Self.export)
        let message = board.run(.post(board: "default", jobs: [Self.erase()])).error?.message ?? ""
        #expect(message.contains("another name, 'export'") && message.contains("on_conflict"))
        #expect(board.post(Self.erase(.same)).map(\.id) == [jobID(1)])
        #expect(board.post(newJob(3, "export") { $0.key = "user:7" }).map(\.id) == [jobID(1)])
    }

    @Test func `a key whose job is gone takes any name`() {
        var board = BoardFixture()
        board.post(
            newJob(1, "export") {
                $0.key = "user:7"
                $0.keyMilliseconds = 60_000
            })
        board.finish(1)
        board.purge(1)
        #expect(board.post(Self.erase()).first?.isGone == true)
    }
}
