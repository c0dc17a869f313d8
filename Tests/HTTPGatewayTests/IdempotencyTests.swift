import Foundation
import NIOHTTP1
import TestSupport
import Testing

@testable import HTTPGateway

@Suite(.alone, .timeLimit(.minutes(5))) struct IdempotencyTests {
    private static let jobs = "/v1/boards/b/jobs"

    @Test func `a post under the same key is made once, and answered the same`() async throws {
        try await TestGateway.with { gateway in
            let first = try await gateway.post(Self.jobs, #"{"name":"invoice","details":{"order":4711}}"#, key: "order-4711")
            #expect(first.status == 201 && first.headers["idempotency-replayed"] == nil)
            // Quotes and the layout of the body make no difference.
            let again = try await gateway.post(
                Self.jobs, #"{ "details": { "order": 4711 }, "name":"invoice" }"#, key: "\"order-4711\"")
            #expect(again.status == 201 && again.headers["idempotency-replayed"] == "true")
            #expect(again.text == first.text && again.headers["location"] == first.headers["location"])
            #expect(try await gateway.get("/v1/boards/b/count").text == #"{"count":1}"#)
        }
    }

    @Test func `a claim under the same key gets the same fence, and the job stays claimed`() async throws {
        try await TestGateway.with { gateway in
            let body = #"{"who":"w","wait_ms":10000}"#
            // The client goes away before it has read the answer.
            let gone = try await HTTPConnection.open(gateway.port)
            try await gone.write(gateway.request("POST", "/v1/boards/b/claim", body: body, headers: ["Idempotency-Key": "c"]))
            _ = try await gateway.post(Self.jobs, #"[{"name":"a"},{"name":"b"}]"#)
            try await eventually("it is claimed") {
                try await gateway.get("/v1/boards/b/count?state=CLAIMED").text == #"{"count":1}"# ? true : nil
            }
            try await gone.close()
            for _ in 1...2 {
                let claimed = try await gateway.post("/v1/boards/b/claim", body, key: "c")
                let job = try #require((try claimed.json()["jobs"] as? [[String: Any]])?.first)
                #expect(claimed.status == 200 && claimed.headers["idempotency-replayed"] == "true")
                #expect(job["name"] as? String == "a" && job["fence"] as? UInt64 == 1)
            }
            #expect(try await gateway.get("/v1/boards/b/count?state=CLAIMED").text == #"{"count":1}"#)
        }
    }

    @Test func `what is done to a board under a key can be repeated`() async throws {
        try await TestGateway.with { gateway in
            _ = try await gateway.post(Self.jobs, #"{"name":"a"}"#)
            for (verb, body) in [("pause", #"{"reason":"r"}"#), ("resume", "{}"), ("set", #"{"keep_complete":5}"#)] {
                let first = try await gateway.post("/v1/boards/b/\(verb)", body, key: verb)
                let again = try await gateway.post("/v1/boards/b/\(verb)", body, key: verb)
                #expect(first.status == 200 && again.status == 200, "\(verb): \(again.text)")
                #expect(again.headers["idempotency-replayed"] == "true")
            }
            let nothing = try await gateway.post("/v1/boards/b/pause", #"{"in":false,"out":false}"#)
            #expect(nothing.status == 400)
        }
    }

    @Test func `what is done to a job by hand can be repeated under a key`() async throws {
        try await TestGateway.with { gateway in
            let path = try #require(try await gateway.post(Self.jobs, #"{"name":"a"}"#).headers["location"])
            let steps = [
                ("set", #"{"priority":"HIGH"}"#), ("trash", #"{"who":"w"}"#), ("restore", "{}"), ("claim", #"{"who":"w"}"#),
                ("force-release", #"{"reason":"r"}"#), ("trash", #"{"who":"v"}"#), ("purge", "{}"),
            ]
            for (number, (verb, body)) in steps.enumerated() {
                let first = try await gateway.post("\(path)/\(verb)", body, key: "step-\(number)")
                #expect(first.status == 200 && first.headers["idempotency-replayed"] == nil, "\(verb): \(first.text)")
                let again = try await gateway.post("\(path)/\(verb)", body, key: "step-\(number)")
                #expect(again.status == 200 && again.headers["idempotency-replayed"] == "true", "\(verb): \(again.text)")
                #expect(try again.json()["state"] as? String == first.json()["state"] as? String)
            }
            #expect(try await gateway.get(path).status == 404)
        }
    }

    /// Each kind of write has keys of its own.
    @Test func `a key for another request is refused, and so is one that is none`() async throws {
        let id = "0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21"
        try await TestGateway.with { gateway in
            let bodies = [
                "postJobs": #"{"name":"a","uuid":"\#(id)"}"#, "claimJob": #"{"who":"w"}"#, "extendClaim": #"{"who":"w"}"#,
                "abandonJob": #"{"who":"w"}"#, "claimNext": #"{"who":"w"}"#, "consumeJob": #"{"who":"w"}"#,
            ]
            let order = ["postJobs", "claimJob", "extendClaim", "abandonJob", "claimNext", "consumeJob"]
            for operation in order {
                let route = try #require(RouteTable.all.first { $0.operation == operation })
                let path = route.path.replacing("{board}", with: "b").replacing("{id}", with: id)
                let body = try #require(bodies[operation])
                let done = try await gateway.post(path, body, key: "k")
                #expect(done.status < 300, "\(operation): \(done.text)")
                let reused = try await gateway.post(path.replacing("/b/", with: "/c/"), body, key: "k")
                #expect(reused.status == 422, "\(operation): \(reused.text)")
                #expect(try reused.problem()["code"] as? String == "idempotency_key_reused")
                let invalid = try await gateway.post(path, body, key: String(repeating: "k", count: 129))
                #expect(invalid.status == 400)
                #expect(try invalid.problem()["key"] as? String == "Idempotency-Key")
            }
        }
    }

    @Test func `every post route says whether it takes a key`() async throws {
        for route in RouteTable.all {
            let without = [
                "claimFromBoards", "finishJobs", "emitOutput", "openSession", "openExchangeSession", "logIn", "logOut",
            ]
            let takes = route.method == .POST && !without.contains(route.operation)
            #expect(route.headers.contains { $0.name == "Idempotency-Key" } == takes, "\(route.operation)")
        }
        try await TestGateway.with { gateway in
            let bodies = [
                "/v1/claim": #"{"who":"w","boards":[{"board":"b"}]}"#, "/v1/sessions": #"{"who":"w","ttl_ms":1000}"#,
            ]
            for (path, body) in bodies {
                let refused = try await gateway.post(path, body, key: "k")
                #expect(refused.status == 400, "\(refused.text)")
                #expect(try refused.problem()["key"] as? String == "Idempotency-Key")
            }
        }
    }
}
