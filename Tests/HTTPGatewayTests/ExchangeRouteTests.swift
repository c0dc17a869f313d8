import Foundation
import TestSupport
import Testing
import WireFormat

@testable import HTTPGateway

@Suite(.alone, .timeLimit(.minutes(5))) struct ExchangeRouteTests {
    private static let ids = (1...6).map { "\($0)192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21" }
    private static let post = #"{"action":"post","job":{"name":"a"}}"#

    private static func body(_ operations: [String], _ more: String = "") -> String {
        #"{"who":"w","board":"b",\#(more)"operations":[\#(operations.joined(separator: ","))]}"#
    }

    /// Also checks the answer against the document's schema.
    private static func exchange(
        _ operations: [String], with more: String = "", key: String? = nil, _ gateway: TestGateway
    ) async throws -> [NSDictionary] {
        let response = try await gateway.post("/v1/exchange", body(operations, more), key: key)
        try #require(response.status == 200, "\(response.text)")
        try Schemas.outcomes.check(JSONReader.read(response.body), at: "")
        let outcomes = try #require(try response.json()["outcomes"] as? [[String: Any]])
        try #require(outcomes.count == operations.count)
        return outcomes.map { NSDictionary(dictionary: $0) }
    }

    private static func items(_ outcome: NSDictionary, _ key: String) -> [[String: Any]] {
        outcome[key] as? [[String: Any]] ?? []
    }

    private static func error(_ outcome: NSDictionary, _ key: String = "code") -> String? {
        (outcome["error"] as? [String: Any])?[key] as? String
    }

    private static func count(_ gateway: TestGateway, _ query: String = "") async throws -> Int? {
        try await gateway.get("/v1/boards/b/count\(query)").json()["count"] as? Int
    }

    @Test func `operations take effect in order, and answer with what the caller lacks`() async throws {
        try await TestGateway.with { gateway in
            let ids = Self.ids
            let plain = ids.prefix(4).map { #"{"name":"a","uuid":"\#($0)","details":[1]}"# }
            let outcomes = try await Self.exchange(
                [
                    #"{"action":"post","jobs":[\#(plain.joined(separator: ","))]}"#,
                    #"{"action":"post","jobs":[\#(plain[0]),{"name":"k","key":"k","details":2},{"name":"p","max_failures":3}]}"#,
                    #"{"action":"claim","uuid":"\#(ids[3])","who":"other"}"#, #"{"action":"claim_next","count":3}"#,
                    #"{"action":"extend","uuid":"\#(ids[0])","progress":1}"#,
                    #"{"action":"consume","uuid":"\#(ids[0])","post":[{"name":"next","uuid":"\#(ids[4])"}]}"#,
                    #"{"action":"abandon","uuid":"\#(ids[1])","unstarted":true,"return":"job"}"#,
                    #"{"action":"trash","uuid":"\#(ids[2])","reason":"why"}"#, #"{"action":"consume","uuid":"\#(ids[3])"}"#,
                ], gateway)
            let posted = Self.items(outcomes[0], "posted")
            #expect(posted.map { $0["uuid"] as? String } == Array(ids.prefix(4)) && posted.allSatisfy { $0.count == 3 })
            let shown = try await gateway.get("/v1/boards/b/jobs/\(ids[3])").json()
            #expect(posted[3]["position"] as? Int == shown["position"] as? Int)
            #expect(posted[3]["created_on"] as? String == shown["created_on"] as? String)
            let mixed = Self.items(outcomes[1], "posted")
            #expect(mixed[0]["duplicate"] as? Bool == true && mixed[0]["details"] as? [Int] == [1])
            #expect(mixed[1]["key"] as? String == "k" && mixed[1]["details"] == nil && mixed[2].count == 3)
            #expect(Self.items(outcomes[2], "jobs").map { NSDictionary(dictionary: $0) } == [NSDictionary(dictionary: shown)])
            #expect(Self.items(outcomes[3], "jobs").map { $0["uuid"] as? String } == Array(ids.prefix(3)))
            #expect(outcomes[4]["state"] as? String == "CLAIMED" && outcomes[4]["lease_until"] is String)
            #expect(outcomes[5]["state"] as? String == "COMPLETE" && outcomes[5]["follow_ups"] as? [String] == [ids[4]])
            #expect((outcomes[6]["job"] as? [String: Any])?["claims"] as? Int == 0)
            #expect(outcomes[7]["state"] as? String == "TRASHED" && outcomes[7].count == 1)
            #expect(Self.error(outcomes[8]) == "not_owner")
        }
    }

    @Test func `a claim from several boards gets at most its count, for a session too`() async throws {
        try await TestGateway.with { gateway in
            let session = try await gateway.post("/v1/sessions", #"{"who":"w","ttl_ms":600000}"#).json()
            let posts = ["a", "b", "c"].map { #"{"action":"post","board":"\#($0)","jobs":[{"name":"x"},{"name":"y"}]}"# }
            let boards = #""boards":[{"board":"a"},{"board":"none"},{"board":"b"},{"board":"c"}]"#
            let claim = #"{"action":"claim_next",\#(boards),"count":5,"session":"\#(session["token"]!)"}"#
            let jobs = try await Self.exchange(posts + [claim, claim, claim], gateway).suffix(3).map { Self.items($0, "jobs") }
            #expect(jobs.map(\.count) == [5, 1, 0])
            #expect(jobs.joined().allSatisfy { $0["session"] as? Int == session["session"] as? Int })
        }
    }

    @Test func `a bad operation refuses only itself, with the error of its single route`() async throws {
        try await TestGateway.with { gateway in
            let held = Self.ids[0]
            let missing = Self.ids[1]
            _ = try await gateway.post("/v1/boards/b/jobs", #"{"name":"a","uuid":"\#(held)"}"#)
            _ = try await gateway.post("/v1/boards/b/jobs/\(held)/claim", #"{"who":"w","lease_ms":600000}"#)
            let token = String(repeating: "1", count: 32)
            let parents = Array(repeating: "\"\(missing)\"", count: 4000).joined(separator: ",")
            let jobs = [
                "{}", #"{"name":""}"#, #"{"name":"a","nonsense":1}"#, #"[{"name":"a"},{"name":7}]"#, "[]",
                #"[{"name":"a"},{"name":"b","uuid":"\#(held)"}]"#, #"{"name":"a","after":[\#(parents)]}"#,
                #"{"name":"a","after":["\#(missing)"]}"#, #"{"name":"a","on_conflict":"replace"}"#,
                #"{"name":"a","details":"\#(String(repeating: "x", count: 1 << 20))"}"#,
                #"{"name":"a","details":\#(String(repeating: "[", count: 130) + String(repeating: "]", count: 130))}"#,
            ]
            var cases = jobs.map { ("jobs", $0, #"{"action":"post","\#($0.hasPrefix("[") ? "jobs" : "job")":\#($0)}"#) }
            for (action, id, keys) in [
                ("claim", held, #""who":"x""#), ("claim", missing, #""who":"x""#), ("extend", held, #""who":"w","lease_ms":1"#),
                ("claim", held, #""who":"x","lease_ms":100,"session":"\#(token)""#), ("extend", held, #""who":"x""#),
                ("consume", held, #""who":"w","fence":999"#), ("consume", held, #""who":"w","post":[{}]"#),
                ("consume", held, #""who":"w","failure":"no""#), ("abandon", held, #""who":"w","failure":"no","unstarted":true"#),
                ("trash", held, #""who":"w","who":"w""#), ("trash", held, #""who":"""#),
            ] {
                cases.append(("jobs/\(id)/\(action)", "{\(keys)}", #"{"action":"\#(action)","uuid":"\#(id)",\#(keys)}"#))
            }
            for keys in [#""who":"w","count":0"#, #""who":"w","session":"\#(token)""#] {
                cases.append(("claim", "{\(keys)}", #"{"action":"claim_next",\#(keys)}"#))
            }
            let outcomes = try await Self.exchange(cases.flatMap { [$0.2, Self.post] }, gateway)
            for (index, (path, body, _)) in cases.enumerated() {
                let alone = try await gateway.post("/v1/boards/b/\(path)", body).problem()
                #expect(outcomes[2 * index] == NSDictionary(dictionary: ["error": alone]), "\(body.prefix(80))")
            }
            #expect(try await Self.count(gateway) == 1 + cases.count)

            let deep = String(repeating: "[", count: 999) + String(repeating: "]", count: 999)
            let malformed = [
                "7", "{}", #"{"action":"purge"}"#, #"{"action":"post"}"#, #"{"action":"post","job":[]}"#,
                #"{"action":"consume"}"#,
                #"{"action":"claim_next","wait_ms":1}"#, #"{"action":"claim_next","board":"a","boards":[{"board":"a"}]}"#,
                #"{"action":"post","job":{"name":"a","details":\#(deep)}}"#, #"{"action":"post","job":{"name":"\ud800"}}"#,
            ]
            let keys = try await Self.exchange(malformed, gateway).map { Self.error($0, "key") ?? Self.error($0) }
            let invalid = "invalid_argument"
            #expect(keys == [invalid, "action", "action", "job", "job", "uuid", "wait_ms", "boards", invalid, invalid])
        }
    }

    @Test func `a request beyond the bounds, or one that is no JSON, has no effect`() async throws {
        try await TestGateway.with { gateway in
            let large = #"{"action":"post","jobs":[\#(Array(repeating: #"{"name":"a"}"#, count: 4096).joined(separator: ","))]}"#
            let wide = #"{"action":"claim_next","boards":[{"board":"a"},{"board":"b"},{"board":"c"}]}"#
            let cases: [([String], Int, Int?)] = [
                (Array(repeating: Self.post, count: 1025), 413, 1024), ([large, large, Self.post], 413, 8192),
                ([Self.post] + Array(repeating: wide, count: 683), 413, 2048), ([], 400, nil),
                ([Self.post, #"{"action":"post","job":{"name":"a","details":NaN}}"#], 400, nil), ([Self.post, ""], 400, nil),
            ]
            for (operations, status, limit) in cases {
                let response = try await gateway.post("/v1/exchange", Self.body(operations))
                #expect(try response.status == status && response.problem()["limit"] as? Int == limit, "\(response.text)")
            }
            #expect(try await Self.count(gateway) == 0)
            let outcomes = try await Self.exchange(Array(repeating: Self.post, count: 1024), gateway)
            #expect(outcomes.allSatisfy { Self.items($0, "posted").count == 1 })
        }
    }

    @Test func `operations that no longer fit into the answer are refused without effect`() async throws {
        try await TestGateway.with { gateway in
            let post = #"{"action":"post","job":{"name":"a","details":"\#(String(repeating: "x", count: 250_000))"}}"#
            _ = try await Self.exchange(Array(repeating: post, count: 8), gateway)
            let outcomes = try await Self.exchange(Array(repeating: #"{"action":"claim_next"}"#, count: 8), gateway)
            #expect(outcomes.map { Self.error($0, "reason") } == (0..<8).map { $0 < 5 ? nil : "exchange_full" })
            #expect(try await Self.count(gateway, "?state=CLAIMED") == 5)
        }
    }

    @Test func `a copy with the same number gets the same outcomes until its session is gone`() async throws {
        try await TestGateway.with { gateway in
            let opened = try await gateway.send("POST", "/v1/exchange/sessions")
            let token = try #require(try opened.json()["session"] as? String)
            #expect(opened.status == 201 && opened.headers["location"] == "/v1/exchange/sessions/\(token)")
            func sequence(_ number: Int, _ more: String = "") -> String {
                #""sequence":{"session":"\#(token)","number":\#(number)\#(more)},"#
            }
            let operations = [
                Self.post, "{}", #"{"action":"claim_next","boards":[{"board":"a"},{"board":"b"}],"lease_ms":600000}"#,
            ]
            let first = try await Self.exchange(operations, with: sequence(1), gateway)
            #expect(Self.items(first[2], "jobs").count == 1)
            #expect(try await Self.exchange(operations, with: sequence(1, #","retry":true"#), gateway) == first)
            #expect(try await Self.exchange(operations, with: sequence(2, #","acknowledged":1"#), gateway) != first)
            #expect(try await Self.count(gateway) == 2)

            let ahead = try await gateway.post("/v1/exchange", Self.body(operations, sequence(3, #","acknowledged":3"#)))
            #expect(try ahead.problem()["key"] as? String == "sequence.acknowledged")
            let both = try await gateway.post("/v1/exchange", Self.body(operations, sequence(3)), key: "k")
            #expect(try both.problem()["key"] as? String == "sequence")

            for _ in 0..<2 { #expect(try await gateway.send("DELETE", "/v1/exchange/sessions/\(token)").status == 204) }
            for (more, outcome) in [("", "not_applied"), (#","retry":true"#, "unknown")] {
                let late = try await gateway.post("/v1/exchange", Self.body(operations, sequence(3, more)))
                #expect(try late.status == 410 && late.problem()["outcome"] as? String == outcome, "\(late.text)")
            }
            #expect(try await Self.count(gateway) == 2)
        }
    }

    @Test func `an idempotency key makes an exchange safe to repeat`() async throws {
        try await TestGateway.with { gateway in
            let operations = [Self.post, #"{"action":"claim_next","lease_ms":600000}"#]
            let first = try await Self.exchange(operations, key: "k", gateway)
            #expect(try await Self.exchange(operations, key: "k", gateway) == first)
            let again = try await gateway.post("/v1/exchange", Self.body(operations), key: "k")
            #expect(again.headers["idempotency-replayed"] == "true")
            #expect(try await gateway.post("/v1/exchange", Self.body([Self.post]), key: "k").status == 422)
            #expect(try await Self.count(gateway) == 1)
        }
    }

    @Test func `a refusal uses up the key only on request`() async throws {
        try await TestGateway.with { gateway in
            let claim = [#"{"action":"claim","uuid":"\#(Self.ids[0])","lease_ms":600000}"#]
            let kept = "auto-\(Self.ids[1])"
            let other = "auto-\(Self.ids[2])"
            let headers = ["Idempotency-Key": kept, "Jobboard-Keep-Refusals": "1"]
            let refused = try await gateway.send("POST", "/v1/exchange", body: Self.body(claim), headers: headers)
            #expect(refused.headers["idempotency-replayed"] == "true" && refused.text.contains("not_applied"))
            #expect(try await Self.exchange(claim, key: other, gateway).map { Self.error($0) } == ["not_found"])
            _ = try await Self.exchange([#"{"action":"post","job":{"name":"a","uuid":"\#(Self.ids[0])"}}"#], gateway)
            #expect(try await Self.exchange(claim, key: kept, gateway).map { Self.error($0) } == ["not_found"])
            #expect(try await Self.exchange(claim, key: other, gateway).map { Self.error($0) } == [nil])
        }
    }

    @Test func `the claims of a client that has disconnected return to the board, unless it can ask again`() async throws {
        try await TestGateway.with { gateway in
            for (name, key) in [("kept", "k"), ("returned", "")] {
                let operations = [#"{"action":"post","job":{"name":"\#(name)"}}"#, #"{"action":"claim_next","lease_ms":600000}"#]
                let request = gateway.request(
                    "POST", "/v1/exchange", body: Self.body(operations), headers: ["Idempotency-Key": key])
                // The gateway must see the end of the connection before the cluster answers, which is likely but not certain.
                try await eventually("a job is \(name)") {
                    let connection = try await HTTPConnection.open(gateway.port)
                    try await connection.write(request)
                    try await connection.close()
                    let events = try await gateway.get("/v1/events?from=0").text
                    return events.contains(key.isEmpty ? "ABANDONED" : "CLAIMED") ? true : nil
                }
            }
            let kept = try await gateway.get("/v1/boards/b/jobs?name=kept").json()["jobs"] as? [[String: Any]]
            #expect(kept?.map { $0["state"] as? String } == ["CLAIMED"] && kept?.first?["claims"] as? Int == 1)
        }
    }

    @Test func `single routes give minimal answers to a client that prefers them`() async throws {
        try await TestGateway.with { gateway in
            func keys(_ path: String, _ body: String, _ prefer: String = "return=minimal") async throws -> [String] {
                let response = try await gateway.send("POST", "/v1/boards/b/\(path)", body: body, headers: ["Prefer": prefer])
                let json = try response.json()
                let keys = ((json["jobs"] as? [[String: Any]])?.last ?? json).keys.sorted()
                #expect(response.headers["preference-applied"] == (keys.contains("name") ? nil : "return=minimal"))
                return keys
            }
            let jobs = Self.ids.map { #"{"name":"a","uuid":"\#($0)"}"# }
            let new = ["created_on", "position", "uuid"]
            #expect(try await keys("jobs", jobs[0]) == new)
            #expect(try await keys("jobs", "[\(jobs[1]),\(jobs[2])]", #"wait=1, Return = "minimal"; a=b"#) == new)
            #expect(try await keys("jobs", jobs[3], "return=representation, return=minimal").contains("details"))
            _ = try await gateway.post("/v1/boards/b/claim", #"{"who":"w","count":4}"#)
            let paths = Self.ids.map { "jobs/\($0)" }
            #expect(try await keys("\(paths[0])/extend", #"{"who":"w"}"#) == ["lease_until", "state"])
            #expect(try await keys("\(paths[0])/consume", #"{"who":"w","post":[{"name":"n"}]}"#) == ["follow_ups", "state"])
            #expect(try await keys("\(paths[1])/abandon", #"{"who":"w","unstarted":true}"#) == ["state"])
            #expect(try await keys("\(paths[2])/trash", #"{"who":"w"}"#) == ["state"])
            #expect(try await gateway.get("/v1/boards/b/\(paths[1])").json()["claims"] as? Int == 0)
        }
    }
}
