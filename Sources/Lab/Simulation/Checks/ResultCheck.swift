import BoardState

/// Checks what is promised of cancel, time limits, checkpoints, parents and finished jobs, on the board of `SimulatedResults`.
struct ResultCheck {
    private struct Known {
        /// Its parents, without the parts of a batch.
        var singles: [JobID] = []
        var isPart = false
        var isAfterGroup = false
        /// The offset in `parts` of one that its batch must have.
        var awaitedPart: Int?
        var position: UInt64 = 0
        var isLive = false
        var checkpoint: [UInt8]?
        var consume: JobEvent?
        var purgedAt = UInt64.max
    }

    // The order of these dictionaries is never used.
    private var jobs: [JobID: Known] = [:]
    private var claims: [JobID: (fence: UInt64?, end: JobTimestamp)] = [:]
    /// The fence of each job's last claim that was cancelled.
    private var cancelled: [JobID: UInt64] = [:]
    /// The jobs of the group, in posting order.
    private var parts: [JobID] = []
    /// Later purges leave marks.
    var lastPositionWithoutArchive: UInt64 = 0
    /// The jobs of earlier purges may return.
    var firstLastingPurge: UInt64 = 0
    /// A job that a bulk purge of the group should have taken. Only a loss of the archive excuses that.
    private(set) var missedByPurge: JobID?
    private var lastClaims = LastClaimCheck()

    /// A command that had an effect.
    mutating func take(_ command: Command, _ outcome: Outcome, _ coverage: inout Coverage) throws(Violation) {
        lastClaims.take(command, outcome)
        guard command.facts.board == SimulatedResults.board else { return }
        switch (command, outcome) {
        case (.post(_, let new), .posted): for job in new { add(job, poster: nil) }
        case (.consume(let claim, _, let new), .changed): for job in new { add(job, poster: claim.job) }
        case (.extend(let claim, _, _, let checkpoint?), .changed):
            jobs[claim.job]?.checkpoint = checkpoint.isEmpty ? nil : checkpoint
        case (.cancel, .changed(let job)):
            guard job.state == .trashed else { throw Violation("job \(job.id) is \(job.state.name) after it was cancelled") }
        case (_, .claimed(let claimed)):
            for job in claimed {
                guard job.checkpoint == jobs[job.id]?.checkpoint else {
                    throw Violation("job \(job.id) is claimed without its last checkpoint")
                }
                if job.checkpoint != nil { coverage.add(.checkpointsClaimed) }
            }
        default: break
        }
    }

    private mutating func add(_ job: NewJob, poster: JobID?) {
        var known = Known()
        known.isPart = job.group != nil
        known.isAfterGroup = job.afterGroup != nil
        for id in job.after where !known.singles.contains(id) { known.singles.append(id) }
        if let poster, known.singles.isEmpty, !known.isAfterGroup { known.singles = [poster] }
        jobs[job.id] = known
    }

    mutating func take(_ event: JobEvent, _ coverage: inout Coverage) throws(Violation) {
        try lastClaims.take(event)
        guard event.board == SimulatedResults.board else { return }
        if event.kind == .bulkDone, event.failure == nil, let start = event.bulk, missedByPurge == nil {
            missedByPurge = parts.first { jobs[$0]?.consume?.position ?? .max < start && jobs[$0]?.purgedAt == .max }
        }
        guard let id = event.job else { return }
        guard var job = jobs[id] else { throw Violation("event \(event.position) is of job \(id), which no command has posted") }
        if event.kind == .consumed || event.kind == .extended, let fence = cancelled[id], event.fence == fence {
            throw Violation("event \(event.position) uses fence \(fence) of job \(id), whose claim was cancelled")
        }
        switch event.kind {
        case .posted:
            job.position = event.position
            job.isLive = true
            if job.isAfterGroup, let last = parts.last, jobs[last]?.isLive == true { job.awaitedPart = parts.count - 1 }
            if job.isPart { parts.append(id) }
        case .claimed: claims[id] = (event.fence, event.time.adding(milliseconds: SimulatedResults.maxRun))
        case .abandoned, .failed, .leaseExpired, .consumed, .trashed:
            try endClaim(of: id, event, &coverage)
            job.isLive = event.kind != .consumed && event.kind != .trashed
            if event.kind == .consumed { job.consume = event }
        case .restored: job.isLive = true
        case .purged:
            job.purgedAt = event.position
            guard event.bulk != nil else { break }
            guard job.isPart, job.consume != nil else {
                throw Violation("event \(event.position) purges a job that doesn't match")
            }
            coverage.add(.finishedJobsPurged)
        default: break
        }
        jobs[id] = job
    }

