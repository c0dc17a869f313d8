import Foundation
import TestSupport
import Testing

@Suite(.alone, .timeLimit(.minutes(5))) struct ResultRouteTests {
    private static let jobs = "/v1/boards/b/jobs"

    private static func post(_ body: String, _ gateway: TestGateway) async throws -> String {
        let job = try await gateway.post(jobs, body).json()
        return try #require(job["uuid"] as? String)
    }

    @Test func `a job sees its parents a page at a time, and never only some of them`() async throws {
        try await TestGateway.with { gateway in
            let first = try await Self.post(#"{"name":"a"}"#, gateway)
            let second = try await Self.post(#"{"name":"a"}"#, gateway)
            let sum = try await Self.post(#"{"name":"sum","after":["\#(first)","\#(second)"]}"#, gateway)
            _ = try await gateway.post("\(Self.jobs)/\(first)/claim", #"{"who":"w"}"#)
            _ = try await gateway.post("\(Self.jobs)/\(first)/consume", #"{"who":"w","result":7}"#)
            let page = try await gateway.get("\(Self.jobs)/\(sum)/parents?limit=1")
            let cursor = try #require(try page.json()["cursor"] as? String)
            #expect(page.text.contains(#""result":7"#) && page.text.hasSuffix(#""total":2}"#))
            let rest = try await gateway.get("\(Self.jobs)/\(sum)/parents?cursor=\(cursor)").text
            #expect(rest.contains(second) && !rest.contains(first) && rest.contains(#""cursor":null"#))
            let dependants = try await gateway.get("\(Self.jobs)/\(first)/dependants").text
            #expect(dependants.contains(sum) && dependants.hasSuffix(#""cursor":null}"#))

            let late = try await gateway.send("POST", "\(Self.jobs)/\(first)/cancel")
            #expect(try late.status == 409 && late.problem()["reason"] as? String == "complete")
            _ = try await gateway.send("POST", "\(Self.jobs)/\(first)/purge")
            let gone = try await gateway.get("\(Self.jobs)/\(sum)/parents")
            #expect(try gone.status == 404 && gone.problem()["reason"] as? String == "forgotten")
        }
    }

    @Test func `a checkpoint outlasts a null and a cancel`() async throws {
        try await TestGateway.with { gateway in
            let id = try await Self.post(#"{"name":"a","max_run_ms":3600000}"#, gateway)
            let path = "\(Self.jobs)/\(id)"
            #expect(try await gateway.post("\(path)/claim", #"{"who":"w"}"#).json()["run_until"] is String)
            for checkpoint in ["[1, 2]", "null"] {
                #expect(try await gateway.post("\(path)/extend", #"{"who":"w","checkpoint":\#(checkpoint)}"#).status == 200)
            }
            for _ in 1...2 {
                let job = try await gateway.send("POST", "\(path)/cancel").json()
                #expect(job["state"] as? String == "TRASHED" && job["last_failure"] as? String == "cancelled")
            }
            #expect(try await gateway.post("\(path)/extend", #"{"who":"w"}"#).problem()["code"] as? String == "not_claimed")
            _ = try await gateway.send("POST", "\(path)/restore")
            #expect(try await gateway.post("\(path)/claim", #"{"who":"v"}"#).text.contains(#""checkpoint":[1, 2]"#))
        }
    }
}
