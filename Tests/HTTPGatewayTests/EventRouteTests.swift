import Foundation
import TestSupport
import Testing

@testable import HTTPGateway

@Suite(.alone, .timeLimit(.minutes(5))) struct EventRouteTests {
    /// Messages of a stream as they come.
    private struct Messages {
        let connection: HTTPConnection
        var text = ""

        /// The next one whose text has this in it.
        mutating func next(with part: String) async throws -> String {
            while true {
                while let end = text.firstRange(of: "\n\n") {
                    let message = String(text[..<end.lowerBound])
                    text = String(text[end.upperBound...])
                    if message.contains(part) { return message }
                }
                guard let chunk = try await connection.chunk() else { throw NotInTime(description: "the stream ended") }
                text += String(decoding: chunk, as: UTF8.self)
            }
        }
    }

    private static func stream(
        _ gateway: TestGateway, _ path: String, _ headers: [String: String] = [:]
    ) async throws -> (HTTPConnection.Response, Messages) {
        let connection = try await HTTPConnection.open(gateway.port)
        let headers = headers.merging(["Accept": "text/event-stream"]) { $1 }
        try await connection.write(gateway.request("GET", path, headers: headers))
        return (try await connection.head(), Messages(connection: connection))
    }

    private static func post(_ names: String..., to gateway: TestGateway) async throws {
        for name in names { _ = try await gateway.post("/v1/boards/b/jobs", #"{"name":"\#(name)"}"#) }
    }

    @Test func `a stream begins with a bookmark and resumes behind the last event seen`() async throws {
        try await TestGateway.with { gateway in
            var (head, stream) = try await Self.stream(gateway, "/v1/events")
            #expect(head.status == 200)
            #expect(head.headers["content-type"] == "text/event-stream; charset=utf-8")
            #expect(head.headers["x-accel-buffering"] == "no")
            _ = try await stream.next(with: "event: bookmark\nid: a0.0\ndata: {\"position\":0,")
            try await Self.post("one", "two", to: gateway)
            let first = try await stream.next(with: "one")
            #expect(first.hasPrefix("event: POSTED\nid: a0.1\ndata: {\"position\":1,\"event\":\"POSTED\","))
            _ = try await stream.next(with: "two")
            // An EventSource comes back to its old address, with the id of the last message. A position does as well.
            for id in ["a0.1", "1"] {
                (_, stream) = try await Self.stream(gateway, "/v1/events?from=1", ["Last-Event-ID": id])
                #expect(try await stream.next(with: "event: POSTED").contains("two"))
            }
            (_, stream) = try await Self.stream(gateway, "/v1/boards/b/events?from=1&kinds=CLAIMED,POSTED")
            #expect(try await stream.next(with: "event: POSTED").contains("one"))
        }
    }

    @Test func `pages tell where to go on and wait for the next event`() async throws {
        try await TestGateway.with { gateway in
            try await Self.post("one", "two", "three", to: gateway)
            let page = try await gateway.get("/v1/events?from=1&limit=2&wait_ms=100").json()
            #expect((page["events"] as? [[String: Any]])?.map { $0["name"] as? String } == ["one", "two"])
            #expect(page["next"] as? Int == 3 && page["cursor"] as? String == "a0.2")
            let rest = try await gateway.get("/v1/events?from=a0.2").json()
            #expect((rest["events"] as? [[String: Any]])?.map { $0["name"] as? String } == ["three"])
            async let waiting = gateway.get("/v1/events?from=4&wait_ms=30000")
            try await Self.post("four", to: gateway)
            let next = try await waiting.json()
            #expect((next["events"] as? [[String: Any]])?.first?["name"] as? String == "four")
            #expect(try await gateway.get("/v1/boards/other/events?from=1").text == #"{"events":[],"next":5,"cursor":"a0.4"}"#)
        }
    }

    @Test func `lines are the same events`() async throws {
        try await TestGateway.with { gateway in
            try await Self.post("one", to: gateway)
            let connection = try await HTTPConnection.open(gateway.port)
            try await connection.write(
                gateway.request("GET", "/v1/events?from=1", headers: ["Accept": "application/x-ndjson"]))
            #expect(try await connection.head().headers["content-type"] == "application/x-ndjson")
            var text = ""
            while !text.contains("POSTED") {
                text += String(decoding: try #require(try await connection.chunk()), as: UTF8.self)
            }
            let lines = text.split(separator: "\n")
            #expect(lines.first?.hasPrefix(#"{"bookmark":{"position":0,"#) == true, "\(text)")
            #expect(lines.last?.hasPrefix(#"{"position":1,"event":"POSTED","#) == true, "\(text)")
        }
    }
}
