import Foundation
import TestSupport
import Testing

@testable import HTTPGateway

@Suite(.alone, .timeLimit(.minutes(5))) struct SessionRouteTests {
    private static func open(_ gateway: TestGateway, who: String = "host") async throws -> (token: String, number: UInt64) {
        let opened = try await gateway.post("/v1/sessions", #"{"who":"\#(who)","ttl_ms":60000}"#)
        #expect(opened.status == 201, "\(opened.text)")
        let session = try opened.json()
        let token = try #require(session["token"] as? String)
        #expect(opened.headers["location"] == "/v1/sessions/\(token)")
        #expect((1...60_000).contains(try #require(session["expires_in_ms"] as? Int)))
        return (token, try #require(session["session"] as? UInt64))
    }

    @Test func `a session keeps its claims with one heartbeat, and gives them back when it is closed`() async throws {
        try await TestGateway.with { gateway in
            _ = try await gateway.post("/v1/boards/b/jobs", #"[{"name":"x"},{"name":"y"},{"name":"z"}]"#)
            let session = try await Self.open(gateway)
            let claim = #"{"who":"w","session":"\#(session.token)""#
            let next = try await gateway.post("/v1/boards/b/claim", claim + "}").json()
            let job = try #require((next["jobs"] as? [[String: Any]])?.first)
            #expect(job["session"] as? UInt64 == session.number && job["lease_until"] is NSNull)
            _ = try await gateway.post("/v1/claim", claim + #","boards":[{"board":"b"}]}"#)
            let heard = try await gateway.send("PUT", "/v1/sessions/\(session.token)")
            #expect(heard.status == 200)
            let kept = try heard.json()
            #expect(kept["session"] as? UInt64 == session.number && (kept["fences"] as? [Any])?.count == 2)
            let named = try #require((kept["claims"] as? [NSDictionary])?.first)
            #expect(named == ["board": "b", "uuid": job["uuid"]!, "fence": job["fence"]!])
            let listed = try await gateway.get("/v1/sessions").json()["sessions"] as? [[String: Any]]
            #expect(listed?.map { $0["claims"] as? Int } == [2])
            for _ in 1...2 { #expect(try await gateway.send("DELETE", "/v1/sessions/\(session.token)").status == 204) }
            #expect(try await gateway.get("/v1/boards/b/count?state=CLAIMED").text == #"{"count":0}"#)
            #expect(try await gateway.send("PUT", "/v1/sessions/\(session.token)").status == 410)
        }
    }

    @Test func `a claim under a key is repeated for its own session only`() async throws {
        try await TestGateway.with { gateway in
            _ = try await gateway.post("/v1/boards/b/jobs", #"{"name":"x"}"#)
            func claim(_ token: String) async throws -> HTTPConnection.Response {
                try await gateway.post("/v1/boards/b/claim", #"{"who":"w","session":"\#(token)"}"#, key: "c")
            }
            let old = try await Self.open(gateway)
            let new = try await Self.open(gateway)
            for _ in 1...2 { #expect(try await claim(old.token).status == 200) }
            #expect(try await claim(new.token).status == 422)
            _ = try await gateway.send("DELETE", "/v1/sessions/\(old.token)")
            #expect(try await claim(new.token).status == 422)
            #expect(try await claim(old.token).status == 410)
        }
    }

    @Test func `closing a session answers its waiting claim`() async throws {
        try await TestGateway.with { gateway in
            let session = try await Self.open(gateway)
            let claim = #"{"who":"w","session":"\#(session.token)","wait_ms":50000,"boards":[{"board":"a"},{"board":"b"}]}"#
            async let waiting = gateway.post("/v1/claim", claim)
            _ = try await eventually("the claim waits") {
                try await gateway.get("/v1/boards/b/explain-claim").json()["waiting_claims"] as? Int == 1 ? true : nil
            }
            _ = try await gateway.send("DELETE", "/v1/sessions/\(session.token)")
            #expect(try await waiting.status == 410)
        }
    }

    @Test func `a claim has a lease or a session, not both`() async throws {
        try await TestGateway.with { gateway in
            let session = try await Self.open(gateway)
            let both = #"{"who":"w","lease_ms":1000,"session":"\#(session.token)"}"#
            let refused = try await gateway.post("/v1/boards/b/claim", both)
            #expect(refused.status == 400)
            #expect(try refused.problem()["key"] as? String == "lease_ms")
        }
    }

    @Test func `workers that announced themselves are listed, idle ones too, until their session ends`() async throws {
        try await TestGateway.with { gateway in
            let session = try await Self.open(gateway)
            let body = #"{"session":"\#(session.token)","board":"mail","details":{"cores": 8}}"#
            let known = try await gateway.send("PUT", "/v1/entities/worker/w%2F1", body: body)
            #expect(known.status == 200 && known.text.contains(#""details":{"cores": 8}"#), "\(known.text)")
            let other = try await gateway.send("PUT", "/v1/entities/worker/w2", body: #"{"session":"\#(session.token)"}"#)
            #expect(try other.json()["details"] is NSNull)
            func names(_ query: String) async throws -> [String?]? {
                let entities = try await gateway.get("/v1/entities\(query)").json()["entities"] as? [[String: Any]]
                return entities?.map { $0["name"] as? String }
            }
            #expect(try await names("") == ["w/1", "w2"])
            #expect(try await names("?board=mail") == ["w/1", "w2"])
            #expect(try await names("?board=other") == ["w2"])
            _ = try await gateway.send("DELETE", "/v1/sessions/\(session.token)")
            #expect(try await names("") == [])
        }
    }

    @Test func `sessions are listed a page at a time`() async throws {
        try await TestGateway.with { gateway in
            for who in ["a", "b", "c"] { _ = try await Self.open(gateway, who: who) }
            var found = [String?]()
            var cursor = ""
            repeat {
                let page = try await gateway.get("/v1/sessions?limit=2\(cursor)").json()
                found += (page["sessions"] as? [[String: Any]] ?? []).map { $0["who"] as? String }
                cursor = (page["cursor"] as? String).map { "&cursor=\($0)" } ?? ""
            } while !cursor.isEmpty
            #expect(found == ["a", "b", "c"])
        }
    }
}
