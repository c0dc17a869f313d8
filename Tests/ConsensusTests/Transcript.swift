@testable import Consensus

/// Describes what replicas do, one line for each action.
struct Transcript {
    private(set) var lines: [String] = []
    /// Why each node was without a leader for the first time since the last `take`.
    private(set) var losses: [NodeID: LeaderChangeReason] = [:]

    mutating func note(_ output: ReplicaOutput, by replica: Replica) {
        let id = replica.id
        switch output {
        case .persist(let write): lines.append("\(id) writes \(Self.text(write))")
        case .send(let to, let message): lines.append("\(id) -> \(to) \(Self.text(message))")
        case .load(let peer, let from, _): lines.append("\(id) loads from \(from) for \(peer)")
        case .committed(let index): lines.append("\(id) commits \(index)")
        case .readReady(let read, let index): lines.append("\(id) may answer read \(read) at \(index)")
        case .readFailed(let read): lines.append("\(id) fails read \(read)")
        case .leader(let leader, let term, let reason):
            if leader == nil, losses[id] == nil { losses[id] = reason }
            lines.append(leader.map { "\(id) sees \($0) lead term \(term)" } ?? "\(id) knows no leader in term \(term)")
        case .fetchSnapshot(let snapshot, let peer):
            lines.append("\(id) fetches the snapshot at \(snapshot.index), first from \(peer)")
        case .install(let snapshot): lines.append("\(id) installs the snapshot at \(snapshot.index)")
        case .reconfigured: lines.append("\(id) uses \(Self.text(replica.configuration))")
        case .halt(let reason): lines.append("\(id) HALTS: \(reason)")
        }
    }

    mutating func add(_ line: String) {
        lines.append(line)
    }

    mutating func take() -> [String] {
        defer {
            lines = []
            losses = [:]
        }
        return lines
    }

    static func text(_ configuration: Configuration) -> String {
        let lists = [
            ("voters", configuration.voters), ("old voters", configuration.oldVoters), ("wanted", configuration.wanted),
            ("learners", configuration.learners.map(\.id)), ("leaving", configuration.leaving),
            ("removed", configuration.removed),
        ]
        let parts = lists.filter { !$1.isEmpty }.map { name, nodes in ([name] + nodes.map { "\($0)" }).joined(separator: " ") }
        return "configuration \(configuration.index): " + parts.joined(separator: ", ")
    }

    private static func text(_ write: LogWrite) -> String {
        var parts: [String] = []
        if let state = write.hardState { parts.append("term \(state.term) vote \(state.vote.map { "\($0)" } ?? "-")") }
        if let from = write.truncateFrom { parts.append("truncate from \(from)") }
        if let reset = write.reset { parts.append("log reset after \(reset.index)/\(reset.term)") }
        if !write.entries.isEmpty { parts.append("entries \(text(write.entries))") }
        return "#\(write.number) " + parts.joined(separator: ", ")
    }

    static func text(_ entries: [Entry]) -> String {
        entries.map { "\($0.index)/\($0.term)" }.joined(separator: " ")
    }

    private static func text(_ message: Message) -> String {
        switch message {
        case .preVote(let m): "pre-vote? term \(m.term) last \(m.lastIndex)/\(m.lastTerm)"
        case .preVoteReply(let m): "pre-vote \(m.granted ? "yes" : "no") term \(m.askedTerm) (own \(m.term))"
        case .requestVote(let m):
            "vote?\(m.isLeadershipTransfer ? " for leadership transfer" : "") term \(m.term) last \(m.lastIndex)/\(m.lastTerm)"
        case .requestVoteReply(let m): "vote \(m.granted ? "yes" : "no") term \(m.term)"
        case .appendEntries(let m):
            "append term \(m.term) after \(m.previousIndex)/\(m.previousTerm)"
                + (m.entries.isEmpty ? "" : " entries \(text(m.entries))") + " commit \(m.commit)"
        case .appendEntriesReply(let m):
            switch m.result {
            case .durable(let index): "durable \(index) term \(m.term)"
            case .conflict(let at, let hint, let hintTerm): "conflict at \(at), try \(hint)/\(hintTerm), term \(m.term)"
            case .installing(let pieces): "installing, \(pieces) pieces, term \(m.term)"
            }
        case .heartbeat(let m): "heartbeat term \(m.term) round \(m.round) commit \(m.commit)"
        case .heartbeatReply(let m):
            "alive term \(m.term) round \(m.round) durable \(m.durable)"
                + (m.headroom == .ample ? "" : " headroom \(m.headroom.description)")
        case .readIndex(let m): "read index? term \(m.term)"
        case .readIndexReply(let m): "read index \(m.index) term \(m.term)"
        case .snapshotOffer(let m): "offer of the snapshot at \(m.snapshot.index)/\(m.snapshot.last.term) term \(m.term)"
        case .timeoutNow(let m): "timeout now, term \(m.term) last \(m.lastIndex)"
        case .health(let m): "health term \(m.term)"
        }
    }
}
