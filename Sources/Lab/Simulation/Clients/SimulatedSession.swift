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
    mutating func ended() {
        token = nil
        isOpen = false
    }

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
