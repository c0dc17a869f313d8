import Glibc
import Synchronization

/// A child process. Signals are sent only until it was waited for, so that they can't reach another process that got the same id
/// later.
package final class RunningProcess: Sendable {
    package enum End: Sendable, Equatable {
        case exited(Int32)
        case signalled(Int32)
        /// The system does not know how it ended: other code has waited for it, or SIGCHLD is ignored.
        case unknown

        /// Such as `exit 3` or `signal 9`.
        package var text: String {
            switch self {
            case .exited(let code): "exit \(code)"
            case .signalled(let number): "signal \(number)"
            case .unknown: "exit status unknown"
            }
        }

        /// Blocks until the process has ended, and reaps it.
        package static func reaping(_ pid: Int32) -> End {
            var status: Int32 = 0
            while waitpid(pid, &status, 0) < 0 {
                guard errno == EINTR else { return .unknown }
            }
            let number = status & 0x7f
            return number == 0 ? .exited(status >> 8 & 0xff) : .signalled(number)
        }
    }

    package let pid: Int32
    private let state = Mutex(State())

    private struct State {
        var isReaped = false
    }

    package init(pid: Int32) {
        self.pid = pid
    }

    /// Sends a signal to the process group, unless the process was waited for already.
    package func signal(_ number: Int32) {
        state.withLock { state in
            guard !state.isReaped else { return }
            _ = kill(-pid, number)
        }
    }

    /// Blocks until the process has ended.
    package func wait() -> End {
        var information = siginfo_t()
        // Leave the process as a zombie at first: its id stays in use until no signal can be on its way any more.
        while waitid(P_PID, id_t(pid), &information, WEXITED | WNOWAIT) != 0, errno == EINTR {}
        return state.withLock { state in
            precondition(!state.isReaped, "process \(pid) was waited for twice")
            defer { state.isReaped = true }
            return .reaping(pid)
        }
    }
}
