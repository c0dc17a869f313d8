import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

/// Refusals that several operations share, and those at the limits of a cluster.
@Suite struct RefusedWriteTests {
    private static let badNames: [(DataFormat, String)] = [(.one, "_b"), (.newest, "a b")]

    private static func commands(aboutJobOn board: String) -> [Command] {
        var changes = JobChanges()
        changes.priority = .high
        return [
            .trash(ClaimCredential(board: board, job: jobID(1), who: "w1"), reason: nil),
            .restore(board: board, job: jobID(1)),
            .purge(board: board, job: jobID(1)),
            .set(board: board, job: jobID(1), changes),
            .release(board: board, job: jobID(1), reason: "r", toTrash: false),
        ]
    }

    private static func configure(_ board: String) -> Command {
        var settings = BoardSettings()
        settings.firstBackoff = .seconds(2)
        return .configure(board: board, settings, resets: false)
    }

    @Test(arguments: badNames) func `no operation takes a name that a board can't have`(format: DataFormat, name: String) {
        var fixture = BoardFixture(format: format)
        let others: [Command] = [
            .pause(PauseRequest(board: name, flow: .claims)),
            .resume(board: name, name: nil, .claims),
            Self.configure(name),
            .startBulk(BulkRequest(board: name, filter: JobFilter(), action: .restore)),
        ]
        for command in Self.commands(aboutJobOn: name) + others { #expect(fixture.run(command).code == .invalidArgument) }
    }

    @Test func `no operation finds a job on another board`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1))
        fixture.post(newJob(2), board: "other")
        for command in Self.commands(aboutJobOn: "other") { #expect(fixture.run(command).code == .notFound) }
    }

    @Test func `a board that does not exist can't be resumed`() {
        var fixture = BoardFixture()
        #expect(fixture.run(.resume(board: "none", name: nil, .claims)).code == .notFound)
    }

    @Test func `the reason of a pause and the details of an entity have their limits`() {
        var fixture = BoardFixture()
        let pause = PauseRequest(board: "default", flow: .claims, reason: ValidationTests.text(1025))
        #expect(fixture.run(.pause(pause)).code == .tooLarge)
        let entity = NewEntity(kind: "worker", name: "w", details: ValidationTests.json(4097))
        #expect(fixture.run(.register(entity, sessionKey(70))).code == .tooLarge)
    }

    @Test func `a session that owns enough can't claim a certain job`() {
        var limits = BoardLimits()
        limits.sessionClaims = 1
        var fixture = BoardFixture(limits: limits)
        fixture.post(newJob(1), newJob(2))
        let key = sessionKey(70)
        _ = fixture.run(.openOwningSession(key, who: "w1", ttlMilliseconds: 5000))
        let first = fixture.run(.claim(board: "default", job: jobID(1), who: "w1", leaseMilliseconds: nil, session: key))
        let second = fixture.run(.claim(board: "default", job: jobID(2), who: "w1", leaseMilliseconds: nil, session: key))
        #expect(first.job?.state == .claimed && second.code == .overloaded)
    }

    @Test func `a job stays claimed if there is no room for its follow-ups`() {
        var limits = BoardLimits()
        limits.jobs = 1
        var fixture = BoardFixture(limits: limits)
        fixture.post(newJob(1))
        _ = fixture.claim(jobID(1))
        #expect(fixture.consume(jobID(1), followUps: [newJob(2)]).code == .overloaded)
        #expect(fixture.machine.job(jobID(1))?.state == .claimed)
    }

    @Test func `the number of keys that are held for a time is limited`() {
        var limits = BoardLimits()
        limits.timedKeys = 1
        limits.postJobs = 1
        var fixture = BoardFixture(limits: limits)
        fixture.post(
            newJob(1) {
                $0.key = "a"
                $0.keyLasts = .seconds(1)
            })
        let other = newJob(2) {
            $0.key = "b"
            $0.keyLasts = .seconds(1)
        }
        #expect(fixture.run(.post(board: "default", jobs: [other])).code == .overloaded)
        fixture.wait(2000)
        #expect(fixture.run(.post(board: "default", jobs: [other])).job?.id == jobID(2))
    }

    @Test(arguments: badNames) func `a dry run is refused like its operation`(format: DataFormat, name: String) {
        let machine = BoardFixture(format: format).machine
        let cases: [(String, JobboardError.Code)] = [("none", .notFound), (name, .invalidArgument)]
        for (board, code) in cases {
            let want = BulkRequest(board: board, filter: JobFilter(), action: .restore)
            let error = #expect(throws: JobboardError.self) { try machine.preview(want, from: nil, at: machine.now) }
            #expect(error?.code == code)
        }
    }
}
