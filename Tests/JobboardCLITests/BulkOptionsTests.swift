import ArgumentParser
import BoardRules
import Testing

@testable import JobboardCLI

@Suite struct BulkOptionsTests {
    @Test func `options become a request`() throws {
        let bulk = try BulkRestoreCommand.parse(
            ["name=a failures>=3", "--board", "mail", "--limit", "5", "--rate", "50/s", "--reason", "r", "--who", "w"]
        ).bulk
        var want = BulkRequest(board: "mail", filter: try JobFilter("name=a failures>=3"), action: .restore)
        want.limit = 5
        want.rate = 50
        want.reason = "r"
        want.worker = "w"
        #expect(try bulk.request(.restore) == want)
        #expect(try BulkPurgeCommand.parse(["board=x"]).bulk.request(.purge).board == "x")
    }

    @Test func `everything is meant only if it is said`() throws {
        #expect(try BulkPurgeCommand.parse(["--all"]).bulk.request(.purge).filter.isEmpty)
        for arguments in [[], [""], [" "], ["name=a", "--all"], ["name=a", "--rate", "0"], ["name=a", "--limit", "0"]] {
            #expect(throws: (any Error).self) { try BulkPurgeCommand.parse(arguments) }
        }
        #expect(throws: (any Error).self) { try BulkSetCommand.parse(["name=a"]) }
        #expect(throws: JobboardError.self) { try BulkTrashCommand.parse(["state=claimed"]).bulk.request(.trash) }
    }

    @Test func `only an operation that has ended is at 100 percent`() {
        let want = BulkRequest(board: "b", filter: JobFilter(), action: .purge)
        var operation = BulkOperation(id: 9, want, startedOn: JobTimestamp(milliseconds: 0), expected: 200)
        operation.examined = 50
        #expect(BulkPrinter.share(of: operation) == "25 %")
        operation.examined = 300
        #expect(BulkPrinter.share(of: operation) == "99 %")
        operation.state = .done
        #expect(BulkPrinter.share(of: operation) == "100 %")
    }
}
