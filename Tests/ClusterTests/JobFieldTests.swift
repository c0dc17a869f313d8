import CommandSupport
import Foundation
import Jobboard
import ProcessHarness
import TestSupport
import Testing
import WireFormat

/// Fails when a field is added to `NewJob` or `Job` but not to `JobField.all`, or to the table but not to every interface.
@Suite(.alone) struct JobFieldTests {
    let kin = ["parents", "parent_group", "after_unknown_group", "posted_by"]
    let progress = [
        "steps", "signals", "suspended", "called_by", "on_trash_job", "omitted_steps", "lost_signals", "overcome_failures",
        "strict", "held", "step_failures",
    ]

    @Test func `the table has every stored property of a new job and of a job`() {
        let job = Job(
            id: .random(), board: "b", name: "n", details: [], priority: .normal, createdOn: FieldSample.past, position: 1,
            lastModified: FieldSample.past)
        let extras = keys(of: JobExtras.Values(), JobWorkflow.Values())
        let setByBoard = ["schedule", "scheduled_for", "run_until", "checkpoint", "superseded"] + kin + progress
        let posted = keys(of: NewJob("n"), PostOptions.Values()).union(extras).subtracting(setByBoard)
        #expect(posted == Set(JobField.inputs.map(\.key)))
        // `duplicate` and `warnings` belong to the response.
        let stored = keys(of: job, RareFields.Values()).union(extras).union(["duplicate", "warnings", "step_changes"])
            .subtracting([
                "max_delay_ms", "inherit",
            ])
        #expect(stored == Set(JobField.outputs.map(\.key)))
        #expect(Set(JobField.all.map(\.key)).count == JobField.all.count)
    }

    /// The JSON keys of the stored properties: their names in snake case, unless listed here.
    private func keys(of values: Any...) -> Set<String> {
        let renamed: [String: [String]] = [
            "id": ["uuid"], "keyMilliseconds": ["key_for_ms"], "keyEnd": ["key_until"], "failureLimit": ["max_failures"],
            "lostClaimLimit": ["max_lost_claims"], "claimCount": ["claims"], "failureCount": ["failures"],
            "claimEnd": ["lease_until", "session"], "isPartial": ["partial"], "isGone": ["gone"], "origin": [], "options": [],
            "rare": [], "extras": [], "turn": [], "part": [], "parents": kin, "workflow": [], "hasWaited": [],
            "inbox": ["signals"], "suspension": ["suspended"], "caller": ["called_by"], "hook": ["on_trash"],
            "hookJobs": ["on_trash_job"], "omitted": ["omitted_steps"], "countsAtLastStep": ["overcome_failures"], "rank": [],
            "needsRaces": [], "hasClaimStart": ["claimed_on"], "movedResultBytes": [], "referencedBytes": [],
            "cancelledRun": [], "undone": [], "earlierRun": [], "lastPost": [], "startingSignals": [],
            "marks": ["superseded"], "isGroupInherited": ["group_inherited"], "inheritsNothing": ["inherit"], "olderVersions": [],
            "ownerSeesRaces": ["steps_version"],
            "ownerKnowsAttempts": ["steps_version"], "errorRecording": ["strict", "held"], "isSameExplicit": ["on_conflict"],
            "isFailureLimitDefault": ["max_failures_is_default"], "isMaxFailuresDefault": ["max_failures_is_default"],
        ]
        let names = values.flatMap { Mirror(reflecting: $0).children.compactMap(\.label) }
        return Set(names.flatMap { renamed[$0] ?? [snakeCase($0)] })
    }

    private func snakeCase(_ name: String) -> String {
        name.replacing("Milliseconds", with: "Ms").map { $0.isUppercase ? "_" + $0.lowercased() : String($0) }.joined()
    }

