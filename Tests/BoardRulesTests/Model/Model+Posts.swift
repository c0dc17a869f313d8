import BoardRules
import Primitives

/// Posts, keys and quotas.
extension Model {
    /// What a post does with one of its jobs.
    struct Step {
        enum Action { case insert, nothing, replace, delay }

        var action: Action
        /// The job that is posted, or the one that is there in its place.
        var item: Item
        var job: NewJob
        var caller: Item?
    }

    func post(_ jobs: [NewJob], on board: Board) throws -> [Answer] {
        let steps = try plan(jobs, on: board)
        try require(!steps.contains { $0.action != .nothing && board.stops(.posts, $0.job.name) }, else: .paused)
        return steps.map { carryOut($0) }
    }

    /// `consumed`: the job whose follow-ups these are. `callers`: the jobs of this board that they descend from.
    func plan(_ jobs: [NewJob], on board: Board, consumed: Item? = nil, callers: [Item] = []) throws -> [Step] {
        var steps: [Step] = []
        for job in jobs {
            if let earlier = steps.first(where: { $0.job.id == job.id }) {
                try require(earlier.job == job, else: .duplicate)
                let taker = steps.last { $0.action == .insert && $0.job.key == job.key }
                try require(earlier.item.goneAs == nil || taker?.job.onConflict != .supersede, else: .duplicate)
                steps.append(Step(action: .nothing, item: earlier.item, job: job))
            } else if let old = board.item(job.id) {
                try require(old !== consumed && haveSameContent(old.new, job), else: .duplicate)
                steps.append(Step(action: .nothing, item: old, job: job))
            } else if let holder = try holder(ofKeyOf: job, on: board, after: steps, consumed: consumed),
                let step = try resolve(job, against: holder)
            {
                steps.append(step)
            } else {
                steps.append(Step(action: .insert, item: Item(job, on: board, at: now), job: job))
            }
        }
        try admit(steps, on: board, consumed: consumed, callers: callers)
        return steps
    }

    /// `poster`: the job whose follow-up it is.
    func carryOut(_ step: Step, poster: Item? = nil) -> Answer {
        let item = step.item
        let job = step.job
        switch step.action {
        case .insert:
            insert(item, poster: poster)
            return Answer(id: item.id, state: .unclaimed)
        // An earlier job of the same post, which has failed at once.
        case .replace where item.state == .trashed, .delay where item.state == .trashed: break
        case .nothing: note(.keyOfPurgedJob, if: item.goneAs != nil && item.state == .trashed)
        case .replace:
            emit(.replaced, item)
            note(.replacesFailedJob, if: item.failures > 0)
            rearrange(item, delayedUntil: start(of: job, like: item)) {
                item.details = job.details
                item.priority = priority(of: job, calledBy: step.caller)
                guard format >= .two else { return }
                item.failures = 0
                item.lostClaims = 0
                item.lastFailure = nil
                item.lastProgress = nil
                item.turn = nil
                item.expiresAt = expiry(of: job)
                item.traceparent = job.traceparent
                item.checkpoint = nil
                drop(item.run.entries, of: item, startsOver: true)
                item.run.entries = []
                item.run.seventh.stepFailures = 0
                item.run.hook = job.onTrash
                item.run.fifth.countsAtLastStep = (0, 0)
                item.run.fifth.needsRaces = false
                item.run.fifth.cancelled?.isReset = true
                if item.run.fifth.rank == 1 { item.run.fifth.rank = 0 }
            }
        case .delay:
            emit(.changed, item)
            note(.putsOffExpiringJob, if: item.expiresAt != nil && expiry(of: job) != nil)
            rearrange(item, delayedUntil: start(of: job, like: item)) {
                if format >= .two { item.expiresAt = expiry(of: job) ?? item.expiresAt }
            }
        }
        return Answer(id: item.id, state: item.goneAs ?? item.state, isDuplicate: true, isGone: item.goneAs != nil)
    }

    private func insert(_ item: Item, poster: Item?) {
        if let ancestor = poster ?? item.run.caller { inherit(item, from: ancestor, isChild: poster == nil) }
        supersedeVersions(before: item)
        item.passesOn = format >= .seven
        emit(.posted, item)
        item.position = position
        item.expiresAt = expiry(of: item.new)
        item.dependencies = dependencies(of: item)
        if format >= .three { joinParents(item, poster: poster) }
        item.board.items.append(item)
        var keyEnd = item.new.keyMilliseconds.map { now + Int64($0) }
        if case .time(let end) = item.new.keyUntil { keyEnd = end.milliseconds }
        if let keyEnd { item.board.timedKeys.append((item, keyEnd)) }
        joinGroup(item)
        delay(item, until: start(of: item.new, like: item))
        if item.awaitedGroup == nil, item.new.afterFailed != .run, hasLostPart(item) {
            trash(item, because: Self.dependencyFailed)
        }
    }

    /// When a post wants its job to be claimable. `item`: the job that it posts or changes.
    private func start(of job: NewJob, like item: Item) -> Int64 {
        let wanted = job.notBefore?.milliseconds ?? now + Int64(job.delayMilliseconds ?? 0)
        let latest = job.maxDelayMilliseconds.map { item.postedAt + Int64($0) } ?? .max
        note(.maxDelay, if: latest < wanted && item.postedAt < now)
        return min(wanted, latest)
    }

