import Primitives

extension BoardMachine {
    /// What a post does with one of its jobs.
    enum PostStep {
        case new
        /// The job exists already: on a board, in the trash, or complete and remembered.
        case known(Slot)
        /// The job is the same as an earlier one in this post, with this index.
        case same(Int)
        /// The job that has the id, or holds the key, is no longer in memory.
        case gone
        /// Another job that holds the key gets the new details, or waits like the new one.
        case replace(Slot)
        case delay(Slot)
        /// The same if that job is an earlier one in this post, with this index and id.
        case amend(Int, JobID)

        var isNew: Bool { if case .new = self { true } else { false } }
        var hasEffect: Bool {
            switch self {
            case .new, .replace, .delay, .amend: true
            case .known, .same, .gone: false
            }
        }
    }

    /// A post adds all jobs or none. Jobs that exist already are returned in their current state.
    func planPost(_ jobs: [NewJob], on name: String) throws(JobboardError) -> Plan {
        let steps: [PostStep]
        if jobs.count == 1 {
            // The usual post needs no list of steps.
            let board = boards.indexes[name]
            let step = try jobs.lend(at: 0) { job throws(JobboardError) in try plan(job, on: name, board: board, leaving: nil) }
            try checkCapacity(news: step.isNew ? 1 : 0, on: name)
            if jobs[0].options?.values.extras != nil || hasQuota(board) { try admit(jobs, [step], on: name, leaving: nil) }
            if step.hasEffect { try checkNotPaused(jobs[0].name, on: board) }
            if maxBytes(of: board) != nil { try checkBytes(ofPost: jobs, [step], on: board) }
            if step.isNew { return .postNew(jobs, on: name) }
            steps = [step]
        } else {
            steps = try plan(jobs, on: name, leaving: nil)
            try checkNotPaused(steps, jobs, on: name)
            try checkBytes(ofPost: jobs, steps, on: boards.indexes[name])
            if steps.allSatisfy(\.isNew) { return .postNew(jobs, on: name) }
            try checkAnswer(steps, jobs, on: name)
        }
        guard !steps.contains(where: \.hasEffect) else { return .post(jobs, steps, on: name) }
        var answers: [Job] = []
        for (step, job) in zip(steps, jobs) { answers.append(answer(step, job, on: name, answers)) }
        return .noOp(.posted(answers, duplicates: Array(repeating: true, count: steps.count)))
    }

    mutating func post(new jobs: [NewJob], on name: String, events: inout [JobEvent]) -> Applied {
        let board = boardForPost(name)
        guard jobs.count > 1 else { return .posted(jobs.lend(at: 0) { insert($0, on: board, events: &events) }, []) }
        let contents = NewJob.contents(of: jobs, on: boards[board].name)
        let slots = jobs.indices.map { insert(jobs[$0], on: board, content: contents[$0], events: &events) }
        return .posted(slots[0], Array(slots.dropFirst()))
    }

    mutating func post(_ jobs: [NewJob], _ steps: [PostStep], on name: String, events: inout [JobEvent]) -> Applied {
        var answers: [Job] = []
        answers.reserveCapacity(jobs.count)
        let holders = keyHolders(steps, jobs, on: name)
        for (step, job) in zip(steps, jobs) {
            if step.isNew {
                let slot = insert(job, on: boardForPost(name), holders: holders, events: &events)
                answers.append(self.job(in: slot))
            } else {
                answers.append(carryOut(step, job, on: name, answers, &events).withoutSteps)
            }
        }
        return .other(.posted(answers, duplicates: steps.map { !$0.isNew }))
    }

    /// Whether each job of a post exists already, by its id or its key. Does not compare contents.
    package func knowsJobs(of command: Command) -> Bool {
        guard case .post(let name, let jobs) = command else { return false }
        let board = boards.indexes[name]
        return jobs.allSatisfy { job in job.earlierRun != nil || board.map { known(job, on: $0) != nil } ?? false }
    }

    func checkNotPaused(_ steps: [PostStep], _ jobs: [NewJob], on name: String) throws(JobboardError) {
        guard let board = boards.indexes[name], boards[board].policy != nil else { return }
        for (step, job) in zip(steps, jobs) where step.hasEffect { try checkNotPaused(job.name, on: board) }
    }

