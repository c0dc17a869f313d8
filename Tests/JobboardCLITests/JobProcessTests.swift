import ArgumentParser
import CommandSupport
import Foundation
import Jobboard
import TestSupport
import Testing

@testable import JobboardCLI

@Suite(.alone, .timeLimit(.minutes(2))) struct JobProcessTests {
    private static let thread = try? CommandThread()

    /// Like the program at its start.
    init() {
        signal(SIGPIPE, SIG_IGN)
    }

    private static func run(
        _ script: String, input: String = "", _ environment: [String: String] = [:], limit: Duration? = nil
    ) async throws -> JobProcess.Result {
        try await run(command(["sh", "-c", script], environment), input: input, limit: limit)
    }

    private static func run(
        _ command: Spawn.Command, input: String = "", limit: Duration? = nil
    ) async throws -> JobProcess.Result {
        let thread = try #require(thread)
        return try await JobProcess(command: command, input: Array(input.utf8), limit: limit, thread: thread).run()
    }

    private static func command(_ words: [String], _ environment: [String: String] = [:]) -> Spawn.Command {
        Spawn.Command(
            words: words.map { Array($0.utf8) }, environment: SystemText.environment(with: environment), diesWithThread: true)
    }

    /// The failure in a verdict; nil if the verdict consumes the job.
    private static func countedFailure(_ verdict: JobboardWorker.Verdict) -> String? {
        guard case .abandon(_, let failure) = verdict else { return nil }
        return failure
    }

    /// Waits until a process has ended.
    private static func untilGone(_ pid: pid_t, within limit: Duration = .seconds(20)) async -> Bool {
        let deadline = ContinuousClock.now + limit
        while ContinuousClock.now < deadline {
            if kill(pid, 0) != 0 || state(of: pid) == "Z" { return true }
            await Task.yield()
        }
        return false
    }

    private static func state(of pid: pid_t) -> Character? {
        let text = (try? String(contentsOfFile: "/proc/\(pid)/stat", encoding: .utf8)) ?? ""
        return text.split(separator: ")").last?.first { $0 != " " }
    }

    @Test(arguments: [
        ("exit 0", "exit 0"), ("exit 3", "exit 3"), ("kill -9 $$", "signal 9"), ("echo no >&2; exit 1", "exit 1: no"),
        ("exit 127", "exit 127"), ("exit 126", "exit 126"),
    ])
    func `the end of a command is told in a few words`(script: String, failure: String) async throws {
        #expect(try await Self.run(script).failure(limit: nil) == failure)
    }

    @Test func `the input arrives whole also when it is larger than a pipe`() async throws {
        let input = String(repeating: "0123456789", count: 30_000)
        #expect(try await Self.run("test $(wc -c) -eq 300000", input: input).end == .exited(0))
    }

    @Test func `a command need not read its input`() async throws {
        let input = String(repeating: "0123456789", count: 30_000)
        #expect(try await Self.run("exec 0<&-; exit 4", input: input).end == .exited(4))
    }

    @Test func `the environment has what was given`() async throws {
        #expect(try await Self.run("test \"$JOBBOARD_JOB\" = abc", ["JOBBOARD_JOB": "abc"]).end == .exited(0))
    }

    @Test func `arguments and environment keep bytes that are not UTF-8`() async throws {
        var command = Self.command(["sh", "-c", "printf '%s' \"$X$1\" | od -An -tx1 >&2", "x"])
        command.words.append([0xE9])
        command.environment.append(Array("X=".utf8) + [0xFF, 0xFE])
        #expect(try await Self.run(command).lastErrorLines == " ff fe e9")
    }

    @Test func `broken pipes kill a command as usual`() async throws {
        #expect(try await Self.run("kill -PIPE $$; exit 5").end == .signalled(SIGPIPE))
    }

    @Test func `a command has no descriptors but its three streams`() async throws {
        // A descriptor of this process that `exec` does not close.
        let file = open("/dev/null", O_RDONLY)
        defer { close(file) }
        let result = try await Self.run("ls /proc/self/fd | tr '\\n' ' ' >&2")
        // The fourth descriptor is the folder that `ls` reads.
        #expect(result.lastErrorLines == "0 1 2 3 ")
    }

    @Test func `a command that ended has ended, whatever it left behind`() async throws {
        // The command leaves a process in its own session, which keeps the output open and writes to it all the time.
        let result = try await Self.run(
            "setsid sh -c 'trap \"\" TERM; for i in $(seq 600); do echo tick >&2; sleep 0.1; done' & sleep 0.2; exit 3")
        #expect(result.end == .exited(3))
    }

    @Test func `a silent process that has left the group keeps running, and is not waited for`() async throws {
        let thread = try CommandThread()
        // The command ends only when the other process has left its group and become `sleep`.
        let script = "setsid sleep 3000 & echo $! >&2; until grep -qF '(sleep) S' /proc/$!/stat; do sleep 0.01; done"
        let process = JobProcess(command: Self.command(["sh", "-c", script]), input: [], thread: thread)
        let result = try await process.run()
        await thread.untilNoneIsLeft()
        let escaped = try #require(pid_t(result.lastErrorLines))
        #expect(kill(escaped, 0) == 0 && Self.state(of: escaped) == "S")
        kill(escaped, SIGKILL)
    }

    @Test func `what a command leaves behind in its group is ended`() async throws {
        let result = try await Self.run("sleep 3000 & echo $! >&2; exit 0")
        #expect(result.end == .exited(0))
        let left = try #require(pid_t(result.lastErrorLines))
        #expect(await Self.untilGone(left))
    }

    @Test func `what a command leaves behind and does not heed SIGTERM is killed`() async throws {
        let result = try await Self.run("(trap '' TERM; exec >&- 2>&-; while :; do sleep 1; done) & echo $! >&2; exit 0")
        let left = try #require(pid_t(result.lastErrorLines))
        #expect(await Self.untilGone(left))
    }

    @Test func `a failure is reported only when the rest of the group has ended`() async throws {
        // The command fails once the other process has its trap. That one has a last word after the command's end.
        let file = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
        defer { unlink(file) }
        let other = "trap 'sleep 0.2; echo ended >$F; exit' TERM; : >$F; while :; do sleep 0.02; done"
        let result = try await Self.run("(\(other)) & until [ -e $F ]; do sleep 0.01; done; exit 3", ["F": file])
        let text = try String(contentsOfFile: file, encoding: .utf8)
        #expect(result.end == .exited(3) && text == "ended\n")
    }

    @Test func `a cancelled task ends its command`() async throws {
        let task = Task { try await Self.run("exec sleep 60") }
        task.cancel()
        #expect(try await task.value.end == .signalled(SIGTERM))
    }

    @Test func `a command that runs longer than it may is stopped, with all that it started`() async throws {
        var seconds = 0
        var result: JobProcess.Result
        // On a slow machine the shell may be stopped before it has printed anything.
        repeat {
            seconds = 2 * seconds + 1
            result = try await Self.run("sleep 3000 & echo $! >&2; wait", limit: .seconds(seconds))
            #expect(result.stopReason == .ranTooLong)
        } while result.lastErrorLines.isEmpty && seconds < 30
        let left = try #require(pid_t(result.lastErrorLines))
        #expect(result.failure(limit: .seconds(seconds)) == "ran longer than \(seconds)s: \(left)")
        #expect(await Self.untilGone(left))
        #expect(try await Self.run("exit 0", limit: .seconds(3600)) == .init(end: .exited(0), lastErrorLines: ""))
    }

    @Test func `a limit is named as it would be typed`() throws {
        let result = JobProcess.Result(end: .exited(0), lastErrorLines: "", stopReason: .ranTooLong)
        #expect(Self.countedFailure(result.verdict(limit: .seconds(3600))) == "ran longer than 1h")
    }

    @Test(arguments: [("/no/such/program", ENOENT), ("no-such-program-at-all", ENOENT), ("/dev/null", EACCES)])
    func `what can't be started is told from a command that fails`(program: String, code: Int32) async {
        let failure = StartFailure(Array(program.utf8), code)
        #expect(!failure.isPassing)
        await #expect(throws: failure) { try await Self.run(Self.command([program])) }
    }

    @Test func `a lack of processes, descriptors or memory passes`() {
        for code in [EAGAIN, EMFILE, ENFILE, ENOMEM] { #expect(StartFailure([], code).isPassing) }
    }

    @Test func `programs are found as the shell finds them`() {
        #expect(Spawn.find(Array("no-such-program-at-all".utf8)) == nil)
        #expect(Spawn.find(Array("sh".utf8)) != nil)
        #expect(Spawn.find(Array("/tmp".utf8)) == nil)
    }

    @Test func `many short commands leave no descriptors behind`() async throws {
        let folder = "/proc/self/fd"
        _ = try await Self.run("exit 0")
        let before = try FileManager.default.contentsOfDirectory(atPath: folder).count
        try await withThrowingTaskGroup(of: RunningProcess.End.self) { group in
            for _ in 0..<128 { group.addTask { try await Self.run("exit 0").end } }
            for try await end in group { #expect(end == .exited(0)) }
        }
        // Other tests run at the same time and may have some open. The 128 commands would have left 256.
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder).count < before + 128)
    }

    @Test func `an end that the system does not tell is no success`() throws {
        // Process 1 is not a child of this process, so its exit status is not available.
        #expect(RunningProcess.End.reaping(1) == .unknown)
        let result = JobProcess.Result(end: .unknown, lastErrorLines: "")
        #expect(Self.countedFailure(result.verdict(limit: nil)) == "exit status unknown")
    }
}
