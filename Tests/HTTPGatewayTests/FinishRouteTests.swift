import Foundation
import TestSupport
import Testing

@testable import HTTPGateway

@Suite(.alone, .timeLimit(.minutes(5))) struct FinishRouteTests {
    /// Posts jobs and claims some. Returns the keys that name each claim.
    private static func claim(_ count: Int, of posted: Int, _ gateway: TestGateway) async throws -> [String] {
        let jobs = Array(repeating: #"{"name":"x"}"#, count: posted).joined(separator: ",")
        _ = try await gateway.post("/v1/boards/b/jobs", "[\(jobs)]")
        let claimed = try await gateway.post("/v1/boards/b/claim", #"{"who":"w","count":\#(count)}"#).json()["jobs"]
        return try #require(claimed as? [[String: Any]]).map { #""board":"b","uuid":"\#($0["uuid"]!)","fence":\#($0["fence"]!)"# }
    }

    private static func finish(_ items: [String], _ more: String = "", _ gateway: TestGateway) async throws -> [String: Any] {
        let jobs = items.map { "{\($0)}" }.joined(separator: ",")
        return try await gateway.post("/v1/finish", #"{"who":"w","jobs":[\#(jobs)]\#(more)}"#).json()
    }

    private static func outcomes(_ answer: [String: Any]) -> [String?] {
        (answer["outcomes"] as? [[String: Any]] ?? []).map {
            $0["state"] as? String ?? ($0["error"] as? [String: Any])?["code"] as? String
        }
    }

    @Test func `each job has its own outcome, and the claim gets the next jobs`() async throws {
        try await TestGateway.with { gateway in
            let claims = try await Self.claim(4, of: 5, gateway)
            let items = [
                claims[0] + #","action":"consume","result":{"a": 1},"post":[{"name":"next","delay_ms":60000}]"#,
                claims[1] + #","action":"abandon","failure":"no","delay_ms":60000"#,
                claims[2] + #","action":"trash","reason":"bad""#, claims[3] + #"0,"action":"consume""#,
            ]
            let answer = try await Self.finish(items, #","claim":{"boards":[{"board":"b"}],"count":9}"#, gateway)
            #expect(Self.outcomes(answer) == ["COMPLETE", "UNCLAIMED", "TRASHED", "stale_fence"])
            #expect((answer["jobs"] as? [Any])?.count == 1 && answer["claim_error"] is NSNull)
            #expect(try await gateway.get("/v1/boards/b/jobs?state=COMPLETE").text.contains(#""result":{"a": 1}"#))

            let again = try await Self.finish(items, "", gateway)
            #expect(Self.outcomes(again) == ["COMPLETE", "not_claimed", "not_claimed", "stale_fence"])
            #expect(try await gateway.get("/v1/boards/b/count?state=UNCLAIMED").text == #"{"count":2}"#)
        }
    }

    @Test func `a refused claim does not hide the outcomes of 1024 jobs`() async throws {
        try await TestGateway.with { gateway in
            let items = try await Self.claim(1024, of: 1024, gateway).map { $0 + #","action":"consume""# }
            let claim = #","claim":{"boards":[{"board":"b"}],"session":"\#(String(repeating: "1", count: 32))"}"#
            let answer = try await Self.finish(items, claim, gateway)
            #expect(Self.outcomes(answer) == Array(repeating: "COMPLETE", count: 1024))
            #expect((answer["claim_error"] as? [String: Any])?["code"] as? String == "session_expired")
        }
    }

    @Test func `all jobs end, even if their outcomes and follow-ups exceed one exchange`() async throws {
        try await TestGateway.with { gateway in
            let large = #"{"name":"large","details":"\#(String(repeating: "x", count: 250_000))"}"#
            _ = try await gateway.post("/v1/boards/b/jobs", "[\(Array(repeating: large, count: 12).joined(separator: ","))]")
            let claims = try await Self.claim(15, of: 3, gateway)
            let followUps = Array(repeating: #"{"name":"n"}"#, count: 3000).joined(separator: ",")
            let items =
                claims.prefix(12).map { $0 + #","action":"abandon","unstarted":true"# }
                + claims.suffix(3).map { $0 + #","action":"consume","post":[\#(followUps)]"# }
            let answer = try await Self.finish(items, "", gateway)
            #expect(Self.outcomes(answer) == (0..<15).map { $0 < 12 ? "UNCLAIMED" : "COMPLETE" })
            #expect(try await gateway.get("/v1/boards/b/count?state=UNCLAIMED").text == #"{"count":9012}"#)
            #expect(try await gateway.get("/v1/boards/b/jobs?limit=1").text.contains(#""claims":0"#))

            // The first claim by name on a large board must wait for an index, which it can't in an exchange.
            let named = try await Self.finish([], #","claim":{"boards":[{"board":"b"}],"name":"n","count":2}"#, gateway)
            #expect((named["jobs"] as? [Any])?.count == 2 && named["claim_error"] is NSNull)
        }
    }

    @Test func `a key of another action refuses the whole request`() async throws {
        try await TestGateway.with { gateway in
            let claims = try await Self.claim(2, of: 2, gateway)
            let items = [claims[0] + #","action":"consume""#, claims[1] + #","action":"consume","failure":"no""#]
            let answer = try await Self.finish(items, "", gateway)
            #expect((answer["error"] as? [String: Any])?["key"] as? String == "jobs[1].failure")
            #expect(try await gateway.get("/v1/boards/b/count?state=CLAIMED").text == #"{"count":2}"#)
        }
    }
}
