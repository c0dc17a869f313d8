/// The sessions that own claims, in numbered slots that are reused. Slot numbers differ between nodes: outcomes, events and
/// orders must not depend on them.
struct OwningSessions: Sendable {
    private var slots = Pages<OwningSession>()
    private var free: [Int32] = []
    private var index = SplitDictionary<UInt64, Int32>()
    private var keys = SplitDictionary<SessionKey, Int32>()
    /// Their numbers, in the order in which they were opened.
    private(set) var numbers = SortedPages<UInt64>()
    /// The accounted size of all sessions with their claims and entities.
    private(set) var bytes = 0
    private(set) var entityCount = 0
    /// The length of all entities' texts.
    private(set) var entityBytes = 0
    /// The keys of the sessions that ended in the current block. Not part of the replicated state.
    var ended: [SessionKey] = []

    var count: Int { index.count }
    /// The number of slots, in use or free.
    var capacity: Int { slots.count }

    /// The session in a slot; its number is 0 if the slot is empty.
    subscript(slot: Int32) -> OwningSession { slots[Int(slot)] }

    func slot(of key: SessionKey) -> Int32? { keys[key] }
    func slot(of number: UInt64) -> Int32? { index[number] }

    mutating func add(_ session: OwningSession) {
        let slot: Int32
        if let reused = free.popLast() {
            slot = reused
            slots[Int(slot)] = session
        } else {
            slot = Int32(slots.count)
            slots.append(session)
        }
        index[session.number] = slot
        keys[session.key] = slot
        numbers.insert(session.number)
        bytes += session.accountedBytes
    }

    /// Removes a session that owns no claim any more, with its entities.
    mutating func remove(_ slot: Int32) {
        let session = slots[Int(slot)]
        guard session.claims.isEmpty else { fatalError("session \(session.number) ends and owns claims") }
        index[session.number] = nil
        keys[session.key] = nil
        numbers.remove(session.number)
        bytes -= session.accountedBytes
        for entity in session.entities { forget(entity) }
        slots[Int(slot)] = .vacant
        free.append(slot)
        ended.append(session.key)
    }

    mutating func claimed(_ job: Int32, fence: UInt64, by slot: Int32) {
        slots[Int(slot)].add(OwningSession.Claim(fence: fence, slot: job))
        bytes += StateCost.ownedClaim
    }

    /// A claim has ended.
    mutating func released(fence: UInt64, of number: UInt64) {
        guard let slot = index[number], slots[Int(slot)].removeClaim(fence: fence) else {
            fatalError("session \(number) does not own the claim with fence \(fence)")
        }
        bytes -= StateCost.ownedClaim
    }

    mutating func register(_ entity: Entity, in slot: Int32) {
        if let old = slots[Int(slot)].entity(entity.content.kind, entity.content.name) { forget(old) }
        slots[Int(slot)].add(entity)
        entityCount += 1
        entityBytes += entity.content.textBytes
        bytes += StateCost.entity + entity.content.textBytes
    }

    private mutating func forget(_ entity: Entity) {
        entityCount -= 1
        entityBytes -= entity.content.textBytes
        bytes -= StateCost.entity + entity.content.textBytes
    }
}
