import CommandSupport
import Foundation
import Jobboard
import ProcessHarness
import TestSupport
import Testing
import WireFormat

/// What becomes of running jobs when `jobboard work` is stopped, as a deploy does.
@Suite(.alone, .serialized, .timeLimit(.minutes(3))) struct StoppingWorkerTests {
    private let cluster: TestCluster
    private let client: JobboardClient
    private let job: JobID

    init() async throws {
        cluster = try await TestCluster(nodes: 1)
        client = try JobboardClient(nodes: cluster.addresses)
        var new = NewJob(name: "n")
        new.maxFailures = 1
        job = try await client.post(new, timeout: .seconds(30)).job.id
    }

    /// Starts a worker whose command runs `setup`, and then waits until `finish` is called.
    private func start(_ options: [String] = [], _ setup: String = ":") async throws -> (worker: ChildProcess, command: pid_t) {
        let folder = cluster.folder.path
        let script =
            "\(setup); echo $$ >\(folder)/new; mv \(folder)/new \(folder)/pid; until [ -e \(folder)/go ]; do sleep 0.02; done"
        let worker = try ChildProcess(
            "worker",
            [TestCluster.command.path, "work", "--nodes", cluster.addresses[0], "--who", "w"] + options + [
                "--", "sh", "-c", script,
            ],
            log: "\(folder)/worker.log")
        try await eventually("the command runs") { FileManager.default.fileExists(atPath: "\(folder)/pid") }
        let text = try String(contentsOfFile: "\(folder)/pid", encoding: .utf8)
        return (worker, try #require(pid_t(text.filter(\.isNumber))))
    }

    private func finish() throws { try Data().write(to: cluster.folder.appending(path: "go")) }

    private func expectAbandoned(by worker: ChildProcess) async throws {
        #expect(await worker.end() == .exited(0), "\(worker.lastLine)")
        let job = try await client.job(job)
        #expect(job.state == .unclaimed && job.failures == 0 && job.claims == 1)
    }

    /// Waits until the worker, which has a free slot, has withdrawn its waiting claim.
    private func signalAndAwaitDrain(_ worker: ChildProcess) async throws {
        try await eventually("a claim waits") { try await waitingClaims() == 1 }
        worker.signal(SIGTERM)
        try await eventually("no claim waits") { try await waitingClaims() == 0 }
    }

    private func waitingClaims() async throws -> UInt64? {
        try await client.status().budgets.first { $0.name == "parked_requests" }?.used
    }

    @Test(arguments: [":", "trap 'exit 0' TERM", "trap 'exit 1' TERM"], [false, true])
    func `an interrupted command has neither failed nor succeeded`(trap: String, isSignalledToo: Bool) async throws {
        let (worker, command) = try await start([], trap)
        worker.signal(SIGTERM)
        if isSignalledToo { kill(-command, SIGTERM) }
        try await expectAbandoned(by: worker)
    }

    @Test(arguments: [[], ["--drain", "1h"]]) func `the command may get the signal first`(options: [String]) async throws {
        let (worker, command) = try await start(options)
        kill(-command, SIGTERM)
        worker.signal(SIGTERM)
        try await expectAbandoned(by: worker)
    }

    @Test func `a signal to the command alone is a failure`() async throws {
        let (worker, command) = try await start()
        kill(-command, SIGTERM)
        try await eventually("the job has failed") { try await client.job(job).state == .trashed }
        #expect(await worker.stop() == .exited(0))
    }

    @Test func `a draining worker finishes its job and claims no other`() async throws {
        let (worker, _) = try await start(["--drain", "1h", "-n", "2"])
        try await signalAndAwaitDrain(worker)
        let other = try await client.post(NewJob(name: "other")).job.id
        try finish()
        #expect(await worker.end() == .exited(0))
        #expect(try await client.job(job).state == .complete)
        #expect(try await client.job(other).claims == 0)
    }

    @Test func `a second signal ends the drain`() async throws {
        let (worker, _) = try await start(["--drain", "1h", "-n", "2"], "trap 'exit 0' TERM")
        try await signalAndAwaitDrain(worker)
        // Repeated, since signals right after the first don't count.
        try await eventually("the worker ends") {
            worker.signal(SIGTERM)
            return worker.ended != nil
        }
        try await expectAbandoned(by: worker)
    }

    @Test func `the drain ends in time`() async throws {
        let (worker, _) = try await start(["--drain", "100ms"], "trap 'exit 0' TERM")
        worker.signal(SIGTERM)
        try await expectAbandoned(by: worker)
    }
}
