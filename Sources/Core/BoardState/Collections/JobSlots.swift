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
        index.slot(board, id) { self[$0].job.id == id && self[$0].board == board }
    }

    /// Precondition: its board has no job with this id.
    mutating func insert(_ record: consuming JobRecord) -> Int32 {
        let slot = free.popLast() ?? capacity
        index.insert(record.board, record.job.id, slot: slot)
        if slot < capacity { self[slot] = record } else { records.append(record) }
        return slot
    }

    mutating func remove(_ slot: Int32) {
        index.remove(self[slot].board, self[slot].job.id, slot: slot)
        self[slot] = JobRecord.vacant
        free.append(slot)
    }
}

/// A job on the board, in the trash, or complete and remembered, with the machine's own data about it.
struct JobRecord: Sendable {
    var job: Job
    /// The hash of the posted content; see `NewJob.content(on:)`.
    var content: UInt64
    var board: Int32
    /// Whether the job can be claimed now. An unclaimed job that is not ready waits for its `notBefore`.
    var isReady = false
    /// Whether the job has an expiry timer. It has none any more if it was claimed when it would have expired.
    var expiryArmed = false
    /// Whether the job no longer holds its key, or holds it until a certain time.
    var keyIsFree = false
    /// The position of the job's last event, from which its history is followed; 0 before the first one.
    var lastEvent: UInt64

    init(job: Job, content: UInt64, board: Int32, lastEvent: UInt64 = 0) {
        self.job = job
        self.content = content
        self.board = board
        self.lastEvent = lastEvent
    }

    /// The content of an empty slot. No job has position 0.
    static let vacant = JobRecord(
        job: Job(
            id: JobID(high: 0, low: 0), board: "", name: "", details: [], priority: .normal,
            createdOn: JobTimestamp(milliseconds: 0), position: 0, lastModified: JobTimestamp(milliseconds: 0)),
        content: 0, board: -1)

    /// Whether the job is on the board without its key.
    var hasLostKey: Bool { keyIsFree && isOnBoard }

    var isOnBoard: Bool { job.position != 0 && (job.state == .unclaimed || job.state == .claimed) }
}
