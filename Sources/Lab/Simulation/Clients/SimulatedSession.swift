import BoardRules
import Consensus
import NodeEngine
import WireFormat

/// What a simulated client does with a session that owns claims: opens it, claims under it, sends heartbeats, falls silent and
/// closes it.
///
/// It has a random stream of its own, so that runs without such sessions stay as they are.
struct SimulatedSession {
    private var random: SplitMix64
    /// How long its sessions may be silent, in milliseconds.
    let ttl: UInt32
    /// The token of the session that is open or being opened; nil if there is none.
    private(set) var token: SessionToken?
    private(set) var isOpen = false
    /// What the present claim has in place of the session's key; nil if it asks for a lease. All copies of a request are alike,
    /// so this stays when the session ends.
    private(set) var secret: SessionKey?
    /// The fences of claims that a session owns or owned. Only looked up.
    private(set) var fences: Set<UInt64> = []
    /// It sends no heartbeats before this time, in microseconds.
    private var silentUntil: UInt64 = 0
    /// The node that it believes to lead.
    var target = 0
    /// When each heartbeat was sent, by request number. Only looked up.
    private var sent: [UInt64: UInt64] = [:]
    private var lastRequest: UInt64 = 0

    init(random: SplitMix64, ttl: UInt32) {
        self.random = random
        self.ttl = ttl
    }

    /// Opens a session if there is none, and closes it now and then.
    mutating func choose() -> SimulatedClient.Goal? {
        secret = nil
        if let token, isOpen {
            if random.below(3) > 0 { secret = SessionKey(high: token.high, low: token.low) }
            switch random.below(60) {
            case 0: return .closeOwning(token)
            case 1:
                let entity = NewEntity(kind: "worker", name: "w\(lastRequest % 2)")
                return .board(.register(entity, SessionKey(high: token.high, low: token.low)))
            default: return nil
            }
        }
        guard random.below(4) == 0 else { return nil }
        let new = SessionToken(high: random.next(), low: random.next())
        token = new
        return .openOwning(new, ttl: ttl)
    }

    mutating func chooseToDrain() { secret = nil }

    mutating func opened() { isOpen = token != nil }

    /// The client has closed the session, or was told that it has ended.
    mutating func ended() { (token, isOpen) = (nil, false) }

    mutating func got(_ claims: [Operation.Claim]) {
        if secret != nil { fences.formUnion(claims.map(\.fence)) }
    }

    /// The next heartbeat, or nil while it is silent; and when to think of it again, in microseconds.
    mutating func beat(at time: UInt64, nodes: Int) -> (heartbeat: (number: UInt64, SessionToken)?, next: UInt64) {
        let next = time + UInt64(ttl) * 250 + random.below(20_000)
        guard let token, isOpen, time >= silentUntil else { return (nil, next) }
        if random.below(12) == 0 {
            // Long enough for the session to end, mostly, or for the leader to be about to end it.
            silentUntil = time + UInt64(ttl) * (700 + random.below(900))
            return (nil, next)
        }
        // The last one was not answered.
        if sent[lastRequest] != nil { target = Int(random.below(UInt64(nodes))) }
        lastRequest += 1
        sent[lastRequest] = time
        return ((lastRequest, token), next)
    }

    /// When an answered heartbeat was sent; nil if it was answered before.
    mutating func answered(_ request: UInt64) -> UInt64? { sent.removeValue(forKey: request) }
}

extension SimulatedCluster {
    /// Heartbeats come on connections of their own: the clients' numbers plus this offset.
    private static let heartbeatConnections: UInt64 = 250

    /// In every third run clients have sessions that own claims.
    mutating func drawSessions(seed: UInt64) {
        var random = SplitMix64(seed: seed ^ 0x5e55_1045)
        guard random.below(3) == 0 else { return }
        let ttl = 1000 + UInt32(random.below(500))
        for client in clients.indices {
            clients[client].owning = SimulatedSession(random: SplitMix64(seed: random.next()), ttl: ttl)
        }
        checker.sessions = SessionCheck(nodes: nodes.count, ttl: UInt64(ttl), drift: plan.clockDrift)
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
        case .alive(let session, _, _):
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
