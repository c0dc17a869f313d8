import BoardRules
import Foundation
import TestSupport
import Testing
import WireFormat

@testable import HTTPGateway

@Suite(.alone, .timeLimit(.minutes(5))) struct SentStepsTests {
    private static let board = "/v1/boards/b"

    private static func headers(_ cache: String?) -> [String: String] {
        var headers = ["Jobboard-Steps": "1", "Jobboard-Steps-Version": "3"]
        headers["Jobboard-Steps-Cache"] = cache
        return headers
    }

    private static func claim(_ gateway: TestGateway, cache: String?) async throws -> [String: Any] {
        let answer = try await gateway.send("POST", "\(board)/claim", body: #"{"who":"w"}"#, headers: headers(cache)).json()
        return try #require((answer["jobs"] as? [[String: Any]])?.first)
    }

    /// Records a large step, and suspends the job until a signal has come.
    private static func turn(_ number: Int, of job: String, _ gateway: TestGateway) async throws {
        let value = String(repeating: "x", count: 3000)
        let steps = #"[{"name":"s\#(number)","value":"\#(value)"},{"name":"w\#(number)","kind":"signal","signal":"go"}]"#
        let recorded = try await gateway.post(
            "\(job)/record", #"{"who":"w","steps":\#(steps),"suspend":{"all":["w\#(number)"]}}"#)
        try #require(recorded.status == 200, "\(recorded.text)")
        try #require(try await gateway.post("\(job)/signal", #"{"name":"go"}"#).status == 200)
    }

    private static func changes(_ job: [String: Any], _ key: String) -> [Int] {
        let value = (job["step_changes"] as? [String: Any])?[key]
        return value as? [Int] ?? (value as? Int).map { [$0] } ?? []
    }

    private static func names(_ job: [String: Any]) -> [String] {
        (job["steps"] as? [[String: Any]] ?? []).compactMap { $0["name"] as? String }
    }

    @Test func `each cache gets the steps that it lacks, and a read gets them all`() async throws {
        try await TestGateway.with { gateway in
            let id = try #require(try await gateway.post("\(Self.board)/jobs", #"{"name":"chat"}"#).json()["uuid"] as? String)
            let job = "\(Self.board)/jobs/\(id)"
            #expect(try await Self.claim(gateway, cache: "a")["step_changes"] == nil)
            var claims: [[String: Any]] = []
            for (number, cache) in ["a", "a", "b", nil, "a"].enumerated() {
                try await Self.turn(number, of: job, gateway)
                claims.append(try await Self.claim(gateway, cache: cache))
            }
            #expect(claims.map { Self.changes($0, "offsets") } == [[0, 1], [2, 3], Array(0..<6), [], Array(4..<10)])
            #expect(Self.names(claims[1]) == ["s1", "w1"] && Self.names(claims[3]).count == 8)
            let checks = [0, 1, 4].flatMap { Self.changes(claims[$0], "checks") }
            #expect(Self.changes(claims[4], "sum") == [checks.reduce(0, +) % (1 << 52)])
            let read = try await gateway.send("GET", job, headers: Self.headers("a")).json()
            #expect(Self.changes(read, "checks") == checks && Self.names(read).count == 10)
        }
    }

    @Test func `a changed step or an unchanged job is sent again, and the oldest jobs are forgotten`() {
        let time = JobTimestamp(milliseconds: 1)
        let cache = SentSteps(mostBytes: 1000).cache("a")
        func sent(_ number: UInt64, first: UInt8 = 49) -> [Int]? {
            var job = Job(
                id: JobID(high: 1, low: number), board: "b", name: "n", details: [], priority: .normal, createdOn: time,
                position: number, state: .claimed, lastModified: time)
            var steps = [JobStep("a", .value, startedOn: time), JobStep("b", .value, startedOn: time)]
            steps[0].value = [first]
            steps[1].value = [UInt8](repeating: 49, count: 3000)
            job.changeWorkflow {
                $0.steps = StepList(steps)
                $0.hasWaited = true
            }
            return cache.shorten(&job)?.offsets
        }
        #expect([sent(1), sent(1), sent(1, first: 50)] == [[0, 1], [0, 1], [0]])
        for number in 2...20 as ClosedRange<UInt64> { _ = sent(number) }
        #expect([sent(20, first: 51), sent(1, first: 51)] == [[0], [0, 1]])
    }
}
