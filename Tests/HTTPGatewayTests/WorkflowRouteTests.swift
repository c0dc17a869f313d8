import Foundation
import TestSupport
import Testing
import WireFormat

@testable import HTTPGateway

@Suite(.alone, .timeLimit(.minutes(5))) struct WorkflowRouteTests {
    private static let board = "/v1/boards/b"
    private static let id = "0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21"
    private static let job = "\(board)/jobs/\(id)"
    private static let seeing = ["Jobboard-Steps": "1"]

    @discardableResult
    private static func post(
        _ path: String, _ body: String, _ gateway: TestGateway, headers: [String: String] = seeing
    ) async throws -> [String: Any] {
        let response = try await gateway.send("POST", path, body: body, headers: headers)
        try #require(response.status < 300, "\(path): \(response.text)")
        return try response.json()
    }

    /// Posts the job, and claims it.
    private static func begin(_ gateway: TestGateway, _ keys: String = "") async throws {
        try await post("\(board)/jobs", #"{\#(keys)"name":"order","uuid":"\#(id)","key":"k"}"#, gateway)
        try await post("\(job)/claim", #"{"who":"w","lease_ms":3600000}"#, gateway)
    }

    private static func items(_ object: [String: Any], _ key: String) -> [[String: Any]] {
        object[key] as? [[String: Any]] ?? []
    }

    private static func steps(_ key: String, _ gateway: TestGateway) async throws -> [String?] {
        items(try await gateway.get("\(job)/steps").json(), "steps").map { $0[key] as? String }
    }

    private static func beginWithRaces(_ gateway: TestGateway, _ keys: String = "") async throws {
        try await post("\(board)/jobs", #"{\#(keys)"name":"order","uuid":"\#(id)"}"#, gateway)
        let headers = seeing.merging(["Jobboard-Steps-Version": "2"]) { $1 }
        #expect(try await post("\(job)/claim", #"{"who":"w"}"#, gateway, headers: headers)["steps_version"] as? Int == 2)
    }

    @Test func `a race is won, and the job continues with the signal that it has not read`() async throws {
        try await TestGateway.with { gateway in
            try await Self.beginWithRaces(gateway)
            let steps = #"{"name":"a","kind":"signal"}, {"name":"b","kind":"signal","digest":"00000000000000ab"}"#
            try await Self.post("\(Self.job)/record", #"{"who":"w","first":true,"steps":[\#(steps)]}"#, gateway)
            try await Self.post("\(Self.job)/signal", #"{"name":"b","value":1}"#, gateway)
            #expect(try await Self.steps("state", gateway) == ["withdrawn", "done"])
            let settled = Self.items(try await gateway.get("\(Self.job)/steps?settled_after=0").json(), "steps")
            #expect(settled.map { $0["digest"] as? String } == ["00000000000000ab"] && settled.first?["order"] as? Int == 1)

            try await Self.post("\(Self.job)/continue", #"{"who":"w","details":{"n":2},"unread":["b"]}"#, gateway)
            let job = try await gateway.get(Self.job).json()
            #expect(job["steps"] == nil && job["details"] as? [String: Int] == ["n": 2] && Self.items(job, "signals").count == 1)
            #expect(try await gateway.post("\(Self.job)/continue", #"{"who":"w"}"#).text.contains("not_claimed"))
        }
    }

    @Test func `a cancelled run records its last step, and only then is it compensated`() async throws {
        try await TestGateway.with { gateway in
            try await Self.beginWithRaces(gateway, #""on_trash":{"name":"undo"},"#)
            try await Self.post("\(Self.job)/cancel", "{}", gateway)
            #expect(try await Self.items(Self.post("\(Self.board)/claim", #"{"who":"w"}"#, gateway), "jobs").isEmpty)
            try await Self.post("\(Self.job)/wind-up", #"{"who":"w","steps":[{"name":"charge"}],"ended":true}"#, gateway)
            let claimed = try await Self.items(Self.post("\(Self.board)/claim", #"{"who":"w"}"#, gateway), "jobs")
            #expect(claimed.map { $0["name"] as? String } == ["undo"])
            #expect(try await Self.steps("name", gateway) == ["charge"])
            #expect(try await gateway.post("\(Self.job)/purge", "{}").text.contains("still needs its steps"))
        }
    }

    @Test func `a job records each kind of step, and is woken by a signal and its child`() async throws {
        try await TestGateway.with { gateway in
            try await Self.begin(gateway)
            let steps = """
                {"name":"a","value":[1, 2]}, {"name":"b","kind":"error","value":{"type":"X"}}, {"name":"c","kind":"unstored"},
                {"name":"d","kind":"sleep","delay_ms":0}, {"name":"e","kind":"sleep","until":"2200-01-01T00:00:00Z"},
                {"name":"f","kind":"signal","timeout_ms":0}, {"name":"g","kind":"signal","signal":"ok"},
                {"name":"h","kind":"child","job":{"name":"pack"},"detach":true}
                """
            let record = #"{"who":"w","child_board":"other","steps":[\#(steps)],"suspend":{"all":["g","h"]}}"#
            let suspended = try await Self.post("\(Self.job)/record", record, gateway)
            #expect((suspended["suspended"] as? [String: Any])?["count"] as? Int == 2 && suspended["steps"] == nil)
            #expect(try await gateway.get(Self.board).json()["suspended"] as? Int == 1)
            #expect(try await gateway.get("\(Self.board)/jobs?filter=waits_for%3Dok").text.contains(Self.id))

            let signal = #"{"key":"k","name":"ok","value":{"by": "Ann"}}"#
            for isRepeat in [false, true] {
                let sent = try await gateway.post("\(Self.board)/signal", signal, key: "once")
                #expect(sent.status == 200 && (sent.headers["idempotency-replayed"] != nil) == isRepeat)
            }
            try await Self.post("\(Self.job)/signal", #"{"name":"early"}"#, gateway)
            let claim = try await Self.post("/v1/boards/other/claim", #"{"who":"w"}"#, gateway)
            let child = try #require(Self.items(claim, "jobs").first)
            #expect(child["called_by"] as? [String: String] == ["uuid": Self.id, "board": "b"])
            let result = String(repeating: "r", count: 20_000)
            let path = "/v1/boards/other/jobs/\(child["uuid"] ?? "")/consume"
            try await Self.post(path, #"{"who":"w","result":"\#(result)"}"#, gateway)

            let woken = try await gateway.send("POST", "\(Self.job)/claim", body: #"{"who":"w"}"#, headers: Self.seeing)
            try Schemas.job.check(JSONReader.read(woken.body), at: "")
            #expect(woken.text.contains(#""value":[1, 2]"#) && woken.text.contains(#""value":{"by": "Ann"}"#))
            #expect(try Self.items(woken.json(), "signals").map { $0["name"] as? String } == ["early"])
            #expect(try Self.items(woken.json(), "steps").last?["referenced"] as? Bool == true)
            let states = ["done", "failed", "unstored", "done", "pending", "timed_out", "done", "done"]
            #expect(try await Self.steps("state", gateway) == states)
            #expect(try await Self.steps("value", gateway).last == result)
            try await Self.post("\(Self.job)/consume", #"{"who":"w"}"#, gateway)
            let page = try await gateway.get("\(Self.job)/steps?cursor=2&limit=3").json()
            #expect(Self.items(page, "steps").map { $0["name"] as? String } == ["c", "d", "e"])
            #expect(page["cursor"] as? String == "5" && page["total"] as? Int == 8)
        }
    }

    @Test func `every way to claim gives a job that has waited only to a worker that sees steps`() async throws {
        try await TestGateway.with { gateway in
            try await Self.begin(gateway)
            let session = try await Self.post("/v1/sessions", #"{"who":"w","ttl_ms":60000}"#, gateway)["token"] ?? ""
            let boards = #""boards":[{"board":"b"}]"#
            let owned = #""session":"\#(session)""#
            let claims = [
                ("\(Self.job)/claim", ""), ("\(Self.job)/claim", ",\(owned)"), ("\(Self.board)/claim", ""),
                ("\(Self.board)/claim", ",\(owned)"), ("/v1/claim", ",\(boards)"),
                ("/v1/finish", #","jobs":[],"claim":{\#(boards)}"#),
                ("/v1/exchange", #","operations":[{"action":"claim_next",\#(boards)}]"#),
                ("/v1/exchange", #","operations":[{"action":"Claim-Next","board":"b"}]"#),
                ("/v1/exchange", #","operations":[{"action":"claim","board":"b","uuid":"\#(Self.id)"}]"#),
            ]
            let pause = #"{"who":"w","steps":[{"name":"s","kind":"sleep","delay_ms":0}],"suspend":{"any":["s"]}}"#
            for (index, (path, keys)) in (claims + claims).enumerated() {
                try await Self.post("\(Self.job)/record", pause, gateway)
                let takesKey = index >= claims.count && path != "/v1/claim" && path != "/v1/finish"
                for header in ["", "0", "1"] {
                    let headers = ["Jobboard-Steps": header, "Idempotency-Key": takesKey ? "\(index)-\(header)" : ""]
                    let answer = try await gateway.send("POST", path, body: #"{"who":"w"\#(keys)}"#, headers: headers)
                    #expect(answer.text.contains(#""state":"CLAIMED""#) == (header == "1"), "\(path) \(keys): \(answer.text)")
                }
            }
            let odd = try await gateway.send("POST", claims[0].0, body: #"{"who":"w"}"#, headers: ["Jobboard-Steps": "yes"])
            #expect(try odd.status == 400 && odd.problem()["key"] as? String == "Jobboard-Steps")
        }
    }

    @Test func `an exchange records and signals, and refuses what the single route refuses`() async throws {
        try await TestGateway.with { gateway in
            try await Self.begin(gateway)
            func step(_ keys: String) -> String { #""steps":[{"name":"good"},{"name":"a",\#(keys)}]"# }
            let until = #""until":"2200-01-01T00:00:00Z""#
            let bad: [(keys: String, fault: String?)] = [
                (step(#""kind":"sleep""#), "steps[1].delay_ms"), (step(#""kind":"child""#), "steps[1].job"),
                (step(#""kind":"sleep","delay_ms":1,\#(until)"#), "steps[1].until"), (step(#""detach":true"#), "steps[1].detach"),
                (step(#""kind":"signal","delay_ms":1"#), "steps[1].delay_ms"), (step(#""kind":"nap""#), "steps[1].kind"),
                (step(#""kind":"unstored","value":1"#), "steps[1].value"), (#""suspend":{}"#, "suspend"),
                (#""suspend":{"all":["a"],"any":["a"]}"#, "suspend"), (#""suspend":{"all":[]}"#, "suspend.all"),
                (#""suspend":{"all":["a"]}"#, nil), (#""steps":[]"#, nil),
            ]
            let good = [
                #"{"action":"signal","key":"k","name":"s","value":7}"#, #"{"action":"signal","name":"s"}"#,
                #"{"action":"record","uuid":"\#(Self.id)","steps":[{"name":"t","kind":"signal"}],"suspend":{"all":["t"]}}"#,
                #"{"action":"signal","uuid":"\#(Self.id)","name":"t","return":"job"}"#,
            ]
            var expected: [NSDictionary] = []
            for (keys, fault) in bad {
                let problem = try await gateway.post("\(Self.job)/record", #"{"who":"w",\#(keys)}"#).problem()
                #expect(problem["code"] != nil && problem["key"] as? String == fault, "\(keys): \(problem)")
                expected.append(NSDictionary(dictionary: ["error": problem]))
            }
            let operations = bad.map { #"{"action":"record","uuid":"\#(Self.id)",\#($0.keys)}"# } + good
            let body = #"{"who":"w","board":"b","operations":[\#(operations.joined(separator: ","))]}"#
            let outcomes = Self.items(try await Self.post("/v1/exchange", body, gateway), "outcomes")
            #expect(outcomes.prefix(bad.count).map { NSDictionary(dictionary: $0) } == expected)
            #expect(outcomes.dropFirst(bad.count).map { $0["state"] as? String } == ["CLAIMED", nil, "UNCLAIMED", nil])
            #expect(outcomes[bad.count + 1]["error"] != nil && outcomes.last?["job"] != nil)
            #expect(try await Self.steps("state", gateway) == ["done"])
        }
    }

    @Test func `an exchange has a limit on its steps`() throws {
        let names = Array(repeating: #""a""#, count: 1000).joined(separator: ",")
        let record = #"{"action":"record","uuid":"\#(Self.id)","suspend":{"all":[\#(names)]}}"#
        let text = #"{"who":"w","board":"b","operations":[\#(Array(repeating: record, count: 132).joined(separator: ","))]}"#
        let problem = #expect(throws: Problem.self) {
            try ExchangeRequest(Array(text.utf8), key: nil, OperationReader())
        }
        #expect(problem?.limit == UInt64(Schemas.exchangeSteps))
    }

    @Test func `once on_trash has fired, a restore says what becomes of the steps`() async throws {
        try await TestGateway.with { gateway in
            try await Self.begin(gateway, #""on_trash":{"name":"refund"},"#)
            try await Self.post("\(Self.job)/record", #"{"who":"w","steps":[{"name":"a"},{"name":"b"}]}"#, gateway)
            let resets: [(String, [String?])] = [
                (#"{"keep_steps":true,"afresh":false}"#, ["a", "b"]), (#"{"from_step":"b"}"#, ["a"]),
                (#"{"afresh":true,"with_dependants":true}"#, []),
            ]
            for (reset, names) in resets {
                #expect(try await Self.post("\(Self.job)/cancel", "{}", gateway)["on_trash_job"] is String)
                #expect(try await gateway.send("POST", "\(Self.job)/restore").status == 400)
                for unclear in ["{}", #"{"afresh":true,"from_step":"a"}"#] {
                    #expect(try await gateway.post("\(Self.job)/restore-steps", unclear).status == 400)
                }
                #expect(try await Self.post("\(Self.job)/restore-steps", reset, gateway)["state"] as? String == "UNCLAIMED")
                #expect(try await Self.steps("name", gateway) == names)
            }
        }
    }
}