    private func expiry(of job: NewJob) -> Int64? { job.expiresAfterMilliseconds.map { now + Int64($0) } }

    private func haveSameContent(_ one: NewJob, _ other: NewJob) -> Bool {
        var other = other
        other.chosenConflict = one.chosenConflict
        other.traceparent = one.traceparent
        return one == other
    }

    /// Whether a post of the job would change nothing.
    func isKnown(_ job: NewJob, on board: Board) -> Bool {
        if let old = board.item(job.id) { return haveSameContent(old.new, job) }
        return job.onConflict == .same && job.key.flatMap { holder(of: $0, on: board) }.map { fits(job, $0) } == true
    }

    func fits(_ job: NewJob, _ holder: Item) -> Bool {
        format < .seven || job.chosenConflict == .same || holder.goneAs != nil || holder.name == job.name
    }

    // MARK: Keys

    /// The holder of a timed key may be gone.
    func holder(of key: String, on board: Board, consumed: Item? = nil) -> Item? {
        board.items.first { $0.isOnBoard && $0.new.key == key && !$0.new.hasTimedKey && !$0.hasLostKey && $0 !== consumed }
            ?? board.timedKeys.first { $0.item.new.key == key }?.item
    }

    /// The same for a job of a post, in which earlier jobs take keys too.
    private func holder(ofKeyOf job: NewJob, on board: Board, after steps: [Step], consumed: Item?) throws -> Item? {
        guard let key = job.key else { return nil }
        let last = steps.last { $0.action == .insert && $0.job.key == key }
        let holder = last == nil ? holder(of: key, on: board, consumed: consumed) : nil
        if let holder, job.onConflict != .supersede || !fits(job, holder) { return holder }
        if case .time(let end) = job.keyUntil { try require(end.milliseconds > now, else: .invalidArgument) }
        guard let earlier = last else { return nil }
        note(.keyTwiceInPost, if: job.onConflict == .replace || job.onConflict == .extendDelay)
        try require(format >= .two || job.onConflict == .same, else: .duplicate)
        return earlier.item
    }

    private func resolve(_ job: NewJob, against holder: Item) throws -> Step? {
        try require(fits(job, holder), else: .duplicate, by: .keyOfOtherName)
        if job.onConflict == .supersede { return nil }
        if job.onConflict == .same { return Step(action: .nothing, item: holder, job: job) }
        try require(job.onConflict != .refuse && holder.state == .unclaimed, else: .duplicate)
        try require(!holder.run.hasWaited, else: .duplicate, by: .keyOfWorkflow)
        return Step(action: job.onConflict == .replace ? .replace : .delay, item: holder, job: job)
    }

    // MARK: Quotas

    /// An earlier job of the same post. From format 3 on, the holder of its key stands in for one that is not added.
    private func dependency(_ id: JobID, among steps: ArraySlice<Step>) throws -> Item {
        let step = steps.first { $0.job.id == id && ($0.action == .insert || format >= .three && $0.item.goneAs != .trashed) }
        note(step == nil ? .unknownDependency : step?.action == .insert ? .dependencyInPost : .afterKeyHolder)
        let item = try unwrap(step?.item, else: .notFound)
        return item.board.item(item.id) ?? item
    }

    /// Checks the dependencies of a post's new jobs, and that there is room for them.
    private func admit(_ steps: [Step], on board: Board, consumed: Item?, callers: [Item]) throws {
        func fits(_ count: Int, _ most: Int, levels: Int) -> Bool {
            note(.childBeyondQuota, if: levels > 0 && count > most)
            return count <= (levels > 0 ? 2 * most + levels * limits.stepsAtOnce : most)
        }
        let added = steps.filter { $0.action == .insert }.map(\.item)
        guard !added.isEmpty else { return }
        let keys = added.filter { $0.new.onConflict == .supersede }.compactMap(\.new.key)
        let leavers = keys.map { holder(of: $0, on: board) } + [consumed]
        var jobs = board.items.filter { job in job.isOnBoard && !leavers.contains { $0 === job } }
        let quota = { (rule: Rule) in consumed == nil ? rule : .quotaOfFollowUps }
        for (index, step) in steps.enumerated() where step.action == .insert {
            let item = step.item
            for id in item.new.after {
                let parent = try board.item(id) ?? dependency(id, among: steps[..<index])
                if !item.after.contains(where: { $0.id == parent.id }) { item.after.append(parent) }
            }
            jobs.append(item)
            guard let group = item.group, let most = policy(of: group, on: board).maxJobs else { continue }
            let count = jobs.count { $0.ownGroup == group }
            let levels = callers.count { $0.group == group && $0.state != .complete }
            try require(fits(count, most, levels: levels), else: .quotaExceeded, by: quota(.groupQuota))
        }
        let newGroups = Set(added.compactMap(\.group)).subtracting(board.groups.map(\.name))
        let all = boards.flatMap(\.groups).count
        let hasRoom = hasShare(of: limits.groups, all: all, own: board.groups.count, adding: newGroups.count)
        try require(hasRoom, else: .overloaded, by: .tooManyGroups)
        guard let most = board.settings.maxJobs else { return }
        try require(fits(jobs.count, most, levels: callers.count), else: .quotaExceeded, by: quota(.boardQuota))
    }
}
