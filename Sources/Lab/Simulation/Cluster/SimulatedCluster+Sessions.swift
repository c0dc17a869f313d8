import BoardState
import Consensus
import NodeEngine
import WireFormat

extension SimulatedCluster {
    /// Heartbeats come on connections of their own: the clients' numbers plus this offset.
    private static let heartbeatConnections: UInt64 = 250

    /// Gives the clients sessions that own claims.
    mutating func drawSessions() {
        let ttl = 1000 + UInt32(random.below(500))
        for client in clients.indices {
            clients[client].owning = SimulatedSession(random: SplitMix64(seed: random.next()), ttl: ttl)
        }
        checker.sessions = SessionCheck(nodes: max(nodes.count, Self.maxNodes), ttl: UInt64(ttl), drift: plan.clockDrift)
    }

    mutating func beat(_ client: Int) {
        guard phase == .faulty, let (heartbeat, next) = clients[client].owning?.beat(at: time, nodes: nodes.count) else { return }
        queue.plan(.heartbeatTurn(client), at: next)
        guard let (number, token) = heartbeat, let node = clients[client].owning?.target else { return }
        var bytes: [UInt8] = []
        ClientCodec.append(.heartbeat(token), number: number, to: &bytes)
        queue.plan(
            .request(
                to: node, client: client, number: number, bytes: bytes, connection: UInt64(client) + Self.heartbeatConnections),
            at: time + 1 + plan.delay)
    }

    /// The client of a heartbeat's connection; nil for another connection.
    func heartbeatClient(of connection: UInt64) -> Int? {
        guard (Self.heartbeatConnections..<Self.lateConnections).contains(connection) else { return nil }
        return Int(connection - Self.heartbeatConnections)
    }

    /// A node answers a heartbeat. What it promises counts from here on, whether the client learns it or not.
    mutating func heartbeatAnswered(_ client: Int, _ number: UInt64, _ response: Response) throws(Violation) {
        guard let sentAt = clients[client].owning?.answered(number) else { return }
        switch response {
        case .alive(let session, _, let fences, let jobs):
            guard jobs.count == fences.count else { throw Violation("a heartbeat does not name the job of each claim") }
            report.coverage.add(.heartbeats)
            try checker.sessions?.promised(session, heartbeatFrom: sentAt)
        case .elsewhere(let elsewhere):
            if let leader = elsewhere.addresses.first.flatMap({ Int($0) }) { clients[client].owning?.target = leader - 1 }
        case .failed(let error) where error.code == .sessionExpired: clients[client].owning?.ended()
        case .failed: break
        default: throw Violation("client \(client) got \(response) for a heartbeat")
        }
    }

    /// Called after each step of a node.
    mutating func checkSessions(_ effects: [EngineEffect], of engine: Engine, at node: Int, hasTicked: Bool, ledBefore: Bool)
        throws(Violation)
    {
        guard checker.sessions != nil else { return }
        if hasTicked { checker.sessions?.ticked(node, at: time) }
        guard engine.replica.isLeader else { return }
        if !ledBefore { checker.sessions?.leads(node, at: time) }
        for effect in effects {
            guard case .persist(let write) = effect else { continue }
            for entry in write.entries where entry.kind == .commands && entry.term == engine.replica.term {
                for session in ReferenceBoard.endedSessions(in: entry) {
                    try checker.sessions?.proposed(endOf: session, by: node, at: time)
                }
            }
        }
    }

    /// Called after entries were committed.
    mutating func checkEndedSessions() throws(Violation) {
        guard checker.sessions != nil else { return }
        for session in checker.takeEndedSessions() {
            report.coverage.add(.silentSessions)
            try checker.sessions?.ended(session, at: time)
        }
    }

    /// No client sends heartbeats any more, and there was a leader for longer than sessions may be silent. A late copy of a
    /// request may just have opened one again, which then gets its time.
    mutating func awaitEndOfSessions() throws {
        let deadline = time + 3_000_000
        while checker.reference.state.machine.owningSessionCount > 0, time < deadline { try advance(until: time + 50_000) }
        let left = checker.reference.state.machine.owningSessionCount
        guard left == 0 else { throw Violation("\(left) silent sessions still own claims, or could") }
    }
}
