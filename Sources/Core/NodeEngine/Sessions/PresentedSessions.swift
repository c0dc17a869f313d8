import BoardState

/// Maps the session numbers that clients use on their connections to the cluster's sessions.
///
/// A client presents a session's token once on a connection, and its frames then carry the connection's own number. So guessing
/// a number does not give access to a session, and the cluster's numbers can be shown and logged.
struct PresentedSessions: Sendable {
    private struct Name: Hashable, Sendable {
        let connection: UInt64
        let local: UInt64
    }

    private struct Presented: Sendable {
        let key: SessionKey
        /// The cluster's number of the session, once it was looked up. It is never reused for another session.
        var number: UInt64?
    }

    // Only looked up, never walked.
    private var sessions = SplitDictionary<Name, Presented>()
    private var locals: [UInt64: [UInt64]] = [:]
    /// The last one asked for, since the next write is often in the same session.
    private var last: (name: Name, number: UInt64)?

    var count: Int { sessions.count }

    /// The client presents the session that `local` stands for. If the connection has too many, those that have ended are
    /// removed.
    mutating func present(
        _ key: SessionKey, as local: UInt64, on connection: UInt64, limit: Int, in machine: BoardMachine
    ) -> JobboardError? {
        let name = Name(connection: connection, local: local)
        if let known = sessions[name] {
            guard known.key == key else {
                return JobboardError(.invalidArgument, "\(local) stands for another session on this connection")
            }
            return nil
        }
        if locals[connection, default: []].count >= limit { forgetEnded(on: connection, in: machine) }
        guard locals[connection, default: []].count < limit else {
            return JobboardError(.overloaded, "this connection has reached its limit of \(limit) sessions")
        }
        sessions[name] = Presented(key: key)
        locals[connection, default: []].append(local)
        return nil
    }

    /// The cluster's number of a session, if it was looked up before. This is the usual case, and does not need the machine.
    mutating func number(of local: UInt64, on connection: UInt64) -> UInt64? {
        let name = Name(connection: connection, local: local)
        if let last, last.name == name { return last.number }
        guard let number = sessions[name]?.number else { return nil }
        last = (name, number)
        return number
    }

    /// Looks up the cluster's number; nil if no session was presented as `local`, or if it does not exist.
    mutating func lookUp(_ local: UInt64, on connection: UInt64, in machine: BoardMachine) -> UInt64? {
        let name = Name(connection: connection, local: local)
        guard let key = sessions[name]?.key, let number = machine.session(with: key) else { return nil }
        sessions[name]?.number = number
        return number
    }

    mutating func forget(_ connection: UInt64) {
        last = nil
        for local in locals.removeValue(forKey: connection) ?? [] {
            sessions[Name(connection: connection, local: local)] = nil
        }
    }

    private mutating func forgetEnded(on connection: UInt64, in machine: BoardMachine) {
        last = nil
        locals[connection]?.removeAll { local in
            let name = Name(connection: connection, local: local)
            guard let known = sessions[name], machine.session(with: known.key) == nil else { return false }
            sessions[name] = nil
            return true
        }
    }
}