    private mutating func endClaim(of id: JobID, _ event: JobEvent, _ coverage: inout Coverage) throws(Violation) {
        let claim = claims.removeValue(forKey: id)
        if event.failure == BoardMachine.cancelled {
            if let fence = claim?.fence { cancelled[id] = fence }
            coverage.add(.jobsCancelled)
        } else if event.failure == BoardMachine.ranTooLong, let claim {
            guard event.time >= claim.end else { throw Violation("event \(event.position) ends a claim before its max_run") }
            coverage.add(.runsTooLong)
        }
    }

    /// Called after each entry. Only a limited number of timers fire in one, so a claim may last while some are due.
    func checkTimeLimits(in machine: BoardMachine) throws(Violation) {
        guard let end = claims.values.map({ $0.end }).min(), end <= machine.now else { return }
        if let next = machine.nextDeadline, next <= machine.now { return }
        throw Violation("a claim has reached its max_run at \(end), and still lasts at \(machine.now)")
    }

    // MARK: Answers

    /// Whether a job was posted up to a position, and is not purged.
    func isKept(_ id: JobID, postedBy position: UInt64) -> Bool {
        jobs[id].map { (1...max(1, position)).contains($0.position) && $0.purgedAt == .max } ?? false
    }

    /// The same for a job and all that can be its parents.
    func hasParents(_ id: JobID, postedBy position: UInt64) -> Bool {
        guard let job = jobs[id], isKept(id, postedBy: position) else { return false }
        return (job.singles + (job.isAfterGroup ? parts : [])).allSatisfy { jobs[$0]?.purgedAt == .max }
    }

    /// A job in the answer to a read that began when `position` was committed.
    func check(_ job: Job, askedAt position: UInt64, _ coverage: inout Coverage) throws(Violation) {
        guard let known = jobs[job.id], known.position == job.position else {
            throw Violation("job \(job.id) is served, but was not posted at \(job.position)")
        }
        if job.isGone {
            guard known.purgedAt < .max, known.consume == nil else {
                throw Violation("job \(job.id) is served as gone, but was not purged from the trash")
            }
            return
        }
        guard known.purgedAt > position || known.purgedAt < firstLastingPurge else {
            throw Violation("job \(job.id) is served after it was purged")
        }
        guard job.state == .complete else { return }
        // Only the disk keeps the details.
        guard let event = known.consume, job.lastModified == event.time, job.fence == event.fence, job.checkpoint == nil,
            job.result == SimulatedResults.result(of: job.id),
            job.details.isEmpty || job.details == SimulatedResults.details(of: job.id)
        else { throw Violation("job \(job.id) is served as \(job), which is not what was consumed") }
        if !job.details.isEmpty { coverage.add(.finishedJobsRead) }
    }

    /// The first page of the archive has the newest jobs in order, and leaves out only purged ones.
    func check(listing page: JobsPage, askedAt position: UInt64) throws(Violation) {
        let listed = page.jobs.compactMap { jobs[$0.id]?.consume?.position }
        guard listed.count == page.jobs.count, zip(listed, listed.dropFirst()).allSatisfy(>) else {
            throw Violation("stored jobs are listed in the order \(listed)")
        }
        let oldest = page.cursor == nil ? 0 : listed.last ?? .max
        let kept = jobs.values.filter { $0.purgedAt == .max }.compactMap(\.consume?.position)
        if let missed = kept.filter({ $0 > oldest && $0 <= position && !listed.contains($0) }).max() {
            throw Violation("a list of stored jobs lacks the one that was consumed at \(missed)")
        }
    }

    /// A page of parents that begins with the one at `offset`.
    func check(_ page: RelatedJobs, of id: JobID, from offset: Int, _ coverage: inout Coverage) throws(Violation) {
        func violation(_ text: String) -> Violation { Violation("the parents of job \(id) from \(offset) on \(text): \(page)") }
        guard let job = jobs[id], let total = page.total else { throw violation("have no total, or no job") }
        let size = total - job.singles.count
        let end = offset + page.jobs.count
        guard size >= (job.awaitedPart == nil ? 0 : 1), size == 0 || job.isAfterGroup else { throw violation("are miscounted") }
        guard end > offset || total == 0, end <= total, (page.cursor == nil) == (end == total) else {
            throw violation("end in the wrong place")
        }
        let found = page.jobs.map(\.id)
        var expected = Array(job.singles.dropFirst(offset))
        // A job of this board is posted after jobs or after the group, never both.
        if size > 0, let first = found.first, let place = parts.firstIndex(of: first) {
            let batch = (place - offset)..<(place - offset + size)
            guard batch.lowerBound >= 0, batch.upperBound <= parts.count, batch.contains(job.awaitedPart ?? place) else {
                throw violation("are another batch")
            }
            expected = Array(parts[place...])
        }
        guard expected.starts(with: found) else { throw violation("are other jobs") }
        if !found.isEmpty { coverage.add(.parentsRead) }
    }
}