    /// Does what was planned for a job that is not new.
    mutating func carryOut(
        _ step: PostStep, _ job: NewJob, on board: String, _ earlier: [Job], _ events: inout [JobEvent]
    ) -> Job {
        switch step {
        // An earlier job of the same post has taken it to the trash, as a dependency that has failed or been superseded.
        case .replace(let slot) where slots[slot].state != .unclaimed, .delay(let slot) where slots[slot].state != .unclaimed:
            return self.job(in: slot)
        case .replace(let slot):
            replace(slot, with: job, into: &events)
            return self.job(in: slot)
        case .delay(let slot):
            delay(slot, like: job, into: &events)
            return self.job(in: slot)
        case .amend(_, let id):
            guard let slot = try? find(id, on: board) else { fatalError("job \(id) of the same post is missing") }
            return carryOut(job.onConflict == .replace ? .replace(slot) : .delay(slot), job, on: board, earlier, &events)
        default: return answer(step, job, on: board, earlier)
        }
    }

    private func answer(_ step: PostStep, _ job: NewJob, on board: String, _ earlier: [Job]) -> Job {
        switch step {
        case .new, .replace, .delay, .amend: fatalError("a job has no answer before the post is carried out")
        case .known(let slot): return self.job(in: slot).withoutSteps
        case .same(let index): return earlier[index]
        case .gone: return goneJob(for: job, on: board)
        }
    }

    /// Decides what a post does with each of its jobs. `leaving`: a job that the same command consumes, so that its key is free.
    /// `caller`: see `admit`. Throws `duplicate`, `invalid_argument` or `overloaded`.
    func plan(_ jobs: [NewJob], on name: String, leaving: Slot?, caller: Slot? = nil) throws(JobboardError) -> [PostStep] {
        guard !jobs.isEmpty else { return [] }
        let board = boards.indexes[name]
        var steps: [PostStep] = []
        steps.reserveCapacity(jobs.count)
        if let board { slots.index.prefetch { jobs.map { (board, $0.id) } } }
        // Its slots are indexes in `jobs`. It hashes ids several times faster than a dictionary.
        var seenIDs = jobs.count > 1 ? JobIndex() : nil
        var seenKeys: [HashedText: Int] = [:]
        for index in jobs.indices {
            let id = jobs[index].id
            if let earlier = seenIDs?.slot(.nowhere, id, where: { jobs[$0.offset].id == id })?.offset {
                guard jobs[earlier] == jobs[index] else { throw Self.otherContent(jobs[index], index, of: jobs.count) }
                // A job in between has freed the key by which this one was known.
                if case .gone = steps[earlier], let later = jobs[index].key.flatMap({ seenKeys[HashedText($0)] }),
                    jobs[later].onConflict == .supersede
                {
                    throw Self.sameKey(index, as: later, of: jobs.count)
                }
                steps.append(steps[earlier].hasEffect ? .same(earlier) : steps[earlier])
                continue
            }
            seenIDs?.insert(.nowhere, id, slot: Slot(index))
            // A plain new job is planned without a copy of it.
            if jobs[index].options == nil, board.flatMap({ slots.find(id, on: $0) }) == nil {
                steps.append(.new)
                continue
            }
            let job = jobs[index]
            // An earlier job that supersedes has taken the key from its holder.
            let isTaken = !seenKeys.isEmpty && job.key.map { seenKeys[HashedText($0)] != nil } == true
            var step = try plan(job, on: name, board: board, leaving: leaving, ignoresHolder: isTaken, index, of: jobs.count)
            let key = step.isNew ? job.key.map { HashedText($0) } : nil
            if let key, let earlier = seenKeys[key] {
                guard job.onConflict == .same || format.has(.repeatedKeysInPost) && job.onConflict != .refuse else {
                    throw Self.sameKey(index, as: earlier, of: jobs.count)
                }
                guard mayMerge(job, intoJobNamed: jobs[earlier].name) else {
                    let values = [Self.which(index, of: jobs.count), "\(earlier + 1) of the same post", jobs[earlier].name]
                    throw StoredRefusal(.keyOfOtherName, values).error
                }
                if job.onConflict != .supersede {
                    step = job.onConflict == .same ? .same(earlier) : .amend(earlier, jobs[earlier].id)
                }
            }
            if step.isNew, let key { seenKeys[key] = index }
            steps.append(step)
        }
        try checkCapacity(news: steps.count(where: \.isNew), on: name)
        if hasQuota(board) || jobs.indices.contains(where: { jobs[$0].extras != nil }) {
            try admit(jobs, steps, on: name, leaving: leaving, caller: caller)
        }
        return steps
    }