    @Test(.timeLimit(.minutes(3)))
    func `every field goes in and comes out through the library, the command line and HTTP`() async throws {
        let samples = FieldSample.common + FieldSample.absolute + FieldSample.relative + FieldSample.waiting
        // `post` has no option for these: only libraries mark their default, and only descendants inherit.
        let others = ["max_failures_is_default", "inherit", "group_inherited"]
        #expect(Set(samples.map(\.key) + others) == Set(JobField.inputs.map(\.key)))
        let description = try ClusterDescription(name: "test", nodesOnLoopback: 1, serveHTTP: true)
        let cluster = try TemporaryCluster(description, in: try TemporaryFolder(for: "test"))
        let client = try cluster.makeClient(timeout: .seconds(30))
        var interfaces = Interfaces(cluster: cluster, client: client)
        do {
            try cluster.start(1)
            try await eventually("HTTP is ready") { try cluster.http("GET", "/readyz").status == 200 }
            for way in Interfaces.Way.allCases { try await postEveryField(way, &interfaces) }
            for way in Interfaces.Way.allCases { try await postWaiting(way, &interfaces) }
            try await fillTheBoardsFields(&interfaces)
            try await fillTheWorkflowsFields(&interfaces)
            try await fillTheFieldsOfFormatFive(&interfaces)
            try await fillTheAttemptFields(&interfaces)
            try await fillTheTenantFields(&interfaces)
            // The mark needs a loss, which Tests/FlowTests/test_lost_ranges.py makes. The gateway's tests have the rest.
            let elsewhere = ["may_be_outdated", "steps_version", "warnings", "step_changes"]
            #expect(interfaces.keysWithValues == Set(JobField.outputs.map(\.key)).subtracting(elsewhere))
        } catch {
            Issue.record(error)
        }
        await client.shutdown()
        await cluster.close()
    }

    private func postEveryField(_ way: Interfaces.Way, _ interfaces: inout Interfaces) async throws {
        for (board, own) in [("\(way)-absolute", FieldSample.absolute), ("\(way)-relative", FieldSample.relative)] {
            let samples = FieldSample.common + own
            let response = try await interfaces.post(samples, on: board, way)
            let (job, json) = try await interfaces.read(FieldSample.id, on: board)
            #expect(response == json, "\(way)")
            for sample in samples {
                #expect(sample.arrived(job), "\(sample.key) by \(way): \(json)")
                guard JobField.outputs.contains(where: { $0.key == sample.key }) else { continue }
                #expect(json.contains("\"\(sample.key)\":\(sample.json)"), "\(sample.key) by \(way): \(json)")
            }
            // Only a second job with the same key shows the effect of `on_conflict`.
            let second = try await interfaces.post(samples.filter { $0.key != "uuid" }, on: board, way)
            #expect((second == nil) == own.contains { $0.key == "on_conflict" }, "on_conflict by \(way)")
        }
    }

