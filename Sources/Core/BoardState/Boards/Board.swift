/// A board's name and counters, and the index of its ready jobs by name.
struct Board: Sendable {
    struct FlowCounts: Sendable, Equatable {
        var groups = 0
        var pausedGroups = 0
        var sharedLimits = 0
        var schedules = 0
        /// Ready jobs that their groups' own policies and pauses hold back.
        var limited = 0
        /// Unclaimed jobs that wait for other jobs.
        var dependent = 0
        /// Unclaimed jobs that wait for their steps, and those that wait for a worker that can see them.
        var suspended = 0
        var setAside = 0
        /// Jobs that workers couldn't go on with.
        var held = 0
    }

    /// The size of the unclaimed and claimed jobs. Snapshots leave it out, since it follows from the jobs.
    struct Bytes: Sendable, Equatable {
        /// Their accounted size, without the names of their owners.
        var all = 0
        /// The `baseCost` of those that a step has posted. It leaves out steps, which would otherwise keep children out.
        var children = 0
        /// The `baseCost` of the jobs that no step has posted. Follow-ups are judged by it.
        var others = 0
        /// The part of `all` that belongs to jobs with a rank.
        var ranked = 0
        /// The part of `all` that is large details.
        var large = 0

        /// `sign`: 1 for a job that is added, -1 for one that is removed.
        @inline(__always)
        mutating func count(_ slot: Slot, of slots: borrowing JobSlots, _ sign: Int) {
            let baseCost = slots.baseCost(of: slot)
            let rareCost = slots[slot].rareCost
            if slots[slot].hasLargeDetails { large += sign * slots.detailsBytes(of: slot) }
            all += sign * (baseCost + rareCost)
            if slots[slot].rank > 0 { ranked += sign * (baseCost + rareCost) }
            if slots[slot].workflow?.values.caller != nil { children += sign * baseCost } else { others += sign * baseCost }
        }
    }

    /// When old finished jobs are next removed.
    struct Cleanup: Sendable {
        /// When a board with its own memory forgets some, in milliseconds of log time; nil if there is no reason yet.
        var memoryEnd: Int64?
        /// Nil if nothing is in the trash, or if it stays there for good.
        var sweep: TrashSweep?
    }

    let name: String
    var counts = StateCounts()
    var bytes = Bytes()
    /// The number of complete jobs that are still remembered.
    var remembered = 0
    /// The number of jobs that wait neither for a time nor for other jobs.
    var ready = 0
    var flow = FlowCounts()
    /// The number of keys that are held until a certain time.
    var timedKeys = 0
    /// When a job of the board was last claimed.
    var lastClaim: JobTimestamp?
    /// The ready jobs by name; nil until a claim asks for a name.
    var names: NameIndex?
    /// The ready jobs whose names are not paused; nil if no name is paused.
    var unpaused: NameIndex?
    /// Nil for most boards.
    var policy: BoardPolicy?
    /// Its complete jobs: those within its own or the shared limits, and those that only their dependants keep.
    var completed = CompletedMemory()
    var pinned = CompletedMemory()
    /// The board has a turn in `DeferredQueue`.
    var hasDeferredWork = false
    var cleanup = Cleanup()

    init(name: String) {
        self.name = name
    }

    /// Nothing is left to keep the board for: no job on it, in the trash or remembered, no key, and nothing that was set for
    /// it.
    var isEmpty: Bool {
        remembered == 0 && counts.unclaimed == 0 && counts.claimed == 0 && counts.trashed == 0
            && timedKeys == 0 && !hasDeferredWork && flow.schedules == 0 && flow.pausedGroups == 0 && flow.sharedLimits == 0
            && !(policy?.values.keepsBoard ?? false)
    }

    /// The value at an unused index. No board has an empty name.
    static let vacant = Board(name: "")

    var hasNames: Bool { names != nil }
    var hasUnpaused: Bool { unpaused != nil }
    var hasIndexes: Bool { names != nil || unpaused != nil }
}

extension Board {
    /// The indexes that are built step by step.
    enum IndexKind: CaseIterable {
        case names
        case unpaused
    }

    subscript(index: IndexKind) -> NameIndex? {
        _read {
            switch index {
            case .names: yield names
            case .unpaused: yield unpaused
            }
        }
        _modify {
            switch index {
            case .names: yield &names
            case .unpaused: yield &unpaused
            }
        }
    }

    var hasWholeIndexes: Bool { names?.isComplete ?? true && unpaused?.isComplete ?? true }
}

extension StateCounts {
    /// Counts a state change; `old` is nil for a new job.
    mutating func move(from old: JobState?, to new: JobState) {
        if let old { self[old] -= 1 }
        self[new] += 1
    }
}

/// The jobs of one board and priority, in the orders that claims and listings need.
struct Lane: Sendable {
    /// The ready jobs without a group, by their places.
    var ready = JobOrder()
    /// The unclaimed and claimed jobs.
    var onBoard = JobOrder()
    /// The claims whose start is known, by their fences, and so the oldest first. A claimed job never changes its lane.
    var claims = JobOrder()
    var trash = JobOrder()
    /// The complete jobs that are remembered.
    var complete = JobOrder()
}
