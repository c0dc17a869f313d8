import Glibc

/// Whether this process was started with SIGHUP ignored.
enum Hangup {
    /// True under `nohup`; the signal then stays ignored. To be read before signals are trapped, which replaces the setting.
    static var isIgnored: Bool {
        var action = sigaction()
        guard sigaction(SIGHUP, nil, &action) == 0 else { return false }
        return unsafeBitCast(action.__sigaction_handler.sa_handler, to: Int.self) == unsafeBitCast(SIG_IGN, to: Int.self)
    }
}
