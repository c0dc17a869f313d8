/// Decides when one side of a stream between nodes must send a ping, and when the stream is dead although it is open.
///
/// TCP reports a loss only for bytes that were sent and not acknowledged, and a corrupt length makes a receiver wait for a
/// record that never arrives. So each side sends a ping when it has sent nothing for a while, and closes the stream when no
/// whole record has arrived for longer. Both sides do so, since a proxy between them can be dead in one direction only.
///
/// Records are small (`Framing.maximumRecord`), so large transfers arrive as many whole records. Bytes of a record that stays
/// incomplete don't count as a sign of life.
package struct StreamMonitor: Sendable {
    package enum Verdict: Sendable, Equatable {
        case healthy
        /// Send a ping.
        case ping
        /// Close the stream, since no whole record has arrived in time. `inRecord`: one had begun.
        case dead(inRecord: Bool)
    }

    /// Milliseconds without a record sent, after which a ping is due.
    private let pingAfter: UInt64
    /// Milliseconds without a record received, after which the stream is dead.
    private let deadAfter: UInt64
    private var lastSent: UInt64
    private var lastHeard: UInt64
    /// Checks since the last record arrived. The clock alone is not sufficient: a process that was suspended reads late what
    /// had arrived in time.
    private var checks = 0
    private static let minimumChecks = 10

    package init(now: UInt64, budgets: Budgets = Budgets()) {
        pingAfter = UInt64(budgets[.streamPing])
        deadAfter = UInt64(budgets[.streamSilence])
        lastSent = now
        lastHeard = now
    }

    package mutating func sent(at now: UInt64) {
        lastSent = now
    }

    /// A whole record has arrived, with a valid authentication code.
    package mutating func heard(at now: UInt64) {
        lastHeard = now
        checks = 0
    }

    /// Called every few milliseconds, after reading what has arrived.
    package mutating func check(at now: UInt64, isInRecord: Bool) -> Verdict {
        checks += 1
        if now >= lastHeard + deadAfter, checks >= Self.minimumChecks { return .dead(inRecord: isInRecord) }
        guard now >= lastSent + pingAfter else { return .healthy }
        lastSent = now
        return .ping
    }
}
