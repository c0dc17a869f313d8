import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct BulkNoticeTests {
    private var board = BoardFixture { $0.pageScan = 7 }

    private func preview(_ want: BulkRequest, from start: BulkPreview.Cursor? = nil) throws -> BulkPreview {
        var all = try board.machine.preview(want, from: start, at: board.machine.now)
        while let cursor = all.cursor { all.add(try board.machine.preview(want, from: cursor, at: board.machine.now)) }
        return all
    }

    /// Jobs 1 to 25 have called 101 to 125, which are complete. Only the last result is too large to be copied.
    private mutating func completeChildren() -> BulkRequest {
        for number in UInt64(1)...25 {
            board.suspend(number, for: .call(100 + number))
            board.complete(100 + number, jsonText(bytes: number == 25 ? 20_000 : 10))
        }
        return BulkRequest(board: "default", filter: JobFilter([.state([.complete])]), action: .purge)
    }

    @Test mutating func `many warnings of one kind don't hide another, and are counted across the parts`() throws {
        let want = completeChildren()
        let warnings = try preview(want).notices.warnings
        #expect(warnings.map(\.kind) == Array(repeating: "copy", count: 10) + ["needed"])
        #expect(warnings.map(\.more) == Array(repeating: 0, count: 9) + [15, 0] && warnings.last?.job == jobID(125))
    }

    @Test mutating func `a check that gives up on the archive sees all of the memory`() throws {
        let want = completeChildren()
        let found = try preview(want, from: BulkPreview.Cursor(onlyMemoryAfter: 0, last: .max))
        #expect(try found.matched == 25 && found.notices == preview(want).notices)
    }

    @Test mutating func `a restore that drops steps skips the children of the jobs that it restores, which are then replaced`()
        throws
    {
        board.suspend(1, for: .call(101))
        _ = board.runAndCheck(.cancel(board: "default", job: jobID(101)))
        _ = board.runAndCheck(.cancel(board: "default", job: jobID(1)))
        var want = BulkRequest(board: "default", filter: JobFilter([.failure(containing: "cancelled")]), action: .restore)
        want.reset = .keepSteps
        #expect(try preview(want).notices.isEmpty)
        want.reset = .afresh
        #expect(try preview(want).skipped == 1 && preview(want).notices.refusals.map(\.job) == [jobID(101)])
        _ = board.runAndCheck(.workflow(.restore(board: "default", job: jobID(1), .afresh, revives: false)))
        want.reset = nil
        #expect(try preview(want).notices.warnings.map(\.kind) == ["replaced"])
    }

    @Test mutating func `a part ends early if its jobs have many calls to examine`() throws {
        board = BoardFixture { $0.pageScan = 100 }
        for number in UInt64(1)...20 {
            board.suspend(number, for: .call(100 + number, isDetached: true))
            _ = board.runAndCheck(.cancel(board: "default", job: jobID(number)))
        }
        let want = BulkRequest(board: "default", filter: JobFilter([.failure(containing: "cancelled")]), action: .restore)
        #expect(try board.machine.preview(want, from: nil, at: board.machine.now).matched < 20)
        #expect(try preview(want).matched == 20)
    }
}
