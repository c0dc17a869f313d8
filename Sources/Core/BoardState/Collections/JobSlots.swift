/// The jobs of all boards.
struct JobSlots: Sendable {
    private var records = Pages<JobRecord>()
    private var texts = SharedTexts()
    private(set) var details = DetailsTable()
    private var free = Pages<Slot>()
    private(set) var index = JobIndex()
    /// The accounted size of all jobs (`StateCost`): on boards, in the trash and remembered.
    var bytes = 0
    /// The length of their results that have moved to the archive, which are not part of `bytes`.
    var movedResultBytes = 0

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

    /// Precondition: its board has no job with this id. `isPrefetched`: see `JobIndex.insert`.
    mutating func insert(
        _ record: consuming JobRecord, name: String, owner: String? = nil, details: [UInt8], isPrefetched: Bool = false
    ) -> Slot {
        let slot = free.popLast() ?? Slot(records.count)
        index.insert(record.board, record.id, slot: slot, isPrefetched: isPrefetched)
        record.nameNumber = texts.add(name)
        if let owner { record.ownerNumber = texts.add(owner) }
        self.details.put(details, in: slot)
        if slot.offset < records.count { self[slot] = record } else { records.append(record) }
        return slot
    }

    mutating func remove(_ slot: Slot) {
        index.remove(self[slot].board, self[slot].id, slot: slot)
        texts.release(self[slot].nameNumber)
        if self[slot].hasOwner { texts.release(self[slot].ownerNumber) }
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
        name(of: slot).utf8.count + (owner(of: slot)?.utf8.count ?? 0) + details.count(of: slot)
    }

    /// The accounted size of the job.
    @inline(__always)
    func cost(of slot: Slot) -> Int { StateCost.job + textBytes(of: slot) + self[slot].rareCost }

    /// The accounted size of the job with only its name and details.
    @inline(__always)
    func baseCost(of slot: Slot) -> Int { StateCost.job + name(of: slot).utf8.count + detailsBytes(of: slot) }

    @inline(__always)
    func detailsBytes(of slot: Slot) -> Int { details.count(of: slot) }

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

    /// Leaves the job without details.
    mutating func takeDetails(of slot: Slot) -> [UInt8] {
        let taken = details.take(from: slot)
        bytes -= taken.count
        return taken
    }

    mutating func replaceDetails(of slot: Slot, with new: [UInt8]) {
        _ = takeDetails(of: slot)
        details.put(new, in: slot)
        bytes += new.count
    }
}
