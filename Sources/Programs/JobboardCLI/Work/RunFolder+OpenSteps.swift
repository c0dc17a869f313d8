import CommandSupport
import Dispatch
import Glibc

/// How the worker learns when the steps of a run begin and end. Each `step` command holds a shared lock, which even its
/// crash releases.
extension RunFolder {
    /// The lock lasts as long as this process.
    func openStep() throws(CommandFailure) {
        try add(["\(getpid())"], to: .commands)
        try add([], to: .borders)
        let file = open(path(of: .borders), O_RDONLY | O_CLOEXEC)
        while file >= 0, flock(file, LOCK_SH) != 0, errno == EINTR {}
    }

    func noteBorder() { try? add(["\(DispatchTime.now().uptimeNanoseconds)"], to: .borders) }

    /// When to look again at a run whose code between two steps may take this long; nil if that is over.
    func timeLeft(of limit: Duration) -> Duration? {
        guard !hasOpenStep else { return limit }
        guard let border = lines(of: .borders).last.flatMap({ Int64($0) }) else { return nil }
        let left: Duration = limit - .nanoseconds(Int64(DispatchTime.now().uptimeNanoseconds) - border)
        return left > .zero ? left : nil
    }

    /// Lets no further step begin.
    func closeToSteps() { if lines(of: .closed).isEmpty { try? add(["closed"], to: .closed) } }

    var hasOpenStep: Bool {
        let file = open(path(of: .borders), O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return false }
        defer { close(file) }
        return flock(file, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK
    }
}
