import Glibc

/// Whether this process was started with a signal ignored. To be read before signals are trapped, which replaces the setting.
enum IgnoredSignal {
    /// True under `nohup`; the signal then stays ignored.
    static var hangup: Bool { isIgnored(SIGHUP) }
    static var interrupt: Bool { isIgnored(SIGINT) }

    private static func isIgnored(_ number: Int32) -> Bool {
        var action = sigaction()
        guard sigaction(number, nil, &action) == 0 else { return false }
        return unsafeBitCast(action.__sigaction_handler.sa_handler, to: Int.self) == unsafeBitCast(SIG_IGN, to: Int.self)
    }
}