    /// Checks the size of the answer. New jobs alone always fit, but those that exist may be larger than what was posted.
    private func checkAnswer(_ steps: [PostStep], _ jobs: [NewJob], on name: String) throws(JobboardError) {
        var sizes: [Int] = []
        sizes.reserveCapacity(steps.count)
        // The largest details that jobs get from this post, which later answers about them contain, too.
        var grown: [Slot: Int] = [:]
        for (step, job) in zip(steps, jobs) {
            switch step {
            case .new: sizes.append(job.answerBytes(on: name))
            case .gone: sizes.append(job.answerBytes(on: name) + Int(job.earlierRun?.completion?.resultBytes ?? 0))
            case .same(let earlier): sizes.append(sizes[earlier])
            case .amend(let earlier, _): sizes.append(sizes[earlier] + job.answerBytes(on: name))
            case .known(let slot), .delay(let slot):
                sizes.append(self.job(in: slot).withoutSteps.answerBytes + grown[slot, default: 0])
            case .replace(let slot):
                grown[slot] = max(grown[slot, default: 0], job.details.count + (job.workflow?.cost ?? 0))
                sizes.append(self.job(in: slot).withoutSteps.answerBytes + grown[slot, default: 0])
            }
        }
        let bytes = sizes.reduce(0, +)
        guard bytes <= limits.answerBytes else {
            throw JobboardError(
                .tooLarge, "the answer would have \(bytes) bytes, since it contains jobs that exist already; post fewer at once")
        }
    }

    @inline(__always)
    private func plan(
        _ job: NewJob, on name: String, board: BoardIndex?, leaving: Slot?, ignoresHolder: Bool = false, _ index: Int = 0,
        of count: Int = 1
    ) throws(JobboardError) -> PostStep {
        if let board, let slot = slots.find(job.id, on: board) {
            guard slot != leaving else {
                throw JobboardError(.duplicate, "\(Self.which(index, of: count))uuid \(job.id) is that of the consumed job")
            }
            guard slots[slot].content == job.content(on: name) else { throw Self.otherContent(job, index, of: count) }
            return .known(slot)
        }
        if let run = job.earlierRun, earlierJob(for: job, on: name) != nil {
            guard !run.hasOtherContent else { throw Self.otherContent(job, index, of: count) }
            return .gone
        }
        guard let key = job.key else { return .new }
        if let board, !ignoresHolder, let holder = holder(of: key, on: board, leaving: leaving) {
            let step = try resolve(job, against: holder, Self.which(index, of: count))
            guard step.isNew else { return step }
        }
        if case .time(let end) = job.keyUntil, end <= now {
            throw JobboardError(
                .invalidArgument, "\(Self.which(index, of: count))the key would be free already, since key_until is \(end)")
        }
        // Leaves room for a whole post.
        let most = limits.timedKeys - limits.postJobs + 1
        let own = board.map { boards[$0].timedKeys } ?? 0
        guard !job.hasTimedKey || hasShare(of: most, all: timedKeys.count, own: own, adding: 1) else {
            throw JobboardError(.overloaded, "\(timedKeys.count) keys are held until a certain time, which is nearly the limit")
        }
        return .new
    }

    @inline(__always)
    private func checkCapacity(news: Int, on name: String) throws(JobboardError) {
        guard news > 0 else { return }
        if slots.count + news > limits.jobs {
            throw JobboardError(.overloaded, "the cluster holds \(slots.count) jobs, which is the limit")
        }
        if boards.indexes.count >= limits.boards, boards.indexes[name] == nil { try checkRoomForBoard() }
    }

    /// Throws `overloaded` if no board can be added.
    func checkRoomForBoard() throws(JobboardError) {
        guard boards.indexes.count >= limits.boards else { return }
        throw JobboardError(.overloaded, "the cluster holds \(boards.indexes.count) boards, which is the limit")
    }

    /// Which job of a post an error is about.
    static func which(_ index: Int, of count: Int) -> String { count == 1 ? "" : "job \(index + 1) of \(count): " }

    private static func sameKey(_ index: Int, as earlier: Int, of count: Int) -> JobboardError {
        JobboardError(.duplicate, "\(which(index, of: count))its key is that of job \(earlier + 1) of the same post")
    }

