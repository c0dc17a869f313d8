import Foundation
import Jobboard
import TestSupport
import Testing

/// `jobboard work` as a process, with a real node. Shell scripts get the command as `$0` and the node's address as `$1`.
@Suite(.alone, .serialized, .timeLimit(.minutes(3))) struct WorkTests {
    private let cluster: TestCluster
    private let client: JobboardClient

    init() async throws {
        cluster = try await TestCluster(nodes: 1)
        client = try JobboardClient(nodes: cluster.addresses)
    }

    /// On a separate thread, since other tests need the threads that run tasks.
    private func run(_ line: String, _ more: String...) async throws -> (status: Int32, output: String, errors: String) {
        let arguments = [TestCluster.command.path, cluster.addresses[0]] + more
        return try await withCheckedThrowingContinuation { continuation in
            Thread.detachNewThread {
                continuation.resume(with: Result { try TestCluster.run(shell: line, arguments) })
            }
        }
    }

    private func post(maxFailures: Int? = 1) async throws -> JobID {
        var job = NewJob(name: "n")
        job.maxFailures = maxFailures
        return try await client.post(job, timeout: .seconds(30)).job.id
    }

    private func isClaimed(_ id: JobID) async throws -> Bool {
        try await client.job(id).state == .claimed
    }

    private static func pid(in file: URL) -> pid_t? {
        (try? String(contentsOf: file, encoding: .utf8)).flatMap { pid_t($0.trimmingCharacters(in: .whitespacesAndNewlines)) }
    }

    private static func isGone(_ pid: pid_t) -> Bool {
        guard kill(pid, 0) == 0, let text = try? String(contentsOfFile: "/proc/\(pid)/stat", encoding: .utf8) else { return true }
        return text.split(separator: ")").last?.hasPrefix(" Z") ?? true
    }

    @Test func `a command that fails has failed, also where SIGCHLD is ignored`() async throws {
        let id = try await post()
        let result = try await run("timeout 60 env --ignore-signal=CHLD \"$0\" work --nodes $1 --who w --until-idle 1s -- false")
        #expect(result.status == 0, "\(result.errors)")
        let job = try await client.job(id)
        #expect(job.state == .trashed && job.lastFailure == "exit 1")
        #expect(result.errors.contains("job failed") && result.errors.contains("\"exit 1\""), "\(result.errors)")
    }

    @Test func `a command keeps its result by consuming the job itself, with options from its environment`() async throws {
        let id = try await post()
        let result = try await run(
            """
            export PROGRAM="$0"
            timeout 60 "$0" work --nodes $1 --who w --until-idle 1s -- \
                sh -c '"$PROGRAM" consume "$JOBBOARD_JOB" --fence "$JOBBOARD_FENCE" --result 7 -o id'
            """)
        #expect(result.status == 0 && result.output == "\(id)\n", "\(result.errors)")
        let job = try await client.job(id)
        #expect(job.state == .complete && job.result == Array("7".utf8))
    }

    @Test func `a command that has consumed its job may finish`() async throws {
        _ = try await post()
        // Several heartbeats fall into the sleep.
        let result = try await run(
            """
            export PROGRAM="$0"
            timeout 60 "$0" work --nodes $1 --who w --until-idle 100ms -- \
                sh -c '"$PROGRAM" consume "$JOBBOARD_JOB" --fence "$JOBBOARD_FENCE" >/dev/null && sleep 2.5 && echo finished'
            """)
        #expect(result.status == 0 && result.output == "finished\n" && result.errors.isEmpty, "\(result.errors)")
    }

    @Test func `a command gets its own job's variables, and a cancel is logged as one`() async throws {
        var new = NewJob(name: "n")
        new.group = "g"
        _ = try await client.post(new, timeout: .seconds(30))
        let result = try await run(
            """
            export PROGRAM="$0" JOBBOARD_SCHEDULED_FOR=inherited TRACEPARENT=inherited
            timeout 60 "$0" work --nodes $1 --who w --until-idle 1s -- sh -c '
                echo "$JOBBOARD_GROUP,$JOBBOARD_CLAIMS,$JOBBOARD_FAILURES,$JOBBOARD_SCHEDULED_FOR,$TRACEPARENT"
                "$PROGRAM" cancel "$JOBBOARD_JOB" >&2 && exec sleep 50'
            """)
        #expect(result.status == 0 && result.output == "g,1,0,,\n", "\(result.output) \(result.errors)")
        #expect(result.errors.contains("job cancelled"), "\(result.errors)")
    }

    @Test func `what destroys a job needs a yes where there is no terminal`() async throws {
        let id = try await post()
        let asked = try await run("setsid -w \"$0\" purge --nodes $1 $2", "\(id)")
        #expect(asked.status == 2 && asked.errors.contains("pass --yes"), "\(asked.errors)")
        // Refused by the cluster, since the job is on the board.
        #expect(try await run("setsid -w \"$0\" purge --nodes $1 $2 --yes", "\(id)").status == 4)
    }

    @Test func `a killed worker's claim takes no more job, and its command is killed`() async throws {
        let id = try await post(maxFailures: nil)
        let file = cluster.folder.appending(path: "pid")
        // Two jobs at a time: one runs, and a claim waits for another.
        let result = try await run(
            """
            "$0" work --nodes $1 --who killed -n 2 --lease 60s -- \
            sh -c 'echo $$ > "$1.new"; mv "$1.new" "$1"; exec sleep 300' x "$2" &
            for i in $(seq 600); do [ -s "$2" ] && break; sleep 0.1; done
            sleep 1; kill -KILL $!; wait $!; exit 0
            """, file.path)
        #expect(result.status == 0)
        let pid = try #require(Self.pid(in: file))
        try await eventually("the command is gone") { Self.isGone(pid) }
        #expect(try await isClaimed(id))
        // If the dead worker's claim were still waiting, it would get this job.
        let next = try await post()
        let claimed = try await client.claimNext(worker: "other", wait: .seconds(10))
        #expect(claimed.map(\.id) == [next])
    }

    @Test func `a command that can't be started any more ends the worker and harms no job`() async throws {
        let script = cluster.folder.appending(path: "once.sh")
        try "#!/bin/sh\nrm \"$0\"\n".write(to: script, atomically: true, encoding: .utf8)
        try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: script.path)
        for _ in 0..<3 { _ = try await post() }
        let result = try await run("timeout 60 \"$0\" work --nodes $1 --who w --until-idle 1s -- \"$2\"", script.path)
        #expect(result.status == 1)
        let line = "jobboard: failed: can't start \(script.path): No such file or directory; the job was abandoned\n"
        #expect(result.errors == line)
        #expect(try await client.count(state: .trashed) == 0)
        #expect(try await client.count(state: .unclaimed) == 2)
        let again = try await run("timeout 60 \"$0\" work --nodes $1 --who w --until-idle 1s -- \"$2\"", script.path)
        #expect(again.status == 2)
        #expect(again.errors == "jobboard: usage: can't run \(script.path): not found or not executable\n")
    }

    @Test func `a lack of descriptors makes the worker pause, and harms no job`() async throws {
        for _ in 0..<12 { _ = try await post() }
        // Enough descriptors to start, and too few for ten commands at a time.
        let result = try await run(
            """
            : >"$2"
            ulimit -n $((3 * $(getconf _NPROCESSORS_ONLN) + 24))
            timeout 120 "$0" work --nodes $1 --who w -n 10 --until-idle 500ms -- \\
                sh -c 'until grep -q "Too many" "$1"; do sleep 0.1; done' x "$2" 2>"$2"
            status=$?; cat "$2" >&2; exit $status
            """, cluster.folder.appending(path: "errors").path)
        #expect(result.status == 0)
        #expect(result.errors.contains("can't start sh: Too many open files"), "\(result.errors)")
        #expect(try await client.count(state: .complete) == 12)
    }

    @Test(arguments: ["HUP", "TERM", "INT"])
    func `a signal ends the worker, and its job is given back`(signal: String) async throws {
        let id = try await post()
        let file = cluster.folder.appending(path: "pid")
        let result = try await run(
            """
            "$0" work --nodes $1 --who w -- sh -c 'echo $$ > "$1.new"; mv "$1.new" "$1"; exec sleep 300' x "$2" &
            for i in $(seq 600); do [ -s "$2" ] && break; sleep 0.1; done
            kill -$3 $!; wait $!
            """, file.path, signal)
        #expect(result.status == 0, "\(result.errors)")
        #expect(Self.isGone(try #require(Self.pid(in: file))))
        let job = try await client.job(id)
        #expect(job.state == .unclaimed && job.failures == 0)
    }

    @Test func `a standard error that is not read holds up neither a verdict nor the end of the worker`() async throws {
        let id = try await post()
        let result = try await run(
            """
            mkfifo "$2"; exec 3<> "$2"
            timeout -s KILL 60 "$0" work --nodes $1 --who w --max-run 500ms --until-idle 1s -- sh -c 'yes >&2' 2> "$2"
            """, cluster.folder.appending(path: "unread").path)
        #expect(result.status == 0)
        #expect(try await client.job(id).state == .trashed)
    }

    @Test func `a hangup that is ignored does not end the worker`() async throws {
        let id = try await post()
        let result = try await run(
            "nohup \"$0\" work --nodes $1 --who w --until-idle 1s -- "
                + "sh -c 'kill -HUP $PPID; kill -HUP $$; sleep 1' > /dev/null 2>&1")
        #expect(result.status == 0)
        #expect(try await client.job(id).state == .complete)
    }

    @Test func `finished work is told of when the cluster comes back, for as long as the claim stands`() async throws {
        let id = try await post()
        let result = try await run(
            """
            : >"$3"
            # The node's threads don't stop at once, and one of them could still take the outcome.
            freeze="kill -STOP $2; while grep -qs '^State:.[^T]' /proc/$2/task/*/status; do sleep 0.01; done"
            "$0" work --nodes $1 --who w --lease 10m --timeout 1s -- sh -c "$freeze" 2>"$3" &
            for i in $(seq 1200); do grep -q 'outcome failed' "$3" && break; sleep 0.1; done
            kill -CONT $2
            for i in $(seq 600); do [ "$("$0" count --nodes $1 --state complete)" = 1 ] && break; sleep 0.1; done
            kill $!; wait $!; status=$?
            cat "$3" >&2; exit $status
            """, "\(try #require(cluster.process(of: 1)))", cluster.folder.appending(path: "errors").path)
        #expect(result.status == 0 && result.errors.contains("reporting the job's outcome failed, retrying"), "\(result.errors)")
        let job = try await client.job(id, timeout: .seconds(30))
        #expect(job.state == .complete && job.claims == 1)
    }

    @Test func `a worker is not idle while a job waits for its first claim, or for the answer to it`() async throws {
        for _ in 0..<10 {
            let id = try await post()
            let result = try await run("timeout 60 \"$0\" work --nodes $1 --who w --until-idle 1ms -- true")
            #expect(result.status == 0)
            let job = try await client.job(id)
            #expect(job.state == .complete && job.claims == 1)
        }
    }

    @Test func `without a node to answer, idle is not said to be done`() async throws {
        let result = try await run("\"$0\" work --nodes 127.0.0.1:9 --timeout 1s --who w --until-idle 100ms -- true")
        #expect(result.status == 5)
        #expect(result.errors.contains("jobboard: unavailable: request timed out; 127.0.0.1:9: connection refused\n"))
    }

    @Test func `details from a standard input that can't be read are refused`() async throws {
        #expect(
            try await run("\"$0\" post --nodes $1 n --details - <&-").errors
                == "jobboard: usage: --details: standard input: can't be read: Bad file descriptor\n")
        #expect(
            try await run("\"$0\" post --nodes $1 n --details - < /").errors
                == "jobboard: usage: --details: standard input: can't be read: Is a directory\n")
    }

    @Test func `a file is posted in its order, up to the line that is refused`() async throws {
        let file = cluster.folder.appending(path: "jobs")
        let lines = (1...9).map { $0 == 4 ? #"{"name":""}"# : #"{"name":"j\#($0)"}"# }
        try lines.joined(separator: "\n").write(to: file, atomically: true, encoding: .utf8)
        let result = try await run("\"$0\" post --nodes $1 --batch 2 --from \"$2\"", file.path)
        #expect(result.status == 2)
        #expect(result.errors.contains("all lines before line 3 are posted; continue from line 3: tail -n +3 \(file.path) | "))
        var names: [String] = []
        for try await job in client.jobs(states: [.unclaimed]) { names.append(job.name) }
        #expect(names == ["j1", "j2"])
        // Continues from there, and skips refused lines.
        let rest = try await run("tail -n +3 \"$2\" | \"$0\" post --nodes $1 --batch 4 --from - --skip-bad \"$2.bad\"", file.path)
        #expect(rest.status == 4 && rest.errors.contains("1 lines were refused; they are in \(file.path).bad"), "\(rest.errors)")
        #expect(try String(contentsOfFile: file.path + ".bad", encoding: .utf8) == "{\"name\":\"\"}\n")
        #expect(try await client.count(state: .unclaimed) == 8)
    }

    @Test func `what list prints can be posted`() async throws {
        _ = try await post()
        let other = try await TestCluster(nodes: 1)
        let result = try await run("\"$0\" list --nodes $1 -o jsonl | \"$0\" post --nodes $2 --from -", other.addresses[0])
        #expect(result.status == 0, "\(result.errors)")
        let there = try JobboardClient(nodes: other.addresses)
        #expect(try await there.count(state: .unclaimed) == 1)
        await there.shutdown()
    }
}
