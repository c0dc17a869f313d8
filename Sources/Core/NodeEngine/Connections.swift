import Consensus

/// The open client connections, which of them are blocked, and the sessions that were presented on each.
struct Connections: Sendable {
    /// See `EngineInput.principals`. Only looked up.
    var principals: Set<UInt64>?
    // Both only looked up, never walked.
    private var open: Set<UInt64> = []
    /// The connections whose clients don't read their answers; a subset of `open`.
    private var blocked: Set<UInt64> = []
    /// The size of the answers to reads that wait for large details. Only looked up.
    private var owed: [UInt64: Int] = [:]
    var sessions = PresentedSessions()

    /// A connection can't show that it is blocked before it gets its answers, so it counts as blocked while this much waits.
    private static let maxOwedBytes = 1 << 20

    func contains(_ connection: UInt64) -> Bool { open.contains(connection) }
    func isBlocked(_ connection: UInt64) -> Bool { blocked.contains(connection) || owed[connection] ?? 0 > Self.maxOwedBytes }
    /// Whether the connection is open, and its client reads.
    func canReceive(_ connection: UInt64) -> Bool { open.contains(connection) && !blocked.contains(connection) }

    mutating func opened(_ connection: UInt64) { open.insert(connection) }

    mutating func closed(_ connection: UInt64) {
        open.remove(connection)
        blocked.remove(connection)
        sessions.forget(connection)
    }

    /// Ignored if the connection was closed meanwhile.
    mutating func block(_ connection: UInt64) { if open.contains(connection) { blocked.insert(connection) } }

    /// False if it was not blocked.
    mutating func unblock(_ connection: UInt64) -> Bool { blocked.remove(connection) != nil }

    mutating func owe(_ bytes: Int, to connection: UInt64) { owed[connection, default: 0] += bytes }

    /// Returns whether that has unblocked the connection.
    mutating func paid(_ bytes: Int, to connection: UInt64) -> Bool {
        let wasBlocked = isBlocked(connection)
        let rest = owed[connection, default: 0] - bytes
        owed[connection] = rest > 0 ? rest : nil
        return wasBlocked && !isBlocked(connection)
    }

    func checkInvariants() { invariant(blocked.isSubset(of: open), "a closed connection is blocked") }
}
