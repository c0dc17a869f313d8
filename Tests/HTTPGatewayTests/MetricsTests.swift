import BoardRules
import Foundation
import TestSupport
import Testing
import WireFormat

@testable import HTTPGateway

@Suite(.alone, .timeLimit(.minutes(5))) struct MetricsTests {
    private static let folder = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../../Deploy")

    /// A rule over a series that no node serves would never fire.
    /// `Tests/SecurityTests` checks the alerts, some of which need a node with TLS.
    @Test func `the dashboard uses series that a node serves`() async throws {
        let served = try await TestGateway.with { gateway in
            _ = try await gateway.post("/v1/boards/b/jobs", #"{"name":"a"}"#)
            let response = try await gateway.get("/metrics")
            #expect(response.headers["content-type"] == "text/plain; version=0.0.4; charset=utf-8")
            return Set(response.text.matches(of: #/# TYPE ([a-z0-9_]+) /#).map { String($0.1) })
        }
        let text = try String(contentsOf: Self.folder.appending(path: "dashboard.json"), encoding: .utf8)
        let names = text.matches(of: #/\b(jobboard|process)_[a-z0-9_]*[a-z0-9]/#).map { String($0.0) }
        let used = Set(names.map { $0.replacing("_bucket", with: "") })
        #expect(used.count > 5)
        #expect(used.subtracting(served) == [])
    }

    @Test func `trashed jobs of a board are counted from zero on`() async throws {
        try await TestGateway.with { gateway in
            // Events are counted from the moment that the gateway follows them.
            _ = try await gateway.get("/v1/events")
            _ = try await gateway.post("/v1/boards/b/jobs", #"{"name":"a"}"#)
            _ = try await gateway.get("/v1/events?from=1&wait_ms=30000")
            #expect(try await gateway.get("/metrics").text.contains(#"board="b",event="TRASHED"} 0"#))
        }
    }

    @Test func `the busiest boards have rows of their own, and the others one together`() {
        let boards = (0..<300).map { number in
            var board = BoardsPage.Board(name: "b\(1000 + number)")
            board.unclaimed = UInt64(number)
            board.ready = 1
            board.flow.suspended = 2
            board.readySince = JobTimestamp(milliseconds: Int64(5000 - number))
            return board
        }
        let rows = BoardMetrics.rows(boards.shuffled())
        #expect(rows.dropLast() == boards[100...])
        #expect(rows.last?.name == "_other" && rows.last?.unclaimed == (0..<100).reduce(0, +) && rows.last?.ready == 100)
        #expect(rows.last?.readySince == JobTimestamp(milliseconds: 4901))
        var text = MetricsText()
        BoardMetrics.add(rows, [], now: JobTimestamp(milliseconds: 0), to: &text)
        #expect(text.text.contains("jobboard_board_suspended{board=\"_other\"} 200\n"))
        #expect(BoardMetrics.rows(Array(boards[..<200])) == Array(boards[..<200]))
    }

    @Test func `a schedule shows its last outcome and its last success`() {
        let time = JobTimestamp(milliseconds: 7000)
        var status = ScheduleStatus(Schedule("s", .every(.seconds(1)), job: NewJob(name: "n")), revision: 1, due: time)
        status.lastOutcome = ScheduleOutcome(.failed, of: .random(), at: time)
        status.lastSuccess = time
        status.missed = 3
        var text = MetricsText()
        ScheduleMetrics(rows: [(board: "b", status: status)]).add([], to: &text)
        for (name, value) in [("last_outcome", 2), ("last_success_timestamp_seconds", 7), ("missed_total", 3)] {
            #expect(text.text.contains("jobboard_schedule_\(name){board=\"b\",schedule=\"s\"} \(value)\n"), "\(text.text)")
        }
    }

    /// A proxy may have many clients behind it, but one client must not lock out all others.
    @Test func `an address that has half of all connections leaves the last ones to others`() {
        let meters = GatewayMeters()
        let own = (1...100).map { _ in meters.connected(from: "a", limit: 100) }
        #expect(own == Array(repeating: true, count: 90) + Array(repeating: false, count: 10))
        // Its surplus ones take nothing from others, although they are still open.
        #expect((1...11).map { _ in meters.connected(from: "b", limit: 100) } == Array(repeating: true, count: 10) + [false])
        for _ in 1...10 { meters.disconnected(from: "a", wasSurplus: true) }
        #expect(meters.reading.connections == 101 && meters.reading.surplus == 1)
    }

    @Test func `a histogram counts what took no longer than each bound`() {
        let meters = GatewayMeters()
        for milliseconds in [1, 1, 30, 20_000] { meters.answered(200, operation: "a", microseconds: UInt64(milliseconds) * 1000) }
        var text = MetricsText()
        let operation = meters.reading.operations["a"]!
        text.histogram("t", [], operation)
        for line in [#"{le="0.0005"} 0"#, #"{le="0.001"} 2"#, #"{le="0.05"} 3"#, #"{le="10.0"} 3"#, #"{le="+Inf"} 4"#] {
            #expect(text.text.contains("jobboard_t_bucket\(line)\n"), "\(text.text)")
        }
        #expect(text.text.contains("jobboard_t_sum{} 20.032\n") && text.text.contains("jobboard_t_count{} 4\n"))
    }

    @Test func `the gauges of a board that is gone are 0 for a while`() {
        let recent = RecentHour()
        var board = BoardsPage.Board(name: "b")
        board.trashed = 1
        recent.add([], [board], nil, nil)
        // A node that does not answer says nothing about its boards.
        recent.add([], nil, nil, nil)
        #expect(recent.boards.isEmpty)
        for _ in 1...VanishedBoards.samples {
            recent.add([], [], nil, nil)
            #expect(recent.boards == [BoardsPage.Board(name: "b")])
        }
        recent.add([], [], nil, nil)
        #expect(recent.boards.isEmpty)
        for boards in [[board], [], [board]] { recent.add([], boards, nil, nil) }
        #expect(recent.boards == [board])
    }
}
