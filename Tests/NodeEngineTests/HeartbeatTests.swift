import BoardState
import Consensus
import Testing
import WireFormat

@testable import NodeEngine

/// Sessions that own claims, as their leader hears them.
@Suite struct HeartbeatTests {
    private static let token = SessionToken(high: 7, low: 9)
    private static let secret = SessionKey(high: 7, low: 9)

    /// A node with a session of this time to live that has claimed a job.
    private func claimed(ttl: UInt32 = 2000) throws -> LoneEngine {
        var node = try LoneEngine()
        try node.turn([node.write(.openOwningSession(Self.secret, who: "w", ttlMilliseconds: ttl)), node.post()])
        try node.turn([node.write(.claimNext(ClaimNext(board: "default", who: "w", session: Self.secret)))])
        try #require(node.takeReplies().last?.claimed?.count == 1)
        // The leader notices the session.
        try node.tick()
        return node
    }

    private func isAlive(_ node: inout LoneEngine) throws -> Bool {
        try node.turn([node.request(1, .heartbeat(Self.token))])
        guard let reply = node.takeReplies().last else { throw JobboardError(.internal, "no answer") }
        switch reply.response {
        case .alive: return true
        case .failed(let error) where error.code == .sessionExpired: return false
        default: throw JobboardError(.internal, "\(reply.response)")
        }
    }

    private func claims(_ node: LoneEngine) -> Int { node.engine.state.machine.totals(state: .claimed) }

    @Test func `a session ends once its principal can't log in`() throws {
        var node = try LoneEngine()
        try node.turn([.principals([5, 6])])
        try node.turn([node.write(.openOwningSession(Self.secret, who: "w", ttlMilliseconds: 60_000, principal: 5)), node.post()])
        try node.turn([node.write(.claimNext(ClaimNext(board: "default", who: "w", session: Self.secret)))])
        for principals in [[5], nil, [6]] as [Set<UInt64>?] {
            #expect(claims(node) == 1)
            try node.turn([.principals(principals)])
            for _ in 0..<5 { try node.tick() }
        }
        #expect(claims(node) == 0)
    }

    @Test func `heartbeats keep a session's claims, and neither they nor silence in between are logged`() throws {
        var node = try claimed()
        let last = node.engine.replica.log.lastIndex
        for _ in 0..<60 {
            for _ in 0..<100 { try node.tick() }
            #expect(try isAlive(&node))
        }
        #expect(node.engine.replica.log.lastIndex == last && claims(node) == 1)
    }

    @Test func `a session that is silent for its time to live loses its claims, and no earlier`() throws {
        var node = try claimed()
        #expect(try isAlive(&node))
        for _ in 0..<199 { try node.tick() }
        #expect(claims(node) == 1)
        for _ in 0..<2 { try node.tick() }
        #expect(claims(node) == 0 && node.engine.state.machine.owningSessionCount == 0)
        #expect(try !isAlive(&node))
    }

    @Test func `a session whose end is proposed is not told that it lives`() throws {
        var node = try claimed()
        node.diskIsStalled = true
        for _ in 0..<250 { try node.tick() }
        #expect(claims(node) == 1, "its end is not committed yet")
        #expect(try !isAlive(&node))
        node.diskIsStalled = false
        try node.tick()
        #expect(claims(node) == 0)
    }

    @Test func `a leader that was suspended gives every session its full time again`() throws {
        var node = try claimed()
        try node.tick(60_000)
        for _ in 0..<199 { try node.tick() }
        #expect(claims(node) == 1)
        #expect(try isAlive(&node))
        try node.tick(400)
        for _ in 0..<150 { try node.tick() }
        #expect(claims(node) == 1, "a gap of less than a quarter of the shortest time to live is none")
        for _ in 0..<20 { try node.tick() }
        #expect(claims(node) == 0)
    }

