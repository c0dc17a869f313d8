import NIOHTTP1
import ProcessHarness
import TestSupport
import Testing
import WireFormat

@testable import HTTPGateway

/// What routes refuse, over real HTTP.
@Suite(.alone, .timeLimit(.minutes(5))) struct RefusalTests {
    static let id = "0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21"
    /// Of no session.
    private static let token = "0123456789abcdef0123456789abcdef"

    private static func path(_ route: Route) -> String {
        route.path.replacing("{board}", with: "b").replacing("{id}", with: id).replacing("{code}", with: "not_found")
            .replacing("{file}", with: "app.js").replacing("{token}", with: token).replacing("{kind}", with: "worker")
            .replacing("{name}", with: "w").replacing("{operation}", with: "7").replacing("{schedule}", with: "s")
    }

    /// The first field of a route's body, and whether it must be there.
    private static func firstField(of schema: Schema) -> (name: String, isRequired: Bool) {
        switch schema {
        case .named(_, let schema), .either(_, let schema): firstField(of: schema)
        case .object(let fields): (fields[0].name, fields[0].isRequired)
        default: preconditionFailure("the body of a route is an object")
        }
    }

    /// The shortest body that a route takes.
    private static func shortestBody(of route: Route) -> String? {
        switch route.operation {
        // An empty filter takes all.
        case "startBulk": #"{"action":"purge","filter":""}"#
        case "setSchedule": #"{"every_ms":1000,"job":{"name":"a"}}"#
        case "exchange": #"{"operations":[{"action":"post","board":"b","job":{"name":"a"}}]}"#
        case "recordSteps": #"{"who":"a","steps":[{"name":"a"}]}"#
        case "windUpRun": #"{"who":"a","ended":true}"#
        case "restoreSteps": #"{"afresh":true}"#
        default: route.body.map(shortest)
        }
    }

    private static func shortest(_ schema: Schema) -> String {
        switch schema {
        case .named(_, let schema), .either(_, let schema): shortest(schema)
        case .object(let fields):
            "{" + fields.filter(\.isRequired).map { "\"\($0.name)\":" + shortest($0.schema) }.joined(separator: ",") + "}"
        case .array(let schema, let count):
            "[" + Array(repeating: shortest(schema), count: count.lowerBound).joined(separator: ",") + "]"
        case .text, .free: "\"a\""
        case .pattern(_, let example, _, _): "\"\(example)\""
        case .word(let words): "\"\(words[0])\""
        case .number(let range): "\(range.lowerBound)"
        case .bool: "false"
        case .json, .nullable: "null"
        }
    }

    /// Every rule that holds for all routes is tried on each of the table.
    @Test func `each route refuses what none takes`() async throws {
        try await TestGateway.with { gateway in
            for route in RouteTable.all {
                let path = Self.path(route)
                let body = route.body == nil ? nil : "{}"
                func refuses(
                    _ status: Int, _ key: String?, _ path: String = path, method: String? = nil, body: String? = body,
                    headers: [String: String] = [:]
                ) async throws {
                    let response = try await gateway.send(
                        method ?? route.method.rawValue, path, body: body, headers: headers)
                    let what = "\(route.operation): \(response.status) \(response.text)"
                    #expect(response.status == status, "\(what)")
                    #expect(response.headers["content-type"] == "application/problem+json", "\(what)")
                    let problem = try response.problem()
                    #expect(problem["key"] as? String == key, "\(what)")
                    #expect(problem["outcome"] as? String == "not_applied", "\(what)")
                }
                try await refuses(400, "nonsense", path + "?nonsense=1")
                try await refuses(400, nil, path + "?%zz")
                try await refuses(421, "Host", headers: ["Host": "evil.example"])
                try await refuses(406, "Accept", headers: ["Accept": "image/png"])
                try await refuses(405, nil, method: "PATCH", body: nil)
                if route.path.contains("{board}") {
                    try await refuses(400, "board", path.replacing("/boards/b", with: "/boards/-b%20"))
                }
                if route.path.contains("{id}") {
                    try await refuses(400, "id", path.replacing(Self.id, with: String(Self.id.dropLast())))
                }
                if route.path.contains("{token}") {
                    try await refuses(400, "token", path.replacing(Self.token, with: Self.token.uppercased()))
                }
                guard route.method != .GET else { continue }
                try await refuses(403, "Origin", headers: ["Origin": "https://evil.example"])
                guard let schema = route.body else {
                    try await refuses(415, "Content-Type", body: "{}", headers: ["Content-Type": "text/plain"])
                    try await refuses(400, "who", body: #"{"who":"a"}"#)
                    continue
                }
                try await refuses(415, "Content-Type", headers: ["Content-Type": "text/plain"])
                try await refuses(415, "Content-Type", headers: ["Content-Type": ""])
                try await refuses(
                    413, nil, body: nil, headers: ["Content-Type": "application/json", "Content-Length": "6000000"])
                try await refuses(400, nil, body: "{")
                try await refuses(400, nil, body: "7")
                try await refuses(400, nil, body: String(repeating: "[", count: 65))
                try await refuses(400, "nonsense", body: #"{"nonsense":1}"#)
                let (first, isRequired) = Self.firstField(of: schema)
                if isRequired { try await refuses(400, first, body: "{}") }
                let value =
                    ["exchange": "[{}]", "postWithSignal": #"{"name":"a"}"#][route.operation] ?? (isRequired ? "\"a\"" : "null")
                try await refuses(400, first, body: #"{"\#(first)":\#(value),"\#(first)":\#(value)}"#)
                try await refuses(400, first, body: #"{"\#(first)":[]}"#)
            }
        }
    }

    struct Case {
        let operation: String
        let body: String?
        let status: Int
        let code: String
        var owner: String?
        /// Where it is not that of the job.
        var path: String?

        init(
            _ operation: String, _ body: String?, _ status: Int, _ code: String, owner: String? = nil, path: String? = nil
        ) {
            self.operation = operation
            self.body = body
            self.status = status
            self.code = code
            self.owner = owner
            self.path = path
        }
    }

    /// What depends on the state of the board: each code that a route names, but for those that need a sick cluster.
    @Test func `each route refuses what the board refuses`() async throws {
        let free = Self.id
        let held = Self.id.replacing("0192", with: "1192")
        let unknown = Self.id.replacing("0192", with: "2192")
        try await TestGateway.with { gateway in
            let posted = try await gateway.post(
                "/v1/boards/b/jobs", #"[{"name":"free","uuid":"\#(free)"},{"name":"held","uuid":"\#(held)"}]"#)
            #expect(posted.status == 201)
            let claimed = try await gateway.post("/v1/boards/b/jobs/\(held)/claim", #"{"who":"w1"}"#)
            let fence = try #require(try claimed.json()["fence"] as? UInt64)
            let trashed = Self.id.replacing("0192", with: "3192")
            _ = try await gateway.post("/v1/boards/b/jobs", #"{"name":"a","uuid":"\#(trashed)","key":"k"}"#)
            _ = try await gateway.post("/v1/boards/b/jobs/\(trashed)/trash", #"{"who":"w1"}"#)
            _ = try await gateway.post("/v1/boards/b/jobs", #"{"name":"a","key":"k"}"#)
            _ = try await gateway.post("/v1/boards/paused/jobs", #"{"name":"a"}"#)
            #expect(try await gateway.post("/v1/boards/paused/pause", #"{"in":true}"#).status == 200)
            let long = String(repeating: "x", count: 17 << 10)
            let huge = "\"" + String(repeating: "x", count: 1 << 20) + "\""
            let other = #"{"name":"other","uuid":"\#(free)"}"#
            var cases: [(String, Case)] = [
                (free, Case("postJobs", other, 409, "duplicate")),
                (free, Case("postJobs", #"{"name":"a","details":\#(huge)}"#, 413, "too_large")),
                (free, Case("postJobs", #"{"name":"a"}"#, 409, "paused", path: "/v1/boards/paused/jobs")),
                (free, Case("pauseBoard", #"{"reason":"\#(long)"}"#, 413, "too_large")),
                (free, Case("resumeBoard", "{}", 404, "not_found", path: "/v1/boards/nowhere/resume")),
                (held, Case("claimJob", #"{"who":"w2"}"#, 409, "unclaimable", owner: "w1")),
                (unknown, Case("getJob", nil, 404, "not_found")), (unknown, Case("findJob", nil, 404, "not_found")),
                (unknown, Case("getOwner", nil, 404, "not_found")), (unknown, Case("explainJob", nil, 404, "not_found")),
                (unknown, Case("getHistory", nil, 404, "not_found")), (unknown, Case("findHistory", nil, 404, "not_found")),
                (unknown, Case("getBoard", nil, 404, "not_found", path: "/v1/boards/nowhere")),
                (free, Case("startBulk", #"{"action":"purge","filter":""}"#, 404, "not_found", path: "/v1/boards/nowhere/bulk")),
                (unknown, Case("getBulk", nil, 404, "not_found")), (unknown, Case("cancelBulk", nil, 404, "not_found")),
                (unknown, Case("getConsoleFile", nil, 404, "not_found", path: "/console/nothing.js")),
                (unknown, Case("claimJob", #"{"who":"w2"}"#, 404, "not_found")),
                (held, Case("abandonJob", #"{"who":"w1","failure":"\#(long)"}"#, 413, "too_large")),
                (held, Case("consumeJob", #"{"who":"w1","result":\#(huge)}"#, 413, "too_large")),
                (held, Case("consumeJob", #"{"who":"w1","post":[\#(other)]}"#, 409, "duplicate")),
            ]
            cases += [
                (unknown, Case("restoreJob", nil, 404, "not_found")), (free, Case("restoreJob", nil, 409, "not_trashed")),
                (trashed, Case("restoreJob", nil, 409, "duplicate")),
                (unknown, Case("purgeJob", nil, 404, "not_found")), (free, Case("purgeJob", nil, 409, "not_trashed")),
                (unknown, Case("setJob", #"{"priority":"LOW"}"#, 404, "not_found")),
                (held, Case("setJob", #"{"priority":"LOW"}"#, 409, "unclaimable", owner: "w1")),
                (unknown, Case("releaseJob", #"{"reason":"a"}"#, 404, "not_found")),
                (free, Case("releaseJob", #"{"reason":"a"}"#, 409, "not_claimed")),
                (held, Case("releaseJob", #"{"reason":"\#(long)"}"#, 413, "too_large")),
                (held, Case("trashJob", #"{"who":"w1","reason":"\#(long)"}"#, 413, "too_large")),
                (unknown, Case("findExplanation", nil, 404, "not_found")),
            ]
            let done = Self.id.replacing("0192", with: "4192")
            _ = try await gateway.post("/v1/boards/b/jobs", #"{"name":"a","uuid":"\#(done)","key":"d","key_for_ms":3600000}"#)
            for step in ["claim", "consume"] { _ = try await gateway.post("/v1/boards/b/jobs/\(done)/\(step)", #"{"who":"w1"}"#) }
            cases += ["cancelJob", "listParents", "listDependants", "getStoredJob", "listSteps"].map {
                (unknown, Case($0, nil, 404, "not_found"))
            }
            cases += [
                (done, Case("cancelJob", nil, 409, "unclaimable")),
                (held, Case("extendClaim", #"{"who":"w1","checkpoint":\#(huge)}"#, 413, "too_large")),
            ]
            let grouped = #"{"name":"a","group":"full"}"#
            let full = "/v1/boards/b/schedules/full"
            _ = try await gateway.post("/v1/boards/b/groups/set", #"{"pattern":"full","max_jobs":0}"#)
            _ = try await gateway.post("\(full)/set", #"{"cron":"@yearly","job":\#(grouped)}"#)
            _ = try await gateway.post("/v1/boards/b/schedules/keyed/set", #"{"cron":"@yearly","job":{"name":"a","key":"k"}}"#)
            _ = try await gateway.post("/v1/boards/paused/schedules/s/set", #"{"cron":"@yearly","job":{"name":"a"}}"#)
            cases += [
                (free, Case("postJobs", #"{"name":"a","after":["\#(unknown)"]}"#, 404, "not_found")),
                (free, Case("postJobs", grouped, 429, "quota_exceeded")),
                (held, Case("consumeJob", #"{"who":"w1","post":[\#(grouped)]}"#, 429, "quota_exceeded")),
                (free, Case("deleteGroupPolicy", #"{"pattern":"a"}"#, 404, "not_found")),
                (
                    free,
                    Case("pauseGroup", #"{"group":"a","reason":"\#(String(repeating: "x", count: 9000))"}"#, 413, "too_large")
                ),
                (unknown, Case("restoreJobWithDependants", nil, 404, "not_found")),
                (free, Case("restoreJobWithDependants", nil, 409, "not_trashed")),
                (trashed, Case("restoreJobWithDependants", nil, 409, "duplicate")),
                (free, Case("runSchedule", nil, 429, "quota_exceeded", path: "\(full)/run")),
                (free, Case("runSchedule", nil, 409, "duplicate", path: "/v1/boards/b/schedules/keyed/run")),
                (free, Case("runSchedule", nil, 409, "paused", path: "/v1/boards/paused/schedules/s/run")),
            ]
            cases += ["get", "pause", "resume", "run", "delete"].map { (free, Case($0 + "Schedule", nil, 404, "not_found")) }
            let gone = #""session":"\#(Self.token)""#
            let operations = #""operations":[{"action":"claim_next","board":"b","who":"w"}]"#
            cases += [
                (free, Case("exchange", #"{"sequence":{\#(gone),"number":1},\#(operations)}"#, 410, "session_expired")),
                (free, Case("claimJob", #"{"who":"w2",\#(gone)}"#, 410, "session_expired")),
                (free, Case("claimNext", #"{"who":"w2",\#(gone)}"#, 410, "session_expired")),
                (free, Case("claimFromBoards", #"{"who":"w2",\#(gone),"boards":[{"board":"b"}]}"#, 410, "session_expired")),
                (free, Case("keepSession", nil, 410, "session_expired")),
                (free, Case("registerEntity", "{\(gone)}", 410, "session_expired")),
                (free, Case("registerEntity", #"{\#(gone),"details":"\#(long)"}"#, 413, "too_large")),
            ]
            let signal = #""name":"s","value":"\#(String(repeating: "x", count: 65_000))""#
            for _ in 0..<16 { _ = try await gateway.post("/v1/boards/b/signal", #"{"key":"k",\#(signal)}"#) }
            for _ in 0..<16 { _ = try await gateway.post("/v1/boards/b/jobs/\(free)/signal", "{\(signal)}") }
            cases += Self.workflowCases(free: free, held: held, unknown: unknown, done: done, trashed: trashed, signal: signal)
            _ = try await gateway.post("/v1/boards/b/jobs/\(held)/signal", #"{"name":"a","request":"used"}"#)
            cases += Self.conversationCases(held: held, unknown: unknown, signal: signal)
            cases += try await Self.compensationCases { _ = try await gateway.post("/v1/boards/b/" + $0, $1) }
            for operation in ["extendClaim", "abandonJob", "consumeJob", "trashJob", "recordSteps", "continueJob", "emitOutput"] {
                let who =
                    (["recordSteps": #""steps":[{"name":"a"}],"#, "emitOutput": #""first":0,"#][operation] ?? "") + #""who""#
                cases += [
                    (unknown, Case(operation, #"{\#(who):"w1"}"#, 404, "not_found")),
                    // Without a fence, a job that is not claimed can be trashed.
                    (free, Case(operation, #"{\#(who):"w1","fence":1}"#, 409, "not_claimed")),
                    (held, Case(operation, #"{\#(who):"w2"}"#, 409, "not_owner", owner: "w1")),
                    (held, Case(operation, #"{\#(who):"w1","fence":\#(fence - 1)}"#, 409, "stale_fence", owner: "w1")),
                ]
            }
            for (id, one) in cases {
                let route = try #require(RouteTable.all.first { $0.operation == one.operation })
                let path = one.path ?? Self.path(route).replacing(Self.id, with: id)
                let response = try await gateway.send(route.method.rawValue, path, body: one.body)
                let problem = try response.problem()
                #expect(response.status == one.status, "\(one): \(response.text)")
                #expect(problem["code"] as? String == one.code, "\(one): \(response.text)")
                #expect(problem["owner"] as? String == one.owner, "\(one): \(response.text)")
                #expect(problem["fence"] as? UInt64 == (one.owner == nil ? nil : fence), "\(one): \(response.text)")
                #expect((problem["lease_until"] is String) == (one.owner != nil), "\(one): \(response.text)")
                guard route.path.contains("/{board}/jobs/{id}") else { continue }
                // A job that is on another board is not there.
                let elsewhere = try await gateway.send(
                    route.method.rawValue, path.replacing("/b/", with: "/c/"),
                    body: route.operation == "setJob" ? #"{"priority":"LOW"}"# : Self.shortestBody(of: route))
                #expect(elsewhere.status == 404, "\(one): \(elsewhere.text)")
            }
            // `unsupported`, and a pause of a missing board, are refused only in format 1.
            let tried = Set(cases.map { "\($0.1.operation) \($0.1.code)" } + ["pauseBoard not_found"])
            // `Tests/SecurityTests` has a cluster with tokens.
            let sick = ["unavailable", "read_only", "compacted", "unauthorized", "unsupported"]
            for route in RouteTable.all {
                for code in route.refusals where !sick.contains(code) {
                    #expect(tried.contains("\(route.operation) \(code)"), "not tried: \(route.operation) \(code)")
                }
            }
        }
    }

    @Test func `without a cluster every route that needs it answers 503 or 504`() async throws {
        let port = try FreePorts.find(1)[0]
        let closed = "127.0.0.1:\(port)"
        try await TestGateway.with(isReady: false) {
            $0.nodes = [closed]
            $0.own = closed
            $0.limits.answerTime = .milliseconds(200)
        } _: { gateway in
            for route in RouteTable.all where route.refusals.contains("unavailable") && route.operation != "logIn" {
                let query = ["listScheduleTimes": "?every_ms=1000", "getAnswer": "?request=r"][route.operation] ?? ""
                let response = try await gateway.send(
                    route.method.rawValue, Self.path(route) + query, body: Self.shortestBody(of: route))
                #expect([503, 504].contains(response.status), "\(route.operation): \(response.status) \(response.text)")
                #expect(try response.problem()["code"] as? String == "unavailable")
                #expect(response.headers["retry-after"] == (response.status == 503 ? "1" : nil))
            }
        }
    }

    private static func list(of job: String, count: Int) -> String {
        "[" + Array(repeating: job, count: count).joined(separator: ",") + "]"
    }

    @Test func `a node whose memory is full refuses posts and follow-up jobs with 507`() async throws {
        try await TestGateway.with(isSmall: true) { gateway in
            let details = String(repeating: "x", count: 200_000)
            let jobs = Self.list(of: #"{"name":"a","details":"\#(details)"}"#, count: 10)
            var status = 201
            for _ in 0..<100 where status == 201 { status = try await gateway.post("/v1/boards/b/jobs", jobs).status }
            #expect(status == 507)
            // Follow-up jobs may use the last tenth of the memory.
            let claimed = try await gateway.post("/v1/boards/b/claim", #"{"who":"w","count":8,"lease_ms":600000}"#)
            let held = try #require(try claimed.json()["jobs"] as? [[String: Any]])
            for job in held {
                let id = try #require(job["uuid"] as? String)
                status = try await gateway.post("/v1/boards/b/jobs/\(id)/consume", #"{"who":"w","post":\#(jobs)}"#).status
            }
            #expect(held.count == 8 && status == 507)
        }
    }

    @Test func `events that are no longer kept are refused with 410 in each form`() async throws {
        try await TestGateway.with(isSmall: true) { gateway in
            // A node has the last 100,000 in memory.
            let jobs = Self.list(of: #"{"name":"a"}"#, count: 4000)
            for _ in 0..<26 { #expect(try await gateway.post("/v1/boards/b/jobs", jobs).status == 201) }
            for path in ["/v1/events", "/v1/boards/b/events"] {
                for form in ["application/json", "text/event-stream", "application/x-ndjson"] {
                    let refused = try await gateway.get("\(path)?from=1", ["Accept": form])
                    try #require(refused.status == 410)
                    #expect(try refused.problem()["code"] as? String == "compacted")
                }
            }
        }
    }

    @Test(arguments: [
        ("not_applied", 503), ("unknown", 504),
    ])
    func `the status says whether it is safe to try again`(outcome: String, status: Int) {
        var problem = Problem("unavailable", "no leader")
        problem.outcome = outcome
        #expect(problem.status == status)
    }

    @Test func `a full disk is no reason to ask another node`() {
        #expect(Problem("read_only", "").status == 507)
        #expect(Problem("read_only", "").retryAfter == nil)
    }
}
