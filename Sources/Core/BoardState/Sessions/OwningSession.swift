/// A session that owns claims and entities. It lives as long as its client sends heartbeats, which only the leader hears, and
/// ends when the log says so.
struct OwningSession: Sendable {
    /// A claim of the session.
    struct Claim: Sendable, Equatable {
        var fence: UInt64
        /// The slot of the job.
        var slot: Slot
    }

    /// 0 if the slot is empty.
    var number: UInt64
    /// The hash of the client's token.
    var key: SessionKey
    /// The name under which it was opened, for people. Its claims may have others.
    var who: String
    var ttlMilliseconds: UInt32
    var openedOn: JobTimestamp
    /// A hash of who opened it; 0 if that is not known.
    var principal: UInt64
    /// By fence, which is the order in which they were made.
    private(set) var claims: [Claim] = []
    /// By kind and name.
    private(set) var entities: [Entity] = []

    static let vacant = OwningSession(
        number: 0, key: SessionKey(high: 0, low: 0), who: "", ttlMilliseconds: 0, openedOn: JobTimestamp(milliseconds: 0))

    init(number: UInt64, key: SessionKey, who: String, ttlMilliseconds: UInt32, openedOn: JobTimestamp, principal: UInt64 = 0) {
        self.number = number
        self.key = key
        self.who = who
        self.ttlMilliseconds = ttlMilliseconds
        self.openedOn = openedOn
        self.principal = principal
    }

    mutating func add(_ claim: Claim) { claims.insert(claim, at: offset(of: claim.fence)) }

    /// False if the session has no claim with this fence.
    mutating func removeClaim(fence: UInt64) -> Bool {
        let offset = offset(of: fence)
        guard offset < claims.count, claims[offset].fence == fence else { return false }
        claims.remove(at: offset)
        return true
    }

    /// Where a claim with this fence is, or belongs: mostly at the end.
    private func offset(of fence: UInt64) -> Int {
        guard let last = claims.last, last.fence >= fence else { return claims.count }
        var low = 0
        var high = claims.count
        while low < high {
            let middle = (low + high) / 2
            if claims[middle].fence < fence { low = middle + 1 } else { high = middle }
        }
        return low
    }

    func entity(_ kind: String, _ name: String) -> Entity? {
        entities.first { $0.content.kind == kind && $0.content.name == name }
    }

    /// Adds an entity, in place of one of the same kind and name.
    mutating func add(_ entity: Entity) {
        let kind = entity.content.kind
        let name = entity.content.name
        entities.removeAll { $0.content.kind == kind && $0.content.name == name }
        let offset = entities.firstIndex { (kind, name) < ($0.content.kind, $0.content.name) } ?? entities.count
        entities.insert(entity, at: offset)
    }

    /// The accounted size of the session without its entities.
    var accountedBytes: Int { StateCost.owningSession + who.utf8.count + claims.count * StateCost.ownedClaim }
}
