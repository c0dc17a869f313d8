import BoardState
import Consensus
import WireFormat

/// Sessions that own claims: their heartbeats, and the end of those that are silent.
extension Engine {
    /// Records the heartbeat, and answers it as a fresh read: only a node that still leads may say that the session lives.
    mutating func takeHeartbeat(_ token: SessionToken, _ client: ClientReference) {
        guard leader.term > 0 else { return redirectToLeader(client) }
        let key = settings.sessionKey(token)
        if let (session, slot) = liveSession(key) { leader.heartbeats.heard(session, in: slot, at: turn.now.monotonic) }
        takeRead(.heartbeat(key, term: leader.term), client)
    }

    private func liveSession(_ key: SessionKey) -> (session: BoardMachine.LiveSession, slot: Int)? {
        guard let slot = state.machine.owningSessionSlot(of: key), let session = state.machine.liveSession(in: slot) else {
            return nil
        }
        return (session, slot)
    }

    /// The answer to a heartbeat after a read round that began when it had arrived.
    ///
    /// If the session's end is proposed, it will be applied here or the next leader decides: either way the session must not
    /// count on its claims.
    func answerHeartbeat(_ key: SessionKey) -> Response {
        guard let (session, slot) = liveSession(key), !leader.heartbeats.isExpiring(session.number, in: slot) else {
            return .failed(BoardMachine.owningSessionExpired)
        }
        return .alive(
            session: session.number, milliseconds: session.ttlMilliseconds, fences: state.machine.fences(ofSessionIn: slot),
            jobs: state.machine.jobs(ofSessionIn: slot))
    }

    /// Proposes the end of sessions that were silent for too long, or whose principal can no longer log in.
    mutating func expireSilentSessions() {
        guard mayPropose else { return leader.heartbeats.interrupt() }
        leader.heartbeats.tick(at: turn.now.monotonic, in: state.machine)
        guard mayPropose(for: .sessionExpiry) else { return }
        let silent = leader.heartbeats.silentSessions(
            at: turn.now.monotonic, in: state.machine, slots: settings.watchedSessions, claims: settings.claimedJobs,
            principals: connections.principals)
        if !silent.isEmpty { propose(silent.map { .expireSession($0) }, for: .sessionExpiry) }
    }

    /// A page of the sessions, with what this node knows of their silence if it leads.
    func sessions(after number: UInt64, limit: UInt32) -> SessionsPage {
        var page = state.machine.sessions(after: number, limit: Int(min(limit, settings.limits.pageSessions)))
        guard leader.term > 0 else { return page }
        for index in page.sessions.indices {
            let number = page.sessions[index].number
            guard let slot = state.machine.owningSessionSlot(of: number) else { continue }
            page.sessions[index].silentMilliseconds = leader.heartbeats.silence(of: number, in: slot, at: turn.now.monotonic)
        }
        return page
    }
}