    private static func otherContent(_ job: NewJob, _ index: Int, of count: Int) -> JobboardError {
        JobboardError(.duplicate, "\(which(index, of: count))uuid \(job.id) was posted before with other content")
    }

    /// Adds a new job to a board. The job's position is that of its POSTED event.
    ///
    /// `poster`: the job whose follow-up or `on_trash` it is. `holders`: see `keyHolders`. `content`: the hash of its content,
    /// if it comes from a plan of several jobs, which has prefetched the ids.
    mutating func insert(
        _ new: NewJob, on board: BoardIndex, poster: Slot? = nil, caller: JobCaller? = nil, rank: UInt8 = 0,
        holders: KeyHolders = [:], content known: UInt64? = nil, events: inout [JobEvent]
    ) -> Slot {
        let content = known ?? new.content(on: boards[board].name)
        var older: JobExtras.OlderVersions?
        if new.options != nil, new.onConflict.makesVersions {
            older = supersedeVersions(before: new, on: board, caller: caller.flatMap { self.slot(of: $0.link) }, into: &events)
        }
        let position = lastPosition + 1
        var rare = new.options == nil && poster == nil ? nil : rareFields(of: new, on: board, poster, holders)
        if let older {
            rare = RareFields.changing(rare) { $0.extras = JobExtras.changing($0.extras) { $0.olderVersions = older } }
        }
        if let caller {
            rare = RareFields.changing(rare) { values in
                values.extras = JobExtras.changing(values.extras) {
                    $0.workflow = JobWorkflow.changing($0.workflow) {
                        $0.caller = caller
                        $0.rank = rank
                    }
                }
            }
        }
        let slot = slots.insert(
            JobRecord(new, rare: rare, content: content, board: board, position: position, at: now), name: new.name,
            details: new.details, key: key(for: new.details), isPrefetched: known != nil)
        slots.bytes += slots.cost(of: slot)
        countBytes(of: slot, 1)
        if let key = new.key { takeKey(key, for: slot) }
        lanes[lane(board, new.priority)].onBoard.insert(OrderedJob(position: position, slot: slot))
        move(slot, from: nil, to: .unclaimed)
        if slots[slot].isDependent { link(slot, isNew: true) }
        becomeReadyOrWait(slot)
        armExpiry(slot)
        emit(.posted, slot, into: &events)
        if new.extras != nil, new.afterFailed != .run, !slots[slot].isWaitingForGroup, hasLostPart(slot) {
            trashUnclaimed(slot, because: Self.dependencyFailed, into: &events)
        }
        return slot
    }

    private mutating func rareFields(of new: NewJob, on board: BoardIndex, _ poster: Slot?, _ holders: KeyHolders) -> RareFields?
    {
        var values = new.rareFields(at: now)
        if new.extras != nil || poster != nil { values.extras = extras(of: new, on: board, poster: poster, holders) }
        // Some options leave nothing behind, and a snapshot can't tell empty fields from none.
        return values == RareFields.Values() ? nil : RareFields(values)
    }
}

extension NewJob {
    /// When the job can be claimed if it is posted now; nil for at once.
    func moment(at now: JobTimestamp, firstPosted: JobTimestamp? = nil) -> JobTimestamp? {
        let moment = delayMilliseconds.map { now.adding(milliseconds: Int64(clamping: $0)) } ?? notBefore
        guard let moment, let most = maxDelayMilliseconds else { return moment }
        return min(moment, (firstPosted ?? now).adding(milliseconds: Int64(clamping: most)))
    }

    func expiry(at now: JobTimestamp) -> JobTimestamp? {
        expiresAfterMilliseconds.map { now.adding(milliseconds: Int64(clamping: $0)) }
    }

    fileprivate func rareFields(at now: JobTimestamp) -> RareFields.Values {
        var values = RareFields.Values()
        values.book = book
        values.key = key
        if key != nil { values.keyEnd = keyEnd(at: now) }
        values.notBefore = moment(at: now)
        values.expiresOn = expiry(at: now)
        values.leaseMilliseconds = leaseMilliseconds
        values.maxFailures = failureLimit
        values.isMaxFailuresDefault = isMaxFailuresDefault
        values.maxLostClaims = lostClaimLimit
        values.tags = tags
        values.traceparent = traceparent
        return values
    }
}
