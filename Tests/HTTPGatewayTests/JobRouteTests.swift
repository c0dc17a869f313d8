import Foundation
import TestSupport
import Testing
import WireFormat

@testable import HTTPGateway

@Suite(.alone, .timeLimit(.minutes(5))) struct JobRouteTests {
    @Test func `a job goes its way by hand`() async throws {
        try await TestGateway.with { gateway in
            let jobs = "/v1/boards/default/jobs"
            let posted = try await gateway.post(jobs, #"{"name":"resize","priority":"HIGH"}"#)
            #expect(posted.status == 201)
            let path = try #require(posted.headers["location"])
            let claimed = try await gateway.post("/v1/boards/default/claim", #"{"who":"w1","lease_ms":60000}"#)
            let job = try #require((try claimed.json()["jobs"] as? [[String: Any]])?.first)
            #expect(path == "\(jobs)/\(job["uuid"] as? String ?? "")")
            let fence = try #require(job["fence"] as? UInt64)
            #expect(try await gateway.get("\(path)/owner").text == #"{"owner":"w1"}"#)
            let claim = #"{"who":"w1","fence":\#(fence)"#
            #expect(try await gateway.post("\(path)/extend", "\(claim),\"lease_ms\":90000}").status == 200)
            #expect(try await gateway.get("/v1/boards/default/count?state=CLAIMED").text == #"{"count":1}"#)
            let consumed = try await gateway.post("\(path)/consume", #"\#(claim),"result":{"ok":true},"post":[{"name":"next"}]}"#)
            #expect(try consumed.json()["state"] as? String == "COMPLETE")
            let page = try await gateway.get(jobs).json()
            #expect((page["jobs"] as? [[String: Any]])?.map { $0["name"] as? String } == ["next"])
            #expect(page["cursor"] is NSNull)
        }
    }

    /// Without ids of their own, follow-up jobs would be posted again by each attempt.
    @Test func `a consume that is repeated names the same follow-up jobs and posts them once`() async throws {
        try await TestGateway.with { gateway in
            let path = try #require(try await gateway.post("/v1/boards/b/jobs", #"{"name":"a"}"#).headers["location"])
            let claimed = try await gateway.post("\(path)/claim", #"{"who":"w"}"#).json()
            let fence = try #require(claimed["fence"] as? UInt64)
            let body = #"{"who":"w","fence":\#(fence),"post":[{"name":"b"},{"name":"b"},{"name":"c","details":[1]}]}"#
            let first = try #require(try await gateway.post("\(path)/consume", body).json()["follow_ups"] as? [String])
            #expect(Set(first).count == 3)
            #expect(try await gateway.post("\(path)/consume", body).json()["follow_ups"] as? [String] == first)
            #expect(try await gateway.get("/v1/boards/b/count").text == #"{"count":3}"#)
            #expect(try await gateway.get("/v1/boards/b/jobs/\(first[2])").json()["name"] as? String == "c")
            // Others would seem to be posted.
            let other = body.replacing("[1]", with: "[2]")
            #expect(try await gateway.post("\(path)/consume", other).status == 409)
        }
    }

    @Test func `a list has parameters for what is asked most`() async throws {
        try await TestGateway.with { gateway in
            let jobs = #"[{"name":"a","tags":["t"]},{"name":"b","key":"k"},{"name":"c","priority":"HIGH"}]"#
            _ = try await gateway.post("/v1/boards/b/jobs", jobs)
            for (query, expected) in [
                ("tag=t", ["a"]), ("key=k", ["b"]), ("priority=HIGH,LOW", ["c"]), ("older_than_ms=600000", []),
            ] {
                let found = try await gateway.get("/v1/boards/b/jobs?\(query)").json()["jobs"] as? [[String: Any]]
                #expect(found?.compactMap { $0["name"] as? String } == expected, "\(query)")
            }
        }
    }

    @Test func `a history has the job's events, and says whether it is complete`() async throws {
        try await TestGateway.with { gateway in
            let posted = try await gateway.post("/v1/boards/b/jobs", #"{"name":"a"}"#)
            let path = try #require(posted.headers["location"])
            _ = try await gateway.post("/v1/boards/b/jobs", #"{"name":"b"}"#)
            for verb in ["claim", "extend", "consume"] { _ = try await gateway.post("\(path)/\(verb)", #"{"who":"w"}"#) }
            for path in ["\(path)/history", "/v1\(path.dropFirst("/v1/boards/b".count))/history"] {
                let whole = try await gateway.get(path).json()
                let events = whole["events"] as? [[String: Any]]
                #expect(events?.map { $0["event"] as? String } == ["POSTED", "CLAIMED", "EXTENDED", "CONSUMED"])
                #expect(whole["complete"] as? Bool == true)
                let part = try await gateway.get("\(path)?limit=1").json()
                #expect((part["events"] as? [[String: Any]])?.first?["event"] as? String == "CONSUMED")
                #expect(part["complete"] as? Bool == false)
            }
        }
    }

    /// Numbers that a double can't hold, escapes, spaces and line breaks.
    @Test func `details and result come back byte for byte`() async throws {
        let texts = [
            "{ \"n\" : 1152921504606846977,\n\t\"e\":1E400, \"s\":\"\\u00e9\\/\" , \"twice\":1,\"twice\":2 }", "[ ]", "7",
        ]
        try await TestGateway.with { gateway in
            for text in texts {
                let posted = try await gateway.post("/v1/boards/b/jobs", #"{"name":"a","details": \#(text) }"#)
                #expect(posted.text.contains("\"details\":\(text),\"book\""), "\(posted.text)")
                let path = try #require(posted.headers["location"])
                #expect(try await gateway.get(path).text.contains("\"details\":\(text),\"book\""))
                _ = try await gateway.post("\(path)/claim", #"{"who":"w"}"#)
                _ = try await gateway.post("\(path)/consume", #"{"who":"w","result": \#(text) }"#)
                #expect(try await gateway.get(path).text.contains("\"result\":\(text),"), "\(text)")
            }
        }
    }

    @Test func `a post that is repeated says so`() async throws {
        try await TestGateway.with { gateway in
            let body = #"{"name":"a","uuid":"0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21"}"#
            #expect(try await gateway.post("/v1/boards/b/jobs", body).status == 201)
            let again = try await gateway.post("/v1/boards/b/jobs", body)
            #expect(again.status == 200)
            #expect(try again.json()["duplicate"] as? Bool == true)
            #expect(try await gateway.post("/v1/boards/b/jobs", "[\(body),{\"name\":\"b\"}]").status == 201)
        }
    }

    @Test func `pages follow each other, and a cursor goes with its filter`() async throws {
        try await TestGateway.with { gateway in
            let names = (1...5).map { "{\"name\":\"j\($0)\"}" }.joined(separator: ",")
            _ = try await gateway.post("/v1/boards/b/jobs", "[\(names)]")
            var found: [String] = []
            var cursor = ""
            repeat {
                let page = try await gateway.get("/v1/boards/b/jobs?limit=2\(cursor)").json()
                found += (page["jobs"] as? [[String: Any]] ?? []).compactMap { $0["name"] as? String }
                cursor = (page["cursor"] as? String).map { "&cursor=\($0)" } ?? ""
                if !cursor.isEmpty {
                    #expect(try await gateway.get("/v1/boards/b/jobs?name=j1\(cursor)").problem()["key"] as? String == "cursor")
                }
            } while !cursor.isEmpty
            #expect(found == ["j1", "j2", "j3", "j4", "j5"])
            let filtered = try await gateway.get("/v1/boards/b/jobs?state=CLAIMED,UNCLAIMED&state=COMPLETE&name=j3").json()
            #expect((filtered["jobs"] as? [Any])?.count == 1)
            #expect(try await gateway.get("/v1/boards/b/jobs?cursor=abc").problem()["key"] as? String == "cursor")
        }
    }

    @Test func `an unchanged job is not sent again, and a head has no body`() async throws {
        try await TestGateway.with { gateway in
            let path = try #require(try await gateway.post("/v1/boards/b/jobs", #"{"name":"a"}"#).headers["location"])
            let tag = try #require(try await gateway.get(path).headers["etag"])
            #expect(try await gateway.get(path, ["If-None-Match": tag]).status == 304)
            _ = try await gateway.post("\(path)/claim", #"{"who":"w"}"#)
            #expect(try await gateway.get(path, ["If-None-Match": tag]).status == 200)
            let head = try await gateway.send("HEAD", path)
            #expect(head.status == 200 && head.headers["content-length"] != "0")
        }
    }

    @Test func `reads say what they reflect`() async throws {
        try await TestGateway.with { gateway in
            let posted = try await gateway.post("/v1/boards/b/jobs", #"{"name":"a"}"#)
            let position = try #require(try posted.json()["position"] as? UInt64)
            let fresh = try await gateway.get("/v1/boards/b/jobs")
            #expect(fresh.headers["jobboard-read"] == "linearizable")
            #expect(try await gateway.get("/v1/boards/b/jobs?fresh=false").headers["jobboard-read"] == "stale")
            #expect(fresh.headers["jobboard-age-ms"] == nil)
            try await eventually("a stale read has an age") {
                try await gateway.get("/v1/boards/b/jobs?fresh=false").headers["jobboard-age-ms"].flatMap { UInt64($0) }
            }
            let after = try await gateway.get("/v1/boards/b/count?min_position=\(position)")
            #expect(after.headers["jobboard-read"] == "min-position")
            #expect(after.text == #"{"count":1}"#)
            #expect(try #require(after.headers["jobboard-position"].flatMap { UInt64($0) }) >= position)
            #expect(try await gateway.get("/v1/boards/b/count?min_position=a0.\(position)").status == 200)
            let both = try await gateway.get("/v1/boards/b/count?min_position=1&fresh=true")
            #expect(both.headers["jobboard-read"] == "linearizable")
        }
    }

    @Test func `a read waits for the end of a job`() async throws {
        try await TestGateway.with { gateway in
            let path = try #require(try await gateway.post("/v1/boards/b/jobs", #"{"name":"a"}"#).headers["location"])
            _ = try await gateway.post("\(path)/claim", #"{"who":"w"}"#)
            async let end = gateway.get("\(path)?wait_ms=30000")
            _ = try await gateway.post("\(path)/consume", #"{"who":"w"}"#)
            #expect(try await end.json()["state"] as? String == "COMPLETE")
        }
    }

    @Test func `a filter selects jobs and events, and what is wrong with it is said`() async throws {
        try await TestGateway.with { gateway in
            _ = try await gateway.post("/v1/boards/b/jobs", #"[{"name":"resize"},{"name":"mail"},{"name":"report"}]"#)
            func names(_ address: String, _ key: String) async throws -> [String?] {
                let items = try await gateway.get(address).json()[key] as? [[String: Any]]
                return (items ?? []).map { $0["name"] as? String }
            }
            #expect(try await names("/v1/boards/b/jobs?filter=name%5E%3Dre%20failures%3E%3D0", "jobs") == ["resize", "report"])
            #expect(try await names("/v1/boards/b/jobs?filter=name%5E%3Dre&state=CLAIMED", "jobs") == [])
            #expect(try await names("/v1/boards/b/events?from=1&filter=name%5E%3Dre", "events") == ["resize", "report"])
            let wrong = [
                "/v1/boards/b/jobs?filter=colour%3Dred", "/v1/boards/b/jobs?filter=name%3Da&name=a",
                "/v1/boards/b/jobs?filter=board%3Dc", "/v1/boards/b/events?filter=key%3Dk",
            ]
            for address in wrong {
                #expect(try await gateway.get(address).problem()["key"] as? String == "filter", "\(address)")
            }
        }
    }

    @Test func `a job and a claim are explained`() async throws {
        try await TestGateway.with { gateway in
            let posted = try await gateway.post("/v1/boards/b/jobs", #"{"name":"a","delay_ms":600000}"#)
            let path = try #require(posted.headers["location"])
            let explained = try await gateway.get("\(path)/explain")
            #expect(explained.headers["jobboard-read"] == "linearizable")
            let explanation = try explained.json()
            #expect(explanation["verdict"] as? String == "waiting" && explanation["ahead"] as? UInt64 == 0)
            let reasons = explanation["reasons"] as? [[String: Any]]
            #expect(reasons?.map { $0["reason"] as? String } == ["delayed", "no_claim_waits"])
            let claim = "/v1/boards/b/explain-claim?who=w&priority=NORMAL,LOW"
            #expect(try await gateway.get(claim).json()["job"] is NSNull)
            _ = try await gateway.post("/v1/boards/b/jobs", #"{"name":"b"}"#)
            let found = try await gateway.get(claim).json()["job"] as? [String: Any]
            #expect(found?["name"] as? String == "b")
        }
    }
}
