import Primitives

/// The jobs of all boards.
struct JobSlots: Sendable {
    /// What is known of the details that are only referred to.
    struct Large: Sendable {
        /// Their length, which is not part of `JobSlots.bytes`.
        fileprivate(set) var bytes = 0
        /// The jobs that lack theirs.
        fileprivate(set) var held = SortedPages<OrderedJob>()
        var changes: DetailsChanges?
    }

    private var records = Pages<JobRecord>()
    private var texts = SharedTexts()
    private(set) var details = DetailsTable()
    private var free = Pages<Slot>()
    private(set) var index = JobIndex()
    /// The accounted size of all jobs (`StateCost`): on boards, in the trash and remembered.
    var bytes = 0
    /// The length of their results that have moved to the archive, which are not part of `bytes`.
    var movedResultBytes = 0
    var large = Large()

    /// All slots, in use or free.
    var indices: Range<Slot> { Slot(0)..<Slot(records.count) }
    /// The number of jobs.
    var count: Int { records.count - free.count }

    subscript(slot: Slot) -> JobRecord {
        @inline(__always) get { records[slot.offset] }
        @inline(__always) _modify { yield &records[slot.offset] }
    }

    /// The slot of a job; nil if there is none. An id is unique on its board only.
    @inline(__always)
    func find(_ id: JobID, on board: BoardIndex) -> Slot? {
        index.slot(board, id) { self[$0].id == id && self[$0].board == board }
    }

    /// Precondition: its board has no job with this id. `key`: set if the details are large.
    /// `isPrefetched`: see `JobIndex.insert`.
    mutating func insert(
        _ record: consuming JobRecord, name: String, owner: String? = nil, details: [UInt8], key: UInt64? = nil,
        isPrefetched: Bool = false
    ) -> Slot {
        let slot = free.popLast() ?? Slot(records.count)
        index.insert(record.board, record.id, slot: slot, isPrefetched: isPrefetched)
        record.nameNumber = texts.add(name)
        if let owner { record.ownerNumber = texts.add(owner) }
        // A job from a snapshot has its reference already.
        if record.hasLargeDetails { large.bytes += Int(details.withUnsafeBytes { DetailsReference(bytes: $0).length }) }
        if slot.offset < records.count { self[slot] = consume record } else { records.append(consume record) }
        if let key { refer(to: details, key: key, in: slot) } else { self.details.put(details, in: slot) }
        return slot
    }

    mutating func remove(_ slot: Slot) {
        index.remove(self[slot].board, self[slot].id, slot: slot)
        texts.release(self[slot].nameNumber)
        if self[slot].hasOwner { texts.release(self[slot].ownerNumber) }
        if let reference = reference(of: slot) {
            forget(reference, of: slot)
            large.changes?.purged.append(reference)
        }
        _ = details.take(from: slot)
        if movedResultBytes > 0 { movedResultBytes -= self[slot].movedResultBytes }
        self[slot] = JobRecord.vacant
        free.append(slot)
    }

    /// Afterwards no job can be found by its id.
    mutating func dropIndex() { index = JobIndex() }

    // MARK: What a record does not hold

    @inline(__always)
    func name(of slot: Slot) -> String { texts[self[slot].nameNumber] }

    /// The owner of the current claim, or of the one that consumed the job.
    @inline(__always)
    func owner(of slot: Slot) -> String? { self[slot].hasOwner ? texts[self[slot].ownerNumber] : nil }

    @inline(__always)
    func job(_ slot: Slot, on board: String) -> Job {
        self[slot].job(on: board, name: name(of: slot), owner: owner(of: slot), details: details[slot])
    }

    /// The bytes of its name, its owner and its details.
    @inline(__always)
    func textBytes(of slot: Slot) -> Int {
        name(of: slot).utf8.count + (owner(of: slot)?.utf8.count ?? 0) + detailsBytes(of: slot)
    }

    /// The accounted size of the job, without large details.
    @inline(__always)
    func cost(of slot: Slot) -> Int {
        StateCost.job + textBytes(of: slot) - (self[slot].hasLargeDetails ? detailsBytes(of: slot) : 0) + self[slot].rareCost
    }

    /// The size of the job with only its name and details, as a board's limit counts it.
    @inline(__always)
    func baseCost(of slot: Slot) -> Int { StateCost.job + name(of: slot).utf8.count + detailsBytes(of: slot) }

    @inline(__always)
    func detailsBytes(of slot: Slot) -> Int { reference(of: slot).map { Int($0.length) } ?? details.count(of: slot) }

    /// Nil unless the job's details are large.
    @inline(__always)
    func reference(of slot: Slot) -> DetailsReference? {
        guard self[slot].hasLargeDetails else { return nil }
        var reference: DetailsReference?
        details.withBytes(of: slot) { reference = DetailsReference(bytes: $0) }
        return reference
    }

    /// Precondition: the job has no owner.
    mutating func claim(_ slot: Slot, by who: String, fence: UInt64, until end: ClaimEnd, at now: JobTimestamp) {
        let owner = texts.add(who)
        self[slot].claim(by: owner, fence: fence, until: end, at: now)
    }

    /// Ends the job's claim, if it has one.
    mutating func release(_ slot: Slot, to state: JobState, at now: JobTimestamp) {
        if self[slot].hasOwner { texts.release(self[slot].ownerNumber) }
        self[slot].release(to: state, at: now)
    }

    /// Leaves the job without details. If they were large, it returns their reference and its length, as a `Job` has them.
    mutating func takeDetails(of slot: Slot) -> (bytes: [UInt8], referenced: UInt32) {
        let reference = reference(of: slot)
        let taken = details.take(from: slot)
        if let reference {
            forget(reference, of: slot)
            large.changes?.ended.append(reference)
        } else {
            bytes -= taken.count
        }
        return (taken, reference?.length ?? 0)
    }

    /// `key`: set if the new details are large.
    mutating func replaceDetails(of slot: Slot, with new: [UInt8], key: UInt64?) {
        _ = takeDetails(of: slot)
        if let key { return refer(to: new, key: key, in: slot) }
        details.put(new, in: slot)
        bytes += new.count
    }

    /// Precondition: that is a change, and the job has large details.
    mutating func setHeld(_ isHeld: Bool, _ slot: Slot) {
        self[slot].lacksDetails = isHeld
        let job = OrderedJob(position: self[slot].position, slot: slot)
        if isHeld { large.held.insert(job) } else { large.held.remove(job) }
    }

    private mutating func refer(to bytes: [UInt8], key: UInt64, in slot: Slot) {
        let new = LargeDetails(key: key, bytes: bytes)
        details.put(new.reference.bytes, in: slot)
        self[slot].hasLargeDetails = true
        large.bytes += bytes.count
        large.changes?.added.append(new)
    }

    private mutating func forget(_ reference: DetailsReference, of slot: Slot) {
        if self[slot].lacksDetails { setHeld(false, slot) }
        self[slot].hasLargeDetails = false
        large.bytes -= Int(reference.length)
    }
}
