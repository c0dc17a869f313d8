import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct BoardsPageTests {
    @Test func `pages have all boards once, by name, whatever order they were made in`() {
        var fixture = BoardFixture()
        let names = (0..<50).map { "b\($0 * 37 % 50)" }
        for (number, name) in names.enumerated() { fixture.post(newJob(UInt64(number), "a"), board: name) }
        for limit in [1, 7, 50, 100] {
            var found = [String]()
            var next = String?.some("")
            while let name = next {
                let page = fixture.machine.boards(from: name, limit: limit)
                #expect(page.boards.count <= limit && page.position == 50)
                found += page.boards.map(\.name)
                next = page.next
            }
            #expect(found == names.sorted())
        }
        #expect(fixture.machine.boards(from: "b7", limit: 1).boards.first?.name == "b7")
    }

    @Test func `a board tells its jobs by state, and the longest wait of a ready one`() throws {
        var fixture = BoardFixture()
        let start = fixture.time
        fixture.post(newJob(1, "a"), newJob(2, "a"), newJob(3, "a") { $0.delay = .seconds(5) }, newJob(4, "a"))
        fixture.wait(1000)
        _ = fixture.claim(jobID(1))
        _ = fixture.claim(jobID(2))
        _ = fixture.consume(jobID(2))
        var board = try #require(fixture.machine.boards(from: "", limit: 10).boards.first)
        #expect((board.unclaimed, board.ready, board.claimed, board.complete, board.trashed) == (2, 1, 1, 1, 0))
        #expect(board.readySince == JobTimestamp(milliseconds: start))
        // Job 3 is ready since its delay ended.
        _ = fixture.claim(jobID(4))
        fixture.wait(6000)
        board = try #require(fixture.machine.boards(from: "", limit: 10).boards.first)
        #expect(board.ready == 1 && board.readySince == JobTimestamp(milliseconds: start + 5000))
        // Job 1 is claimed first again, but job 3 has waited longer.
        _ = fixture.abandon(jobID(1))
        board = try #require(fixture.machine.boards(from: "", limit: 10).boards.first)
        #expect(board.ready == 2 && board.readySince == JobTimestamp(milliseconds: start + 5000))
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `a board without ready jobs has no time, and an empty board is not there`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1, "a"))
        _ = fixture.claim(jobID(1))
        #expect(fixture.machine.boards(from: "", limit: 10).boards.first?.readySince == nil)
        #expect(fixture.machine.boards(from: "e", limit: 10) == BoardsPage(boards: [], next: nil, position: 2))
    }
}