    @Test func `a new leader counts silence from when it begins to lead`() throws {
        let machine = try claimed().engine.state.machine
        var heartbeats = Heartbeats()
        func silent(at time: UInt64) -> [UInt64] {
            heartbeats.tick(at: time, in: machine)
            return heartbeats.silentSessions(at: time, in: machine, slots: 10, claims: 10)
        }
        for time in stride(from: 5_000_000 as UInt64, through: 5_001_900, by: 100) { #expect(silent(at: time).isEmpty) }
        #expect(silent(at: 5_002_000).count == 1)
        #expect(silent(at: 5_002_100).isEmpty, "each end is proposed once")
    }

    @Test func `many sessions end in entries of bounded size`() throws {
        var node = try LoneEngine {
            $0.watchedSessions = 10
            $0.claimedJobs = 8
        }
        for number in 1...40 as ClosedRange<UInt64> {
            let secret = SessionKey(high: 8, low: number)
            try node.turn([
                node.write(.openOwningSession(secret, who: "w", ttlMilliseconds: 1000)), node.post(), node.post(),
            ])
            try node.turn([node.write(.claimNext(ClaimNext(board: "default", who: "w", count: 2, session: secret)))])
        }
        #expect(claims(node) == 80)
        var most = 0
        for _ in 0..<200 where claims(node) > 0 {
            let before = claims(node)
            try node.tick()
            most = max(most, before - claims(node))
        }
        #expect(claims(node) == 0 && (2...8).contains(most))
    }

    @Test func `clients can't end sessions, nor use one by the key that logs contain`() throws {
        var node = try claimed()
        let number = try #require(node.engine.state.machine.sessions(after: 0, limit: 1).sessions.first?.number)
        try node.turn([node.write(.expireSession(number))])
        guard case .failed(let error)? = node.takeReplies().last?.response else { return #expect(Bool(false)) }
        #expect(error.code == .forbidden && claims(node) == 1)
        try node.turn([node.write(.closeOwningSession(SessionKey(mixing: Self.token)))])
        #expect(claims(node) == 1)
        try node.turn([node.write(.closeOwningSession(Self.secret))])
        #expect(claims(node) == 0)
    }

    @Test func `a claim for a session that is gone is refused and not parked`() throws {
        var node = try LoneEngine()
        try node.turn([node.write(.claimNext(ClaimNext(board: "default", who: "w", session: Self.secret)), wait: 60_000)])
        guard case .outcome(.refused(let error))? = node.takeReplies().last?.response else { return #expect(Bool(false)) }
        #expect(error.code == .sessionExpired && error.reason == .owningSession)
    }

    @Test func `a list of sessions says how long each was silent`() throws {
        var node = try claimed(ttl: 60_000)
        #expect(try isAlive(&node))
        for _ in 0..<100 { try node.tick() }
        try node.turn([node.request(1, .read(.sessions(after: 0, limit: 10), fresh: true))])
        guard case .sessions(let page)? = node.takeReplies().last?.response else { return #expect(Bool(false)) }
        #expect(page.sessions.map(\.silence) == [.seconds(1)] && page.sessions.map(\.claims) == [1] && page.next == nil)
    }

    @Test func `the answer to a heartbeat names the claims, so that a worker misses one that was taken away`() throws {
        var node = try claimed()
        func fences() throws -> [UInt64] {
            try node.turn([node.request(1, .heartbeat(Self.token))])
            guard case .alive(_, 2000, let fences, _)? = node.takeReplies().last?.response else { return [0] }
            return fences
        }
        #expect(try fences() == [1])
        let job = try #require(node.engine.state.machine.jobs(JobsQuery(board: "default")).jobs.first)
        try node.turn([node.write(.release(board: "default", job: job.id, reason: "stuck", toTrash: false))])
        #expect(try fences() == [])
    }

    @Test(arguments: [true, false])
    func `the end of a session answers its waiting claims at once, and no others`(isClosed: Bool) throws {
        var node = try claimed()
        let owned = ClaimNext(board: "empty", who: "w", session: Self.secret)
        let claims = [owned, owned, ClaimNext(board: "empty", who: "other")]
        try node.turn(claims.map { node.write(.claimNext($0), wait: 50_000) })
        #expect(node.takeReplies().isEmpty)
        if isClosed { try node.turn([node.write(.closeOwningSession(Self.secret))]) }
        for _ in 0..<(isClosed ? 1 : 210) { try node.tick() }
        let codes = node.takeReplies().compactMap { reply in
            if case .outcome(.refused(let error)) = reply.response { error.code } else { nil }
        }
        #expect(codes == [.sessionExpired, .sessionExpired])
        #expect(node.engine.leader.claims.parked.count == 1)
    }

    @Test func `a node that does not lead sends heartbeats to the leader`() throws {
        var node = try LoneEngine(leads: false)
        try node.turn([.connectionOpened(1), node.request(1, .heartbeat(Self.token))])
        guard case .elsewhere? = node.takeReplies().last?.response else { return #expect(Bool(false)) }
    }
}
