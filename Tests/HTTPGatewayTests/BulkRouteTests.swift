import Foundation
import TestSupport
import Testing

@testable import HTTPGateway

@Suite(.alone, .timeLimit(.minutes(5))) struct BulkRouteTests {
    @Test func `everything that matches is counted first, and then changed in the background`() async throws {
        try await TestGateway.with { gateway in
            _ = try await gateway.post("/v1/boards/b/jobs", #"[{"name":"x"},{"name":"x"},{"name":"y"}]"#)
            let counted = try await gateway.post(
                "/v1/boards/b/bulk", #"{"action":"trash","filter":"name=x","dry_run":true}"#)
            let preview = try counted.json()
            #expect(counted.status == 200 && preview["matched"] as? Int == 2 && preview["complete"] as? Bool == true)
            #expect((preview["sample"] as? [Any])?.count == 2 && preview["cursor"] is NSNull)
            #expect(try await gateway.get("/v1/boards/b").json()["unclaimed"] as? Int == 3, "nothing has changed")

            let answer = try await gateway.post(
                "/v1/boards/b/bulk", #"{"action":"trash","filter":"name=x","rate":1000,"reason":"no use","who":"ops"}"#)
            let begun = try answer.json()
            #expect(answer.status == 202 && begun["state"] as? String == "RUNNING" && begun["filter"] as? String == "name=x")
            #expect(begun["rate"] as? Int == 1000 && begun["who"] as? String == "ops" && begun["limit"] is NSNull)
            let id = try #require(begun["id"] as? Int)
            let end = try await eventually("the operation ends") {
                let operation = try await gateway.get("/v1/bulk/\(id)").json()
                return operation["state"] as? String == "DONE" ? operation["changed"] as? Int : nil
            }
            #expect(end == 2)
            let events = try await gateway.get("/v1/boards/b/events?from=1").json()["events"] as? [[String: Any]]
            let ofBulk = events?.filter { $0["bulk"] as? Int == id }.compactMap { $0["event"] as? String }
            #expect(ofBulk == ["BULK_STARTED", "TRASHED", "TRASHED", "BULK_DONE"])
        }
    }

    @Test func `operations are listed and cancelled`() async throws {
        try await TestGateway.with { gateway in
            let jobs = Array(repeating: #"{"name":"x"}"#, count: 500).joined(separator: ",")
            _ = try await gateway.post("/v1/boards/b/jobs", "[\(jobs)]")
            // One job a second: it still runs when it is cancelled.
            let begun = try await gateway.post(
                "/v1/boards/b/bulk", #"{"action":"set","filter":"","changes":{"priority":"HIGH"},"rate":1}"#
            ).json()
            let id = try #require(begun["id"] as? Int)
            #expect((begun["changes"] as? [String: Any])?["priority"] as? String == "HIGH")
            let cancelled = try await gateway.send("POST", "/v1/bulk/\(id)/cancel").json()
            #expect(cancelled["state"] as? String == "CANCELLED" && cancelled["ended_on"] is String)
            let list = try #require(try await gateway.get("/v1/bulk?board=b").json()["operations"] as? [[String: Any]])
            #expect(list.map { $0["id"] as? Int } == [id])
            #expect((try await gateway.get("/v1/bulk?board=other").json()["operations"] as? [Any])?.isEmpty == true)
            #expect(try await gateway.get("/v1/bulk/7").status == 404)
        }
    }

    @Test func `a wrong request is refused, and the wrong key named`() async throws {
        let wrong = [
            (#"{"action":"restore","filter":"state=claimed"}"#, "filter"),
            (#"{"action":"restore","filter":"colour=red"}"#, "filter"),
            (#"{"action":"set","filter":""}"#, "changes"), (#"{"action":"purge","filter":"","changes":{"tags":[]}}"#, "changes"),
            (#"{"action":"set","filter":"","changes":{}}"#, "changes"), (#"{"action":"eat","filter":""}"#, "action"),
            (#"{"action":"purge"}"#, "filter"), (#"{"action":"purge","filter":"","rate":0}"#, "rate"),
            (#"{"action":"cancel","filter":"","with_dependants":true}"#, "with_dependants"),
            (#"{"action":"purge","filter":"","dry_run":true,"cursor":"7"}"#, "cursor"),
        ]
        try await TestGateway.with { gateway in
            for (body, key) in wrong {
                let answer = try await gateway.post("/v1/boards/b/bulk", body)
                let error = try answer.json()["error"] as? [String: Any]
                #expect(answer.status == 400 && error?["key"] as? String == key, "\(body)")
            }
        }
    }
}
