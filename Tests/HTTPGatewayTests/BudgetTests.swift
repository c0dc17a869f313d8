import Foundation
import NIOConcurrencyHelpers
import NIOCore
import NodeEngine
import TestSupport
import Testing
import WireFormat

@testable import HTTPGateway

@Suite(.alone, .timeLimit(.minutes(5))) struct BudgetTests {
    @Test func `past the limit of unread answers the connection that holds the most is closed, once`() {
        let unsent = UnsentAnswers(limit: 100)
        let closed = NIOLockedValueBox<[Int]>([])
        let connections = (0..<3).map { _ in Connection(unsent) }
        for number in 0..<3 {
            unsent.opened(connections[number]) { closed.withLockedValue { $0.append(number) } }
        }
        for (number, bytes) in [(0, 90), (0, -90), (1, 60), (2, 30), (0, 20), (1, 500), (2, 50)] {
            connections[number].addUnsent(bytes)
        }
        unsent.closed(connections[2])
        connections[0].addUnsent(80)
        let found = closed.withLockedValue { $0 }
        #expect(found == [1])
    }

    @Test func `answers count until they are sent, and a connection with too much is closed`() async throws {
        try await TestGateway.with {
            $0.limits.unsentBytes = 100_000
        } _: { gateway in
            let connection = try await HTTPConnection.open(gateway.port)
            func post(_ bytes: Int) -> String {
                let details = String(repeating: "x", count: bytes)
                return gateway.request("POST", "/v1/boards/b/jobs", body: #"{"name":"a","details":"\#(details)"}"#)
            }
            for _ in 0..<20 {
                try await connection.write(post(10_000))
                #expect(try await connection.response().status == 201)
            }
            try await connection.write(gateway.request("GET", "/v1/boards/b/jobs"))
            try await connection.waitForEnd()
        }
    }

    @Test func `long failures end a history and a page of events sooner`() async throws {
        try await TestGateway.with { gateway in
            let posted = try await gateway.post("/v1/boards/b/jobs", #"{"name":"a"}"#)
            let path = try #require(posted.headers["location"])
            let reason = String(repeating: "x", count: 16_000)
            for _ in 0..<100 {
                _ = try await gateway.post("\(path)/trash", #"{"who":"w","reason":"\#(reason)"}"#)
                _ = try await gateway.post("\(path)/restore", "{}")
            }
            let history = try await gateway.get("\(path)/history")
            #expect(history.status == 200 && history.body.count < 1_500_000)
            #expect(try history.json()["complete"] as? Bool == false)
            var next = 1
            while next <= 201 {
                let page = try await gateway.get("/v1/events?from=\(next)&limit=1000&wait_ms=10000")
                let events = try #require(try page.json()["events"] as? [[String: Any]])
                try #require(page.body.count < 600_000 && events.first?["position"] as? Int == next)
                next += events.count
            }
        }
    }

    @Test func `a request that may wait has a small body`() async throws {
        try await TestGateway.with { gateway in
            let blanks = String(repeating: " ", count: 20_000)
            let claim = try await gateway.post("/v1/boards/b/claim", #"{"who":"w"\#(blanks)}"#)
            #expect(claim.status == 413)
            #expect(try await gateway.post("/v1/boards/b/jobs", #"{"name":"a"\#(blanks)}"#).status == 201)
        }
    }

    @Test func `work waits for a permit, unless too much waits or it is cancelled`() async throws {
        let semaphore = Semaphore(limit: 1, maxWaiting: 2)
        #expect(await semaphore.acquire())
        let cancelled = Task { await semaphore.acquire() }
        let patient = Task { await semaphore.acquire() }
        try await eventually("both wait") { semaphore.waiting == 2 ? true : nil }
        #expect(await semaphore.acquire() == false)
        cancelled.cancel()
        #expect(await cancelled.value == false)
        semaphore.release()
        #expect(await patient.value)
        semaphore.release()
        #expect(await semaphore.acquire())
    }

    @Test func `readers of old events that do not read keep no other from getting each event once`() async throws {
        try await TestGateway.with { gateway in
            let jobs = Array(repeating: #"{"name":"a"}"#, count: 1000).joined(separator: ",")
            for _ in 0..<11 { try #require(try await gateway.post("/v1/boards/b/jobs", "[\(jobs)]").status < 300) }
            _ = try await gateway.get("/v1/events?from=11000&wait_ms=30000")
            var unread: [HTTPConnection] = []
            for _ in 0..<GatewayLimits.catchUps + 2 {
                let connection = try await HTTPConnection.open(gateway.port, reads: false)
                try await connection.write(gateway.request("GET", "/v1/events?from=0", headers: ["Accept": "text/event-stream"]))
                unread.append(connection)
            }
            var positions: [Int] = []
            while positions.count < 4000 {
                let page = try await gateway.get("/v1/events?from=\(positions.count + 1)&limit=1000")
                let events = try #require(try page.json()["events"] as? [[String: Any]])
                try #require(events.count == 1000)
                positions += events.compactMap { $0["position"] as? Int }
            }
            #expect(positions == Array(1...4000))
            let none = try await gateway.get("/v1/boards/other/events?from=1&limit=1")
            #expect(try none.json()["next"] as? Int == 11_001)
            for connection in unread { try? await connection.close() }
        }
    }

    @Test(arguments: [true, false]) func `metrics have the budgets of HTTP, with a node or not`(hasNode: Bool) async throws {
        try await TestGateway.with {
            $0.limits.bodyBytesInAll = 1000
            if !hasNode { $0.own = nil }
        } _: { gateway in
            let blanks = String(repeating: " ", count: 2000)
            #expect(try await gateway.post("/v1/boards/b/jobs", #"{"name":"a"\#(blanks)}"#).status == 429)
            let lines = try await gateway.get("/metrics").text.split(separator: "\n")
            func value(_ series: String, _ budget: String) -> Int? {
                let line = lines.first { $0.hasPrefix("jobboard_budget_\(series){") && $0.contains("budget=\"\(budget)\"") }
                return line?.split(separator: " ").last.flatMap { Int($0) }
            }
            for budget in Budget.http where budget.scope == .node {
                #expect(value("limit", budget.name) == (budget.name == "http_received_bytes" ? 1000 : budget.limit))
            }
            #expect(value("refused_total", "http_received_bytes") == 1)
            #expect(value("used", "http_connections") ?? 0 > 0)
            #expect(lines.filter { $0.hasPrefix("# TYPE jobboard_budget_used ") }.count == 1)
        }
    }
}
