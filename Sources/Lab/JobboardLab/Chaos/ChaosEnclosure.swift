import CommandSupport
import Foundation
import ProcessHarness
import Synchronization

/// Private network, mount and process namespaces for a run.
///
/// The command starts itself again inside them through `unshare`. All networks, disks and processes of the run disappear with the
/// namespaces, so nothing needs to be cleaned up. The inner process stops when its standard input is closed, which also happens
/// if this process is killed.
enum ChaosEnclosure {
    private static let tools = ["unshare", "nsenter", "mount", "ip", "nft"]
    /// How long a run may take to stop before it is killed with all its processes.
    private static let grace: Duration = .seconds(30)

    private static var wrapper: [String] {
        let user = geteuid() == 0 ? [] : ["--user", "--map-root-user"]
        return ["unshare"] + user + ["--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
    }

    /// Why no namespaces can be used here; nil if everything that a run needs is installed and permitted.
    static func obstacle() -> String? {
        let missing = tools.filter { !FinishedCommand.exists($0) }
        guard missing.isEmpty else { return "\(missing.joined(separator: ", ")) not installed" }
        let trial = """
            mount -t tmpfs -o size=1m probe /run && ip netns add probe && ip link add bridge0 type bridge && \
            ip link add probe0 type veth peer name probe1 netns probe && nft add table ip probe && \
            nsenter --net=/run/netns/probe true
            """
        do {
            try FinishedCommand.succeed(wrapper + ["sh", "-c", trial])
            return nil
        } catch {
            return error.message
        }
    }

    /// Runs this program inside the namespaces; returns its exit code.
    static func run(_ arguments: [String]) async throws -> Int32 {
        let (process, leash) = try start(arguments)
        let end = Task.detached { await waitForEnd(of: process) }
        return await withTaskCancellationHandler {
            let ended = await end.value
            leash.letGo()
            guard case .exited(let code) = ended else { return ExitStatus.failed.rawValue }
            return code
        } onCancel: {
            leash.letGo()
            Task.detached {
                try? await Task.sleep(for: grace)
                process.signal(SIGKILL)
            }
        }
    }

    private static func start(_ arguments: [String]) throws(CommandFailure) -> (RunningProcess, Leash) {
        var ends: [Int32] = [-1, -1]
        guard pipe(&ends) == 0 else { throw .failed("can't create a pipe") }
        // If another process held the writing end too, the pipe would never close.
        for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        defer { close(ends[0]) }
        let leash = Leash(ends[1])
        let pid = try Spawn.start(
            wrapper + [ProgramFile.own] + arguments, environment: ["PATH": FinishedCommand.searchPath],
            streams: Spawn.Streams(input: ends[0], output: nil, error: nil))
        return (RunningProcess(pid: pid), leash)
    }

    private static func waitForEnd(of process: RunningProcess) async -> RunningProcess.End {
        await withCheckedContinuation { continuation in
            Thread.detachNewThread { continuation.resume(returning: process.wait()) }
        }
    }

    /// Called inside the namespaces. Runs `body` when standard input ends, which means that the run must stop.
    static func whenReleased(_ body: @escaping @Sendable () -> Void) {
        Thread.detachNewThread {
            var byte: UInt8 = 0
            while true {
                let count = read(STDIN_FILENO, &byte, 1)
                if count == 0 || (count < 0 && errno != EINTR) { return body() }
            }
        }
    }
}

/// The writing end of the inner process's standard input. Closing it makes the run stop.
private final class Leash: Sendable {
    private let file: Mutex<Int32>

    init(_ file: Int32) {
        self.file = Mutex(file)
    }

    func letGo() {
        file.withLock { file in
            if file >= 0 { close(file) }
            file = -1
        }
    }
}
