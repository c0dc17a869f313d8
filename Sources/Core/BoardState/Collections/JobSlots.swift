/// The jobs, in numbered slots that are reused. Slot numbers differ between nodes: outcomes, events and orders must not depend on
/// them.
struct JobSlots: Sendable {
    private var records = Pages<JobRecord>()
    private var free = Pages<Int32>()
    private(set) var index = JobIndex()
    /// The accounted size of all jobs (`StateCost`): on boards, in the trash and remembered.
    var bytes = 0

    /// The number of slots, in use or free.
    var capacity: Int32 { Int32(records.count) }
    /// The number of jobs.
    var count: Int { records.count - free.count }

    subscript(slot: Int32) -> JobRecord {
        @inline(__always) get { records[Int(slot)] }
        @inline(__always) _modify { yield &records[Int(slot)] }
    }

    /// The slot of a job; nil if there is none. An id is unique on its board only.
    @inline(__always)
    func find(_ id: JobID, on board: Int32) -> Int32? {
        index.slot(board, id) { self[$0].id == id && self[$0].board == board }
    }

    /// Precondition: its board has no job with this id.
    mutating func insert(_ record: consuming JobRecord) -> Int32 {
        let slot = free.popLast() ?? capacity
        index.insert(record.board, record.id, slot: slot)
        if slot < capacity { self[slot] = record } else { records.append(record) }
        return slot
    }

    mutating func remove(_ slot: Int32) {
        index.remove(self[slot].board, self[slot].id, slot: slot)
        self[slot] = JobRecord.vacant
        free.append(slot)
    }
}
