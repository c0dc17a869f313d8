/// The sessions that own claims.
struct OwningSessions: Sendable {
    private var slots = Pages<OwningSession>()
    private var free: [OwningSlot] = []
    private var index = SplitDictionary<UInt64, OwningSlot>()
    private var keys = SplitDictionary<SessionKey, OwningSlot>()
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
    subscript(slot: OwningSlot) -> OwningSession { slots[slot.offset] }

    func slot(of key: SessionKey) -> OwningSlot? { keys[key] }
    func slot(of number: UInt64) -> OwningSlot? { index[number] }

    mutating func add(_ session: OwningSession) {
        let slot: OwningSlot
        if let reused = free.popLast() {
            slot = reused
            slots[slot.offset] = session
        } else {
            slot = OwningSlot(slots.count)
            slots.append(session)
        }
        index[session.number] = slot
        keys[session.key] = slot
        numbers.insert(session.number)
        bytes += session.accountedBytes
    }

    /// Removes a session that owns no claim any more, with its entities.
    mutating func remove(_ slot: OwningSlot) {
        let session = slots[slot.offset]
        guard session.claims.isEmpty else { fatalError("session \(session.number) ends and owns claims") }
        index[session.number] = nil
        keys[session.key] = nil
        numbers.remove(session.number)
        bytes -= session.accountedBytes
        for entity in session.entities { forget(entity) }
        slots[slot.offset] = .vacant
        free.append(slot)
        ended.append(session.key)
    }

    mutating func claimed(_ job: Slot, fence: UInt64, by slot: OwningSlot) {
        slots[slot.offset].add(OwningSession.Claim(fence: fence, slot: job))
        bytes += StateCost.ownedClaim
    }

    /// A claim has ended.
    mutating func released(fence: UInt64, of number: UInt64) {
        guard let slot = index[number], slots[slot.offset].removeClaim(fence: fence) else {
            fatalError("session \(number) does not own the claim with fence \(fence)")
        }
        bytes -= StateCost.ownedClaim
    }

    mutating func register(_ entity: Entity, in slot: OwningSlot) {
        if let old = slots[slot.offset].entity(entity.content.kind, entity.content.name) { forget(old) }
        slots[slot.offset].add(entity)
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
