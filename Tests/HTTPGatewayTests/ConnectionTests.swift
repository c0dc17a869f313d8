import Foundation
import NIOCore
import TestSupport
import Testing
import WireFormat

@testable import HTTPGateway

@Suite(.alone, .timeLimit(.minutes(5))) struct ConnectionTests {
    @Test func `a client that goes away while it waits gets no job`() async throws {
        try await TestGateway.with { gateway in
            let gone = try await HTTPConnection.open(gateway.port)
            try await gone.write(gateway.request("POST", "/v1/boards/b/claim", body: #"{"who":"gone","wait_ms":30000}"#))
            try await eventually("the claim waits") { try await Self.waits(gateway) == 1 ? true : nil }
            try await gone.close()
            try await eventually("the claim is given up") { try await Self.waits(gateway) == 0 ? true : nil }
            let posted = try await gateway.post("/v1/boards/b/jobs", #"{"name":"a"}"#)
            let path = try #require(posted.headers["location"])
            #expect(try await gateway.get("\(path)/owner").text == #"{"owner":null}"#)
        }
    }

    private static func waits(_ gateway: TestGateway) async throws -> Int? {
        let lines = try await gateway.get("/metrics").text.split(separator: "\n")
        return lines.first { $0.hasPrefix("jobboard_http_waits") }?.split(separator: " ").last.flatMap { Int($0) }
    }

    @Test func `a waiting claim gets a job that is posted, and the connection stays open`() async throws {
        try await TestGateway.with { gateway in
            let connection = try await HTTPConnection.open(gateway.port)
            for name in ["one", "two"] {
                try await connection.write(
                    gateway.request("POST", "/v1/boards/b/claim", body: #"{"who":"w","wait_ms":30000}"#))
                _ = try await gateway.post("/v1/boards/b/jobs", #"{"name":"\#(name)"}"#)
                #expect(try await connection.response().text.contains("\"name\":\"\(name)\""))
            }
        }
    }

    /// A byte now and then keeps no connection open.
    @Test func `a request that does not arrive in time ends its connection`() async throws {
        try await TestGateway.with {
            $0.limits.requestTime = .milliseconds(300)
        } _: { gateway in
            for start in ["G", "POST /v1/boards/b/jobs HTTP/1.1\r\nHost: localhost\r\nContent-Length: 50\r\n"] {
                let slow = try await HTTPConnection.open(gateway.port)
                try? await slow.write(start)
                // Few enough bytes that the limit on the size of a head can't be the reason.
                try await eventually("the connection is closed") { (try? await slow.write("x")) == nil ? true : nil }
            }
        }
    }

    @Test func `a head or a body that stalls or trickles gets 408`() async throws {
        try await TestGateway.with {
            $0.limits.requestTime = .milliseconds(300)
        } _: { gateway in
            let post = gateway.request("POST", "/v1/boards/b/jobs", body: String(repeating: " ", count: 2 << 20))
            // The long one would have a minute if time could be saved up.
            for count in [10, 1 << 20] {
                let slow = try await HTTPConnection.open(gateway.port)
                try await slow.write(Array(post.utf8.prefix(count)))
                try await eventually("the connection is closed") { (try? await slow.write("x")) == nil ? true : nil }
                let response = try await slow.response()
                #expect(response.status == 408 && response.headers["connection"] == "close")
                #expect(try response.problem()["outcome"] as? String == "not_applied")
            }
        }
    }

    @Test func `a body has time while it flows, unless its request was refused`() async throws {
        try await TestGateway.with {
            $0.limits.requestTime = .seconds(2)
        } _: { gateway in
            let good = try await HTTPConnection.open(gateway.port)
            let refused = try await HTTPConnection.open(gateway.port)
            let headers = ["Content-Type": "application/json", "Transfer-Encoding": "chunked"]
            try await good.write(gateway.request("POST", "/v1/boards/b/jobs", headers: headers))
            try await refused.write(gateway.request("POST", "/nowhere", headers: headers))
            let chunk = "1000\r\n" + String(repeating: " ", count: 0x1000) + "\r\n"
            try await eventually("the later request has run out of time") {
                try await good.write(chunk)
                return (try? await refused.write(chunk)) == nil ? true : nil
            }
            try await good.write("c\r\n{\"name\":\"a\"}\r\n0\r\n\r\n")
            #expect(try await good.response().status == 201)
        }
    }

    /// The refused request must not count as one that waits for its answer, behind which the next may take any time.
    @Test func `a request that was refused before its end leaves the time limit in force`() async throws {
        try await TestGateway.with {
            $0.limits.requestTime = .seconds(5)
        } _: { gateway in
            let slow = try await HTTPConnection.open(gateway.port)
            try await slow.write("POST /v1/boards/b/jobs HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\n\r\n")
            #expect(try await slow.response().status == 415)
            try? await slow.write("{}GET /v1/version?")
            try await eventually("the connection is closed") { (try? await slow.write("x")) == nil ? true : nil }
        }
    }

    @Test func `a client that does not read its answers loses its connection`() async throws {
        try await TestGateway.with {
            $0.limits.readTime = .milliseconds(300)
        } _: { gateway in
            let slow = try await HTTPConnection.open(gateway.port, reads: false)
            // Far more than the buffers of both sockets hold.
            try await slow.write(String(repeating: gateway.request("GET", "/openapi.json"), count: 200) + "GET /v1/version?")
            try await eventually("the connection is closed") { (try? await slow.write("x")) == nil ? true : nil }
        }
    }

    @Test func `one connection too many is told so`() async throws {
        try await TestGateway.with {
            $0.limits.connections = 2
        } _: { gateway in
            var kept: [HTTPConnection] = []
            while kept.count < 2 {
                // The gateway may not have noticed yet that earlier connections are closed.
                let connection = try await eventually("there is room") {
                    let connection = try await HTTPConnection.open(gateway.port)
                    try await connection.write(gateway.request("GET", "/v1/version"))
                    return try await connection.response().status == 200 ? connection : nil
                }
                kept.append(connection)
            }
            let refused = try await gateway.get("/v1/version")
            #expect(refused.status == 429 && refused.headers["retry-after"] == "1")
            try await kept[0].close()
            try await eventually("there is room") { try await gateway.get("/v1/version").status == 200 ? true : nil }
            withExtendedLifetime(kept) {}
        }
    }

    /// Otherwise they would take all descriptors of the node.
    @Test func `connections too many are closed although they ask nothing`() async throws {
        try await TestGateway.with(isReady: false) {
            $0.limits.connections = 0
            $0.limits.requestTime = .milliseconds(300)
        } _: { gateway in
            var silent: [HTTPConnection] = []
            for _ in 0..<40 { silent.append(try await HTTPConnection.open(gateway.port)) }
            for connection in silent { try await connection.waitForEnd() }
        }
    }

    @Test func `connections count among the node's descriptors`() async throws {
        try await TestGateway.with { gateway in
            func descriptors() async throws -> Int {
                let metrics = try await gateway.get("/metrics").text
                let line = metrics.split(separator: "\n").first {
                    $0.hasPrefix("jobboard_budget_used{") && $0.contains("\"descriptors\"")
                }
                return try #require(line?.split(separator: " ").last.flatMap { Int($0) })
            }
            let before = try await descriptors()
            var kept: [HTTPConnection] = []
            for _ in 0..<50 { kept.append(try await HTTPConnection.open(gateway.port)) }
            try await eventually("they are counted") { try await descriptors() >= before + 40 ? true : nil }
            withExtendedLifetime(kept) {}
        }
    }

    @Test func `one wait too many is told so`() async throws {
        try await TestGateway.with {
            $0.limits.waits = 1
        } _: { gateway in
            let stream = try await HTTPConnection.open(gateway.port)
            try await stream.write(gateway.request("GET", "/v1/events", headers: ["Accept": "text/event-stream"]))
            #expect(try await stream.head().status == 200)
            _ = try await stream.chunk()
            #expect(try await gateway.post("/v1/boards/b/claim", #"{"who":"w","wait_ms":1000}"#).status == 429)
        }
    }

    @Test func `a read of a job that does not ask to wait is no wait, and its time is measured`() async throws {
        try await TestGateway.with {
            $0.limits.waits = 0
        } _: { gateway in
            let posted = try await gateway.post("/v1/boards/b/jobs", #"{"name":"a"}"#)
            let job = try #require(posted.headers["location"])
            #expect(try await gateway.get(job).status == 200)
            #expect(try await gateway.get("\(job)?wait_ms=1000").status == 429)
            #expect(try await gateway.get("/v1/events", ["Accept": "application/x-ndjson"]).status == 429)
            #expect(try await gateway.get("/metrics").text.contains(#"op="getJob""#))
        }
    }

    /// An open stream would hold up a server that waits for its answers to end.
    @Test func `a shutdown ends streams and waits at once`() async throws {
        let first = try await TestGateway.with { gateway in
            var first: HTTPConnection?
            for _ in 0..<10 {
                let stream = try await HTTPConnection.open(gateway.port)
                try await stream.write(gateway.request("GET", "/v1/events", headers: ["Accept": "text/event-stream"]))
                #expect(try await stream.head().status == 200)
                let claim = try await HTTPConnection.open(gateway.port)
                try await claim.write(gateway.request("POST", "/v1/boards/b/claim", body: #"{"who":"w","wait_ms":50000}"#))
                Self.kept.append([stream, claim])
                first = first ?? claim
            }
            try await eventually("all of them wait") { try await Self.waits(gateway) == 20 ? true : nil }
            return first
        }
        // Not the 204 of a wait that ran out. Nothing was claimed, so it is safe to claim again.
        let last = try await first?.response()
        #expect(last?.status == 503 && last?.headers["connection"] == "close")
        Self.kept.clear()
    }

    private static let kept = Kept()

    private final class Kept: @unchecked Sendable {
        private let lock = NSLock()
        private var connections: [HTTPConnection] = []

        func append(_ more: [HTTPConnection]) { lock.withLock { connections += more } }
        func clear() { lock.withLock { connections = [] } }
    }

    @Test func `a page that may use the interface can read its answers`() async throws {
        try await TestGateway.with {
            $0.origins = ["https://tools.example"]
            $0.hosts = ["board.example"]
        } _: { gateway in
            let headers = ["Origin": "https://tools.example", "Host": "board.example:80"]
            let read = try await gateway.get("/v1/version", headers)
            #expect(read.status == 200 && read.headers["access-control-allow-origin"] == "https://tools.example")
            #expect(read.headers["access-control-expose-headers"] == "*")
            let asked = try await gateway.send("OPTIONS", "/v1/boards/b/jobs", headers: headers)
            #expect(asked.status == 204 && asked.headers["access-control-allow-methods"]?.contains("POST") == true)
            let posted = try await gateway.send("POST", "/v1/boards/b/jobs", body: #"{"name":"a"}"#, headers: headers)
            #expect(posted.status == 201)
            #expect(try await gateway.get("/v1/version").headers["access-control-allow-origin"] == nil)
        }
    }

    @Test func `a client that asks first is told to go on`() async throws {
        try await TestGateway.with { gateway in
            let connection = try await HTTPConnection.open(gateway.port)
            let body = #"{"name":"a"}"#
            let text = gateway.request("POST", "/v1/boards/b/jobs", body: body, headers: ["Expect": "100-continue"])
            try await connection.write(String(text.dropLast(body.count)))
            #expect(try await connection.head().status == 100)
            try await connection.write(body)
            #expect(try await connection.response().status == 201)
        }
    }
}
