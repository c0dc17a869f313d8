import Foundation
import TestSupport
import Testing

@testable import HTTPGateway

@Suite(.alone, .timeLimit(.minutes(5))) struct ConversationRouteTests {
    private static let board = "/v1/boards/b"
    private static let message = #"{"job":{"name":"chat","key":"k"},"name":"say","value":"hi","request":"r"}"#

    /// Returns the job's path.
    private static func claim(_ gateway: TestGateway) async throws -> String {
        let headers = ["Jobboard-Steps": "1", "Jobboard-Steps-Version": "3"]
        let jobs = try await gateway.send("POST", "\(board)/claim", body: #"{"who":"w"}"#, headers: headers).json()["jobs"]
        return "\(board)/jobs/\(try #require((jobs as? [[String: Any]])?.first?["uuid"] as? String))"
    }

    @Test func `a request follows its signal to a successor, which answers it`() async throws {
        try await TestGateway.with { gateway in
            _ = try await gateway.post("\(Self.board)/jobs", #"{"name":"chat","key":"k"}"#)
            let first = try await Self.claim(gateway)
            #expect(try await gateway.post("\(Self.board)/post-with-signal", Self.message).status == 200)
            async let answer = gateway.get("\(Self.board)/answer?request=r&wait_ms=50000").text
            _ = try await gateway.post("\(first)/consume", #"{"who":"w"}"#)
            let second = try await Self.claim(gateway)
            _ = try await gateway.post("\(second)/record", #"{"who":"w","steps":[{"name":"say","kind":"signal"}]}"#)
            #expect(try await gateway.get("\(second)/steps").text.contains(#""request":"r""#))
            _ = try await gateway.post("\(second)/record", #"{"who":"w","steps":[{"name":"a","value":7,"answers":"r"}]}"#)
            #expect(try await answer.hasPrefix(#"{"state":"answered","job":"\#(second.suffix(36))","value":7}"#))
            #expect(try await gateway.get("\(first)/output").text.contains(#""successor":"\#(second.suffix(36))""#))
        }
    }

    @Test func `a stream has each value on one line, voids a failed attempt, resumes, and ends with its job`() async throws {
        try await TestGateway.with { gateway in
            #expect(try await gateway.post("\(Self.board)/post-with-signal", Self.message).status == 201)
            let job = try await Self.claim(gateway)
            let batch = "{\"who\":\"w\",\"first\":0,\"values\":[{\"topic\":\"t\",\"step\":\"s\",\"value\":[1,\n2]}]}"
            for _ in 1...2 { #expect(try await gateway.post("\(job)/emit", batch).status == 204) }
            let attempt = #"{"name":"p","kind":"attempt","attempt_of":"s","value":{"type":"E","message":"m","stack":"at x"}}"#
            let failed = try await gateway.post("\(job)/record", #"{"who":"w","strict":true,"steps":[\#(attempt)]}"#).json()
            #expect(failed["last_failure"] as? String == "step 's': E: m\nat x" && failed["step_failures"] as? Int == 1)
            _ = try await gateway.post("\(job)/cancel", "{}")

            func lines(_ headers: [String: String]) async throws -> [Substring] {
                let connection = try await HTTPConnection.open(gateway.port)
                try await connection.write(gateway.request("GET", "\(job)/output?topic=t", headers: headers))
                #expect(try await connection.head().status == 200)
                var text: [UInt8] = []
                while let chunk = try await connection.chunk() { text += chunk }
                return String(decoding: text, as: UTF8.self).split(separator: "\n")
            }
            let all = try await lines(["Accept": "text/event-stream"])
            #expect(all.filter { $0.hasPrefix("event: ") } == ["event: value", "event: void", "event: end"])
            #expect(
                all.contains {
                    $0.hasPrefix("data: ") && $0.contains(#""step":"s","attempt":1,"value":[1,"#) && $0.hasSuffix("2]}")
                })
            let rest = try await lines(["Accept": "application/x-ndjson", "Last-Event-ID": "1"])
            #expect(rest.count == 2 && rest[0].hasSuffix(#""step":"s","from":1}"#) && rest[1].hasSuffix(#""state":"TRASHED"}"#))
        }
    }
}
