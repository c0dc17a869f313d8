import BoardRules
import DequeModule
import HeapModule

/// What the commands of 8e58e42 did. A command that it refused changes nothing.
extension OldBoards {
    private static let defaultLease: UInt32 = 30_000
    private static let maxBoards = 65_536
    private static let claimAnswerBytes = 4 << 20
    private static let postAnswerBytes = 5 << 20
    private static let maxCompleted = (jobs: 16_384, bytes: 64 << 20)

    // MARK: Posts

    /// The jobs of a post that are new; nil if the post is refused. `leaving`: a job that the same command consumes, whose key is
    /// therefore free.
    func plan(_ posted: [NewJob], on board: String, leaving: JobID? = nil) -> [NewJob]? {
        var new: [NewJob] = []
        // What each id and each new key of this post adds to the answer.
        var ids = [JobID: (job: NewJob, bytes: Int)]()
        var newKeys = [String: Int]()
        var total = 0
        for job in posted {
            let bytes: Int
            if let earlier = ids[job.id] {
                guard earlier.job == job else { return nil }
                bytes = earlier.bytes
            } else if let known = jobs[job.id] {
                guard known.content == job.content(on: board) else { return nil }
                bytes = Self.answerBytes(known.job)
            } else if let key = job.key, let holder = keys[Place(board: board, name: key)], holder != leaving {
                bytes = Self.answerBytes(self[holder].job)
            } else if let key = job.key, let earlier = newKeys[key] {
                bytes = earlier
            } else {
                bytes = job.details.count
                if let key = job.key { newKeys[key] = bytes }
                new.append(job)
            }
            ids[job.id] = (job, bytes)
            total += bytes
        }
        let hasBoard = new.isEmpty || consumed[board] != nil || consumed.count < Self.maxBoards
        return hasBoard && (posted.count == 1 || total <= Self.postAnswerBytes) ? new : nil
    }

    mutating func insert(_ new: NewJob, on board: String) {
        func later(_ milliseconds: UInt64) -> JobTimestamp { now.adding(milliseconds: Int64(clamping: milliseconds)) }
        let rare = RareFields.changing(nil) {
            $0.book = new.book
            $0.key = new.key
            $0.leaseMilliseconds = new.leaseMilliseconds
            $0.maxFailures = new.failureLimit
            $0.notBefore = new.delayMilliseconds.map(later) ?? new.notBefore
            $0.expiresOn = new.expiresAfterMilliseconds.map(later)
        }
        let job = Job(
            id: new.id, board: board, name: new.name, details: new.details, priority: new.priority, createdOn: now,
            position: lastPosition + 1, lastModified: now, rare: rare)
        consumed[board, default: 0] += 0
        jobs[job.id] = Record(job: job, content: new.content(on: board), expiryArmed: job.expiresOn != nil)
        if let key = job.key { keys[Place(board: board, name: key)] = job.id }
        becomeReadyOrWait(job.id)
        if let time = job.expiresOn { arm(.expiry, time, job.id) }
        emit(.posted, job)
    }

    // MARK: Claims

    mutating func take(_ id: JobID, who: String, lease: UInt32?) {
        lastFence += 1
        self[id].isReady = false
        self[id].job.state = .claimed
        self[id].job.owner = who
        self[id].job.fence = lastFence
        if self[id].job.claimCount < .max { self[id].job.claimCount += 1 }
        startLease(id, lease)
        emit(.claimed, self[id].job)
    }

    /// Returns false if there was nothing to claim.
    mutating func claimNext(_ query: OldCommand.ClaimQuery) -> Bool {
        var count = 0
        var bytes = 0
        for priority in JobPriority.allCases where query.priorities.isEmpty || query.priorities.contains(priority) {
            let place = Place(board: query.board, priority: priority, name: query.name)
            while count < query.count, bytes < Self.claimAnswerBytes, let next = queues[place]?.popMin() {
                guard let record = jobs[next.job], record.isReady, record.job.position == next.position else { continue }
                count = count + 1
                bytes = bytes + Self.answerBytes(record.job)
                take(next.job, who: query.who, lease: query.lease)
            }
        }
        return count > 0
    }

    func isHeld(_ claim: OldCommand.Claim) -> Bool {
        guard let job = jobs[claim.job]?.job else { return false }
        return job.state == .claimed && job.owner == claim.who && (claim.fence == nil || claim.fence == job.fence)
    }

    mutating func extend(_ id: JobID, lease: UInt32?) {
        startLease(id, lease)
        emit(.extended, self[id].job)
    }

    private mutating func startLease(_ id: JobID, _ lease: UInt32?) {
        let end = now.adding(milliseconds: Int64(lease ?? self[id].job.leaseMilliseconds ?? Self.defaultLease))
        self[id].job.claimEnd = .lease(until: end)
        self[id].job.lastModified = now
        arm(.lease, end, id)
    }

    mutating func abandon(_ id: JobID, delay asked: UInt64?, failure: String?) {
        let held = self[id].job
        var delay = asked
        if let failure {
            let failures = held.failureCount == .max ? .max : held.failureCount + 1
            self[id].job.failureCount = failures
            self[id].job.rare = RareFields.changing(held.rare) { $0.lastFailure = failure }
            if let most = held.rare?.values.maxFailures, failures >= most {
                release(id, to: .trashed)
                return emit(.trashed, held, failure: failure)
            }
            delay = asked ?? min(300_000, 1000 << UInt64(min(failures - 1, 16)))
        }
        release(id, to: .unclaimed)
        if let delay {
            let time = now.adding(milliseconds: Int64(clamping: delay))
            self[id].job.rare = RareFields.changing(self[id].job.rare) { $0.notBefore = time }
        }
        becomeReadyOrWait(id)
        emit(failure == nil ? .abandoned : .failed, held, failure: failure)
    }

    mutating func consume(_ id: JobID, result: [UInt8]?, followUps: [NewJob]) {
        let held = self[id].job
        guard let new = plan(followUps, on: held.board, leaving: id) else { return }
        release(id, to: .complete)
        self[id].job.details = []
        if let result { self[id].job.rare = RareFields.changing(held.rare) { $0.result = result } }
        consumed[held.board, default: 0] += 1
        emit(.consumed, held)
        remember(id)
        for job in new { insert(job, on: held.board) }
    }

    /// Adds a complete job to those that are remembered, and forgets the oldest if there are too many.
    mutating func remember(_ id: JobID) {
        completed.jobs.append(id)
        completed.bytes += Self.memoryBytes(self[id].job)
        while completed.jobs.count > Self.maxCompleted.jobs || completed.bytes > Self.maxCompleted.bytes,
            let oldest = completed.jobs.popFirst().flatMap({ jobs.removeValue(forKey: $0) })
        {
            completed.bytes -= Self.memoryBytes(oldest.job)
        }
    }

    // MARK: Sizes

    /// The old fields are a subset of today's, so `textBytes` counts the same.
    private static func memoryBytes(_ job: Job) -> Int { 256 + job.name.utf8.count + (job.rare?.values.textBytes ?? 0) }

    private static func answerBytes(_ job: Job) -> Int {
        128 + job.board.utf8.count + job.name.utf8.count + job.details.count + (job.owner?.utf8.count ?? 0)
            + (job.rare.map { 64 + $0.values.textBytes } ?? 0)
    }
}