    private func postWaiting(_ way: Interfaces.Way, _ interfaces: inout Interfaces) async throws {
        let client = interfaces.client
        let board = "\(way)-waiting"
        var first = NewJob(id: FieldSample.dependency, name: "first")
        first.group = "earlier"
        try await client.post(first, board: board)
        let debounced = FieldSample(
            key: "on_conflict", json: #""replace""#, arguments: ["--on-conflict", "replace"], set: { $0.onConflict = .replace },
            arrived: { _ in true })
        _ = try await interfaces.post(
            FieldSample.common + FieldSample.relative + FieldSample.waiting + [debounced], on: board, way)
        let (job, json) = try await interfaces.read(FieldSample.id, on: board)
        for sample in FieldSample.waiting { #expect(sample.arrived(job), "\(sample.key) by \(way): \(json)") }
        var stray = NewJob("stray")
        stray.afterGroup = "typo"
        try await client.post(stray, board: board)
        #expect(try await interfaces.read(stray.id, on: board).job.isAfterUnknownGroup)
        let flow = client.flowControl(board: board)
        try await flow.set(Schedule("yearly", .cron("@yearly"), job: NewJob("n")))
        _ = try await interfaces.read(flow.runSchedule("yearly").id, on: board)
    }

    private func fillTheTenantFields(_ interfaces: inout Interfaces) async throws {
        let client = interfaces.client
        var version = NewJob("sync")
        version.group = "customer"
        version.key = "k"
        version.onConflict = .supersede
        let old = try await client.post(version, board: "tenants").job
        _ = try await client.claim(old.id, worker: "ann", board: "tenants")
        let child = NewJob("part")
        let claim = ClaimCredential(board: "tenants", job: old.id, who: "ann")
        _ = try await client.perform(.record(StepRequest(claim, steps: [NewStep("part", .child(child))])))
        #expect(try await interfaces.read(child.id, on: "tenants").job.isGroupInherited)
        version.id = .random()
        try await client.post(version, board: "tenants")
        #expect(try await interfaces.read(old.id, on: "tenants").job.isSuperseded)
    }

    private func fillTheAttemptFields(_ interfaces: inout Interfaces) async throws {
        let client = interfaces.client
        let job = try await client.post(NewJob("order"), board: "strict").job
        _ = try await client.claim(job.id, worker: "ann", board: "strict")
        let failed = NewStep("card", .error(Array(#""declined""#.utf8)))
        var want = StepRequest(ClaimCredential(board: "strict", job: job.id, who: "ann"), steps: [failed])
        want.recordsErrors = true
        want.hold = "changed"
        _ = try await client.perform(.record(want))
        #expect(try await interfaces.read(job.id, on: "strict").job.hold?.reason == "changed")
    }

    private func fillTheWorkflowsFields(_ interfaces: inout Interfaces) async throws {
        let client = interfaces.client
        let board = "workflow"
        var parent = NewJob("order")
        var child = NewJob("pack")
        parent.id = .random()
        child.id = .random()
        parent.onTrash = NewJob("refund")
        try await client.post(parent, board: board)
        try await client.signal(.job(parent.id), "early", json: Array("2468".utf8), board: board)
        _ = try await client.claim(parent.id, worker: "ann", board: board)
        try await client.record(
            [NewStep("packing", .child(child))], of: parent.id, worker: "ann", suspendingFor: StepWait(["packing"]), board: board)
        #expect(try await interfaces.read(parent.id, on: board).job.suspension?.step.child?.id == child.id)
        #expect(try await interfaces.read(child.id, on: board).job.calledBy?.id == parent.id)
        try interfaces.list(on: board)
        _ = try await client.cancel(parent.id, board: board)
        // Cancelling the child changes its step, so the reads would differ.
        try await eventually("the child is cancelled") { try await client.job(child.id, board: board).state == .trashed }
        #expect(try await interfaces.read(parent.id, on: board).job.onTrashJob != nil)
    }

    private func fillTheFieldsOfFormatFive(_ interfaces: inout Interfaces) async throws {
        let client = interfaces.client
        let board = "progress"
        var job = NewJob("order")
        job.id = .random()
        job.maxFailures = 20
        job.isMaxFailuresDefault = true
        try await client.post(job, board: board)
        _ = try await client.claim(job.id, worker: "ann", board: board)
        try await client.abandon(job.id, worker: "ann", delay: .zero, failure: "out of ink", board: board)
        _ = try await client.claim(job.id, worker: "ann", board: board)
        try await client.record([NewStep("print", .unstored)], of: job.id, worker: "ann", board: board)
        let advanced = try await interfaces.read(job.id, on: board).job
        #expect(advanced.overcomeFailures == 1 && advanced.isMaxFailuresDefault)
        try await client.signal(.job(job.id), "late", board: board)
        try await client.consume(job.id, worker: "ann", board: board)
        #expect(try await interfaces.read(job.id, on: board).job.lostSignals == 1)
    }

    /// Takes a job through every step that sets a field.
    private func fillTheBoardsFields(_ interfaces: inout Interfaces) async throws {
        let client = interfaces.client
        let id = FieldSample.id
        let board = "library-absolute"
        _ = try await client.claim(id, worker: "ann", board: board)
        try await client.extend(
            id, worker: "ann", progressJSON: Array("[1234]".utf8), checkpoint: Array("[4321]".utf8), board: board)
        let claimed = try await interfaces.read(id, on: board).job
        #expect(claimed.owner == "ann" && claimed.progress == Array("[1234]".utf8))
        #expect(claimed.checkpoint == Array("[4321]".utf8) && claimed.runUntil != nil)

        try await client.abandon(id, worker: "ann", delay: .zero, failure: "out of ink", board: board)
        _ = try await client.claimNext(worker: "bob", wait: .seconds(30), lease: .milliseconds(100), board: board)
        let session = try await client.openSession(worker: "cy", ttl: .seconds(600))
        _ = try await client.claimNext(worker: "cy", wait: .seconds(30), session: session, board: board)
        let retried = try await interfaces.read(id, on: board).job
        #expect(retried.session == session.number && retried.lastFailure == "out of ink" && retried.lostClaims == 1)

        try await client.consume(id, worker: "cy", resultJSON: Array("5678".utf8), followUps: [NewJob("next")], board: board)
        let complete = try await interfaces.read(id, on: board).job
        #expect(complete.result == Array("5678".utf8) && complete.followUps.count == 1)
        let next = try await interfaces.read(try #require(complete.followUps.first), on: board).job
        #expect(next.postedBy == id)

        // The purged job still holds its key, so a post with that key returns what is left of the job.
        try await client.purge(id, board: board)
        for way in Interfaces.Way.allCases {
            let json = try await interfaces.post(FieldSample.common.filter { $0.key != "uuid" }, on: board, way)
            #expect(json?.hasSuffix(#""duplicate":true,"partial":true,"gone":true}"#) == true, "\(way): \(json ?? "refused")")
        }
    }
}

/// Posts and reads jobs through each interface of one node.
private struct Interfaces {
    enum Way: CaseIterable {
        case library, options, file, http
    }

    let cluster: TemporaryCluster
    let client: JobboardClient
    /// The keys that were neither null, empty nor 0 in some job.
    var keysWithValues: Set<String> = []

    /// Returns the response as JSON; nil if the post was refused as a duplicate.
    mutating func post(_ samples: [FieldSample], on board: String, _ way: Way) async throws -> String? {
        let body = "{" + samples.map { "\"\($0.key)\":\($0.json)" }.joined(separator: ",") + "}"
        let json: String
        switch way {
        case .library:
            do throws(JobboardError) {
                let posted = try await client.post("unnamed", details: 0, board: board) { job in
                    for sample in samples { sample.set(&job) }
                }
                json = Self.json(posted.job, duplicate: posted.duplicate)
            } catch {
                guard error.code == .duplicate else { throw error }
                return nil
            }
        case .options, .file:
            let file = "\(cluster.folder.path)/job.jsonl"
            try body.write(toFile: file, atomically: false, encoding: .utf8)
            let result =
                way == .file
                ? try run(["post", "--from", file, "-o", "jsonl"], on: board)
                : try run(["post", "-o", "jsonl"] + samples.flatMap(\.arguments), on: board, samples.flatMap(\.environment))
            if result.errors.hasPrefix("jobboard: duplicate:") { return nil }
            try #require(result.end == .exited(0), "\(result.errors)")
            json = String(result.output.dropLast())
        case .http:
            let response = try cluster.http("POST", "/v1/boards/\(board)/jobs", body)
            if response.body.contains(#""code":"duplicate""#) { return nil }
            try #require(response.status < 300, "\(response.body)")
            json = response.body
        }
        try note(json)
        return json
    }

    /// Reads a job through every interface, and checks that they agree.
    mutating func read(_ id: JobID, on board: String) async throws -> (job: Job, json: String) {
        let job = try await client.job(id, board: board)
        let json = Self.json(job)
        let printed = try run(["show", "\(id)", "-o", "json"], on: board).output
        let served = try cluster.http("GET", "/v1/boards/\(board)/jobs/\(id)").body
        #expect(printed == json + "\n" && served == json)
        let card = try run(["show", "\(id)", "-o", "table"], on: board).output
        for member in try note(json) {
            // A card has a summary of these.
            let summaries = [
                "steps": job.steps.map(\.name), "suspended": [job.suspension?.step.name ?? ""],
                "max_failures_is_default": ["of 20"],
            ]
            for text in summaries[member.name] ?? Self.leaves(of: member.value) {
                #expect(card.contains(text), "\(member.name) is not in:\n\(card)")
            }
        }
        return (job, json)
    }

    mutating func list(on board: String) throws {
        for line in try run(["list", "-o", "jsonl"], on: board).output.split(separator: "\n") { try note(String(line)) }
    }

    /// Records and returns the members that have a value.
    @discardableResult
    private mutating func note(_ json: String) throws -> [JSONValue.Member] {
        let members = try JSONReader.read(Array(json.utf8)).members ?? []
        let filled = members.filter { !Self.leaves(of: $0.value).isEmpty }
        keysWithValues.formUnion(filled.map(\.name))
        return filled
    }

    private static func leaves(of value: JSONValue) -> [String] {
        switch value.content {
        case .null, .number("0"): []
        case .bool(let flag): ["\(flag)"]
        case .number(let text), .string(let text): [text]
        case .array(let items): items.flatMap { leaves(of: $0) }
        case .object(let members): members.flatMap { leaves(of: $0.value) }
        }
    }

    private static func json(_ job: Job, duplicate: Bool = false) -> String {
        var writer = JSONWriter()
        writer.write(job, duplicate: duplicate)
        return writer.text
    }

    private func run(_ arguments: [String], on board: String, _ environment: [String] = []) throws -> FinishedCommand {
        let options = ["--board", board, "--nodes", cluster.addresses[0], "--timeout", "30s"]
        let command = [TestCluster.command.path] + arguments + options
        return try FinishedCommand.run(["env"] + environment + command)
    }
}
