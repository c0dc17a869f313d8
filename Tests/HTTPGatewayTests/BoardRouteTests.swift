import BoardRules
import Foundation
import TestSupport
import Testing
import WireFormat

@testable import HTTPGateway

@Suite(.alone, .timeLimit(.minutes(5))) struct BoardRouteTests {
    @Test func `boards come with their counters, a page at a time`() async throws {
        try await TestGateway.with { gateway in
            for board in ["c", "a", "b"] {
                _ = try await gateway.post("/v1/boards/\(board)/jobs", #"[{"name":"x"},{"name":"y"}]"#)
            }
            _ = try await gateway.post("/v1/boards/b/claim", #"{"who":"w"}"#)
            let first = try await gateway.get("/v1/boards?limit=2").json()
            let boards = try #require(first["boards"] as? [[String: Any]])
            #expect(boards.map { $0["board"] as? String } == ["a", "b"])
            #expect(boards.map { $0["ready"] as? Int } == [2, 1] && boards.map { $0["claimed"] as? Int } == [0, 1])
            let cursor = try #require(first["cursor"] as? String)
            let second = try await gateway.get("/v1/boards?limit=2&cursor=\(cursor)")
            #expect(
                second.text.contains(#"{"boards":[{"board":"c","unclaimed":2,"ready":2,"claimed":0,"complete":0,"trashed":0,"#))
            #expect(second.text.contains(#""cursor":null"#))
            #expect(try await gateway.get("/v1/boards/b?fresh=false").json()["unclaimed"] as? Int == 1)
            #expect(try await gateway.get("/v1/boards/nowhere").status == 404)
        }
    }

    @Test func `a board can be paused, resumed and set up`() async throws {
        try await TestGateway.with { gateway in
            _ = try await gateway.post("/v1/boards/b/jobs", #"{"name":"x"}"#)
            let paused = try await gateway.post("/v1/boards/b/pause", #"{"reason":"down","for_ms":600000}"#).json()
            let pauses = try #require(paused["pauses"] as? [[String: Any]])
            #expect(pauses.count == 1 && pauses[0]["out"] as? Bool == true && pauses[0]["in"] as? Bool == false)
            #expect(pauses[0]["reason"] as? String == "down" && pauses[0]["until"] is String && paused["ready"] as? Int == 0)
            #expect(try await gateway.post("/v1/boards/b/claim", #"{"who":"w"}"#).text == #"{"jobs":[]}"#)
            let resumed = try await gateway.post("/v1/boards/b/resume", "{}").json()
            #expect((resumed["pauses"] as? [Any])?.isEmpty == true && resumed["ready"] as? Int == 1)
            let set = try await gateway.post("/v1/boards/b/set", #"{"keep_complete":10,"first_backoff_ms":5}"#).json()
            let settings = try #require(set["settings"] as? [String: Any])
            #expect(settings["keep_complete"] as? Int == 10 && settings["first_backoff_ms"] as? Int == 5)
            #expect(settings["keep_trashed_ms"] is NSNull)
            let reset = try await gateway.post("/v1/boards/b/set", #"{"reset":true}"#).json()
            #expect((reset["settings"] as? [String: Any])?["keep_complete"] is NSNull)
            let events = try await gateway.get("/v1/boards/b/events?from=1").json()["events"] as? [[String: Any]]
            let ofBoard = events?.filter { $0["job"] is NSNull }.compactMap { $0["event"] as? String }
            #expect(ofBoard == ["PAUSED", "RESUMED", "CHANGED", "CHANGED"])
        }
    }

    @Test func `a claim of several boards takes what there is, and waits at all of them`() async throws {
        try await TestGateway.with { gateway in
            _ = try await gateway.post("/v1/boards/b/jobs", #"[{"name":"x"},{"name":"y"}]"#)
            _ = try await gateway.post("/v1/boards/c/jobs", #"{"name":"z"}"#)
            func claim(_ rest: String) async throws -> [[String: Any]] {
                let boards = #"[{"board":"a"},{"board":"b","weight":5},{"board":"c"}]"#
                let answer = try await gateway.post("/v1/claim", #"{"who":"w","boards":\#(boards)\#(rest)}"#)
                return try #require(try answer.json()["jobs"] as? [[String: Any]])
            }
            let all = try await claim(#","count":5"#)
            #expect(Set(all.map { $0["name"] as? String }) == ["x", "y", "z"])
            #expect(try await claim(",\"wait_ms\":1").isEmpty)
            async let waiting = claim(#","wait_ms":30000"#)
            try await eventually("the claim waits") {
                let text = try await gateway.get("/metrics").text
                return text.contains(/jobboard_http_waits{[^}]*} 1\n/) ? true : nil
            }
            _ = try await gateway.post("/v1/boards/a/jobs", #"{"name":"late"}"#)
            #expect(try await waiting.first?["name"] as? String == "late")
            #expect(try await gateway.post("/v1/claim", #"{"who":"w","boards":[]}"#).status == 400)
        }
    }

    @Test func `a claim in order empties the earlier boards first, also after a wait`() async throws {
        try await TestGateway.with { gateway in
            let boards = #""in_order":true,"boards":[{"board":"a"},{"board":"b"}]"#
            func names(_ answer: [String: Any]?) -> [String] {
                (answer?["jobs"] as? [[String: Any]] ?? []).compactMap { $0["name"] as? String }
            }
            func exchange(_ operations: String) async throws -> [String: Any]? {
                let answer = try await gateway.post("/v1/exchange", #"{"who":"w","operations":[\#(operations)]}"#)
                return (try answer.json()["outcomes"] as? [[String: Any]])?.last
            }
            let posts = ["b", "a"].map { #"{"action":"post","board":"\#($0)","job":{"name":"\#($0)"}}"# }.joined(separator: ",")
            for _ in 0..<8 {
                _ = try await exchange(posts)
                let claimed = try await gateway.post("/v1/claim", #"{"who":"w","count":2,\#(boards)}"#).json()
                #expect(names(claimed) == ["a", "b"])
                let exchanged = try await exchange(posts + #",{"action":"claim_next","count":2,\#(boards)}"#)
                #expect(names(exchanged) == ["a", "b"])
            }
            async let waiting = gateway.post("/v1/claim", #"{"who":"w","wait_ms":30000,\#(boards)}"#)
            try await eventually("the claim waits") {
                let text = try await gateway.get("/metrics").text
                return text.contains(/jobboard_http_waits{[^}]*} 1\n/) ? true : nil
            }
            _ = try await exchange(posts)
            let woken = try await waiting.json()
            #expect(names(woken) == ["a"])
            let weighted = #"{"who":"w","in_order":true,"boards":[{"board":"a","weight":1}]}"#
            #expect(try await gateway.post("/v1/claim", weighted).status == 400)
        }
    }

    @Test func `each node's own status is there, with the way to its console`() async throws {
        try await TestGateway.with({ $0.others = { [1: "other:7301"] } }) { gateway in
            let answer = try await gateway.get("/v1/cluster/nodes").json()
            let nodes = try #require(answer["nodes"] as? [[String: Any]])
            #expect(nodes.count == 1 && nodes[0]["http_address"] as? String == "other:7301")
            #expect((nodes[0]["status"] as? [String: Any])?["role"] as? String == "leader")
        }
    }

    @Test func `the last hour has a value for each name, and ends with what is new`() throws {
        let recent = RecentHour()
        var board = BoardsPage.Board(name: "a")
        board.unclaimed = 9
        board.ready = 3
        board.claimed = 2
        board.flow.suspended = 4
        recent.add([1, 2.5, 3, 4, 5], [board], 2500, nil)
        recent.add([nil, 0, 0, 0, 0], nil, nil, nil)
        let samples = recent.samples(after: 0)
        #expect(samples.count == 2 && samples.allSatisfy { $0.count == RecentHour.series.count })
        let first = Dictionary(uniqueKeysWithValues: zip(RecentHour.series, samples[0]))
        #expect(
            first["claimed"] == 2.5 && first["jobs_ready"] == 3 && first["jobs_waiting"] == 2 && first["oldest_ready_ms"] == 0)
        #expect(first["jobs_suspended"] == 4 && first["commit_p99_ms"] == 2.5 && recent.commitP99 == nil)
        #expect(samples[1][1] == nil && samples[1].last == .some(nil))
        #expect(recent.samples(after: UInt64(try #require(samples[1][0]))).isEmpty)
        var json = JSONWriter()
        json.beginArray()
        for value in [nil, 0, 12, 2.346] as [Double?] { json.write(value) }
        json.endArray()
        #expect(json.text == "[null,0,12,2.35]")
    }

    @Test func `a change after which the board is gone is answered with the empty board`() async throws {
        try await TestGateway.with { gateway in
            #expect(try await gateway.post("/v1/boards/b/set", #"{"keep_complete":5}"#).status == 200)
            let reset = try await gateway.post("/v1/boards/b/set", #"{"reset":true}"#)
            #expect(try reset.status == 200 && reset.json()["board"] as? String == "b", "\(reset.text)")
            #expect(try await gateway.get("/v1/boards/b").status == 404)
        }
        #expect(Problem(JobboardError(.unavailable, "m", outcome: .applied)).status == 504)
    }

    @Test func `setting a schedule warns about an expression that other tools read differently`() async throws {
        try await TestGateway.with { gateway in
            let set = try await gateway.post("/v1/boards/b/schedules/s/set", #"{"cron":"0 0 15 ? * 1","job":{"name":"a"}}"#)
            #expect((try set.json()["warning"] as? String)?.contains("Quartz") == true, "\(set.text)")
        }
    }
}
