import Foundation
import NIOHTTP1
import TestSupport
import Testing
import WireFormat

@testable import HTTPGateway

/// Requests that are odd as HTTP, or that say the same thing twice.
@Suite(.alone, .timeLimit(.minutes(5))) struct RequestFormTests {
    private static func send(_ gateway: TestGateway, _ text: String) async throws -> HTTPConnection.Response {
        let connection = try await HTTPConnection.open(gateway.port)
        try await connection.write(text)
        return try await connection.response()
    }

    /// Otherwise a proxy in front could be told another host than the node.
    @Test func `only one host is named, and an absolute address counts`() async throws {
        try await TestGateway.with { gateway in
            let get = "GET /v1/version HTTP/1.1\r\n"
            let two = try await Self.send(gateway, get + "Host: localhost\r\nHost: evil.example\r\n\r\n")
            #expect(two.status == 400)
            #expect(try two.problem()["key"] as? String == "Host")
            let host = "Host: localhost\r\n\r\n"
            for foreign in [
                "http://evil.example/v1/version", "HTTP://localhost:x@evil.example/v1/version", "https://evil.example",
            ] {
                #expect(try await Self.send(gateway, "GET \(foreign) HTTP/1.1\r\n" + host).status == 421, "\(foreign)")
            }
            #expect(try await Self.send(gateway, "GET http://localhost/v1/version HTTP/1.1\r\n" + host).status == 200)
        }
    }

    @Test(arguments: [
        ("/v1/events?kinds=,", "kinds"), ("/v1/events?kinds=POSTED,", "kinds"), ("/v1/boards/b/jobs?state=", "state"),
        ("/v1/events?kinds=" + Array(repeating: "POSTED", count: 33).joined(separator: ","), "kinds"),
        ("/v1/events?wait_ms=0&wait_ms=0", "wait_ms"), ("/v1/boards/b/jobs?filter=", "filter"),
    ])
    func `a parameter without a sensible value is refused`(address: String, key: String) async throws {
        try await TestGateway.with { gateway in
            let refused = try await gateway.get(address)
            #expect(refused.status == 400, "\(refused.text)")
            #expect(try refused.problem()["key"] as? String == key)
        }
    }

    @Test func `a pause ends at one time, which is ahead`() async throws {
        try await TestGateway.with { gateway in
            _ = try await gateway.post("/v1/boards/b/jobs", #"{"name":"a"}"#)
            for end in [#""for_ms":1000,"until":"2999-01-01T00:00:00Z""#, #""until":"2001-01-01T00:00:00Z""#, #""for_ms":0"#] {
                let refused = try await gateway.post("/v1/boards/b/pause", "{\(end)}")
                #expect(refused.status == 400, "\(end): \(refused.text)")
            }
            #expect(try await gateway.post("/v1/boards/b/pause", #"{"until":"2999-01-01T00:00:00Z"}"#).status == 200)
        }
    }

    @Test func `an empty idempotency key is none`() async throws {
        try await TestGateway.with { gateway in
            for key in ["", "\"\"", "\"", "\"a", "a\"b", "\"a\"b\""] {
                let head = "POST /v1/boards/b/jobs HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                let refused = try await Self.send(
                    gateway, head + "Idempotency-Key: \(key)\r\nContent-Length: 12\r\n\r\n{\"name\":\"a\"}")
                #expect(refused.status == 400, "\(key): \(refused.text)")
                #expect(try refused.problem()["key"] as? String == "Idempotency-Key")
            }
        }
    }

    /// More than the buffers of both sockets hold, so the write ends only if the gateway reads on.
    @Test func `a client that sends far too many header bytes before it reads gets its answer`() async throws {
        try await TestGateway.with { gateway in
            let connection = try await HTTPConnection.open(gateway.port, staysOpen: true)
            try await connection.write("GET / HTTP/1.1\r\nX: \(String(repeating: "a", count: 16 << 20))\r\n\r\n")
            #expect(try await connection.response().status == 431)
        }
    }

    @Test func `what is no request gets a problem and the end of its connection`() async throws {
        try await TestGateway.with { gateway in
            let long = "GET /v1/version HTTP/1.1\r\nHost: localhost\r\nX: \(String(repeating: "a", count: 20_000))\r\n\r\n"
            for (text, status) in [("nonsense\r\n\r\n", 400), ("\u{16}\u{3}\u{1}\u{2}\u{0}\u{1}", 400), (long, 431)] {
                let connection = try await HTTPConnection.open(gateway.port)
                try await connection.write(text)
                let refused = try await connection.response()
                #expect(refused.status == status && refused.headers["content-type"] == "application/problem+json")
                #expect(try refused.problem()["outcome"] as? String == "not_applied")
                #expect(refused.headers["connection"] == "close")
            }
        }
    }

    /// A small text can take much memory as values.
    @Test func `a body has many values only in what belongs to the client`() async throws {
        try await TestGateway.with {
            $0.limits.jsonValues = 100
        } _: { gateway in
            let many = "[" + String(repeating: "0,", count: 200) + "0]"
            #expect(try await gateway.post("/v1/boards/b/jobs", #"{"name":"a","details":\#(many)}"#).status == 201)
            let refused = try await gateway.post("/v1/boards/b/jobs", many)
            #expect(refused.status == 400 && refused.text.contains("more than 100 values"), "\(refused.text)")
        }
    }

    /// Health checks of load balancers speak HTTP/1.0 and name no host.
    @Test func `an old client is served and its connection closed`() async throws {
        try await TestGateway.with { gateway in
            for text in ["GET /livez HTTP/1.0\r\n\r\n", "GET /livez HTTP/1.1\r\nHost: localhost\r\nConnection: Close\r\n\r\n"] {
                let connection = try await HTTPConnection.open(gateway.port)
                try await connection.write(text)
                let response = try await connection.response()
                #expect(response.status == 200 && response.headers["connection"] == "close", "\(response.text)")
                try await connection.waitForEnd()
            }
        }
    }

    @Test(arguments: [
        ("http://a.example:80/x?y=z", "/x?y=z", "a.example:80"), ("http://a.example", "/", "a.example"),
        ("http://a.example?y", "/?y", "a.example"), ("/x?u=http://a.example", "/x?u=http://a.example", "b"),
    ])
    func `the head of a request has a path and its host`(uri: String, path: String, host: String) {
        let head = RequestHead(HTTPRequestHead(version: .http1_1, method: .GET, uri: uri, headers: ["Host": "b"]))
        #expect(head.target == path && head[.host] == host)
    }

    @Test func `pipelined requests are answered in order, also after one that is refused by its head`() async throws {
        try await TestGateway.with { gateway in
            let connection = try await HTTPConnection.open(gateway.port)
            let post = gateway.request("POST", "/v1/boards/b/jobs", body: #"{"name":"a"}"#)
            let refused = gateway.request("POST", "/nowhere", body: "GET /v1/version HTTP/1.1\r\nHost: localhost\r\n\r\n")
            try await connection.write(post + refused + post + gateway.request("GET", "/v1/boards/b/count") + "nonsense\r\n\r\n")
            var statuses: [Int] = []
            for _ in 0..<5 { statuses.append(try await connection.response().status) }
            #expect(statuses == [201, 404, 201, 200, 400])
        }
    }

    @Test func `connections on different loops get each job once`() async throws {
        try await TestGateway.with { gateway in
            let claimed = try await withThrowingTaskGroup(of: String?.self) { group in
                for _ in 0..<24 {
                    group.addTask { try await gateway.post("/v1/boards/b/claim", #"{"who":"w","wait_ms":50000}"#).text }
                    group.addTask { try await gateway.post("/v1/boards/b/jobs", #"{"name":"a"}"#).status == 201 ? nil : "" }
                }
                return try await group.reduce(into: Set<Substring>()) { if let text = $1 { $0.insert(text.prefix(54)) } }
            }
            #expect(claimed.count == 24 && claimed.allSatisfy { $0.hasPrefix(#"{"jobs":[{"uuid":"#) })
        }
    }

    @Test(arguments: ["text/event-stream", "application/x-ndjson"])
    func `nothing follows the head of the answer to a HEAD of a stream`(type: String) async throws {
        try await TestGateway.with { gateway in
            let connection = try await HTTPConnection.open(gateway.port)
            try await connection.write(
                gateway.request("HEAD", "/v1/events", headers: ["Accept": type]) + gateway.request("GET", "/v1/boards/b/count"))
            #expect(try await connection.response(to: "HEAD").headers["content-type"]?.hasPrefix(type) == true)
            #expect(try await connection.line() == "HTTP/1.1 200 OK")
        }
    }

    @Test func `details and results may be nested 128 deep wherever they stand in a body`() async throws {
        let id = "0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21"
        let deep = String(repeating: "[", count: 128) + String(repeating: "]", count: 128)
        try await TestGateway.with { gateway in
            #expect(
                try await gateway.post("/v1/boards/b/jobs", #"[{"name":"a","uuid":"\#(id)","details":\#(deep)}]"#).status == 201)
            #expect(try await gateway.post("/v1/boards/b/claim", #"{"who":"w"}"#).text.contains(deep))
            let ending = #""action":"consume","result":\#(deep),"post":[{"name":"b","details":\#(deep)}]"#
            let finished = try await gateway.post(
                "/v1/finish", #"{"who":"w","jobs":[{"board":"b","uuid":"\#(id)","fence":1,\#(ending)}]}"#)
            #expect(finished.text.contains("COMPLETE"), "\(finished.text)")
            let deeper = try await gateway.post("/v1/boards/b/jobs", #"{"name":"a","details":[\#(deep)]}"#)
            #expect(deeper.status == 400 && deeper.text.contains("at most 128 deep"), "\(deeper.text)")
        }
    }
}
