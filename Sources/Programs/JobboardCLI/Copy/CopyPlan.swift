import BoardRules

/// Decides which jobs of a board to post to another cluster, and how. It does no I/O.
struct CopyPlan {
    /// What a job had that its copy lacks.
    enum Loss: String, CaseIterable {
        case claim = "claimed before, now unclaimed"
        case key = "copied without a key that was released or about to be"
        case version = "superseded before, now cancelled, so that a restore by id would run them"
        case failures = "copied without the count of failures and lost claims, and without the last progress"
        case output = "copied without any output, log or answers of earlier runs"
        case posts = "copied with posted signals as plain ones, which start no successor, since that needs the job's key"
        case schedule = "copied without the name of the schedule, whose --overlap no longer sees them"
        case parents = "copied without all of the parents"
        case caller = "copied without the link to a caller that no longer waits"
        case dependency = "copied without a dependency that is not there, and left in the trash"
    }

    struct Step {
        var job: NewJob
        /// Whether the copy goes to the trash, and the reason there.
        var isTrashed: Bool
        var reason: String?
        /// Whether other steps depend on it, or on its group.
        var isAwaited = false
        /// Whether it belongs on the board although something that it waits for, even indirectly, is in the trash.
        var outlivesTrash = false
        var losses: [Loss] = []
        var steps: StepCopy?
        /// The job whose step posts this one as its child.
        var caller: JobID?
        var isDetached = false
        /// Whether the `on_trash` of its only parent has posted it.
        var isHook = false
        /// A parent that is posted only to be consumed, with this result.
        var isComplete = false
        var result: [UInt8]?

        var needsClaim: Bool { isComplete || steps?.needsClaim == true }
        var state: JobState { isComplete ? .complete : isTrashed ? .trashed : .unclaimed }

        mutating func lose(_ loss: Loss) { if !losses.contains(loss) { losses.append(loss) } }
    }

    static let missingDependency = "a dependency was not copied"
    /// Keeps workers away from a job between its post and its trashing. A restore removes the delay.
    private static let delayOfTrashed = Duration.seconds(86_400)

    /// In the order of their posts.
    private(set) var steps: [Step] = []
    /// Jobs of the target that a purge has cut off from their dependencies. Only a new post can link them again, so they are
    /// purged first. The youngest comes first.
    private(set) var replaced: [Job] = []
    /// The selected jobs that the target already has, or has no use for.
    private(set) var present: [Job] = []

    /// The steps without those of complete parents.
    var copies: [Step] { steps.filter { !$0.isComplete } }

    /// - Parameters:
    ///   - source: the jobs on the source's board and in its trash.
    ///   - selected: those to copy; nil for all. The dependants of trashed ones come along, since they can't run without them.
    ///   - target: all jobs that the target's board knows.
    init(source: [Job], selected: Set<JobID>?, target: [JobID: Job], parentage: Parentage = Parentage(), now: JobTimestamp) {
        let source = source.sorted { $0.position < $1.position }
        let wanted = selected.map { Self.withDependants($0, in: source) }
        let jobs = source.filter { wanted?.contains($0.id) ?? true }
        let callers = Self.callers(in: source)
        let hooked = Dictionary(source.filter { $0.onTrashJob != nil }.map { ($0.id, $0) }) { first, _ in first }
        let toCompensate: Set<JobID> = Set(jobs.compactMap { Self.trashedParent(of: $0, in: hooked) })
        var postedGroups = Set<String?>()
        var replacedGroups = Set<String?>()
        var posted = Set<JobID>()
        var states = [JobID: JobState]()
        let complete = Self.completeParents(of: jobs, parentage, target: target)
        // Those outside groups come first, so that they can be posted together.
        let ordered = (jobs + complete.filter { $0.group != nil }).sorted { $0.position < $1.position }
        for job in complete.filter({ $0.group == nil }) + PostingOrder.of(ordered, parentage) {
            guard job.state != .complete else {
                steps.append(Step(job: NewJob(repeating: job), isTrashed: false, isComplete: true, result: job.result))
                states[job.id] = .complete
                continue
            }
            // The target has its own outcome for the parent, which this compensation would undo.
            if let id = Self.trashedParent(of: job, in: hooked), let parent = target[id], !posted.contains(id),
                parent.onTrashJob != job.id
            {
                present.append(job)
                continue
            }
            if var old = target[job.id] {
                let lostGroup = job.afterGroup != nil && old.afterGroup == nil && postedGroups.contains(job.afterGroup)
                let isCutOff = old.state == .trashed && (lostGroup || job.after.contains(where: posted.contains))
                // Purging the jobs that are replaced may empty their group, which would end the wait for it.
                let losesGroup = old.afterGroup != nil && replacedGroups.contains(old.afterGroup)
                let willBeCutOff = losesGroup || old.after.contains(where: posted.contains)
                guard isCutOff || willBeCutOff && (old.state == .unclaimed || old.state == .trashed) else {
                    old.details = job.details
                    present.append(old)
                    continue
                }
                replaced.append(old)
                replacedGroups.insert(old.ownGroup)
            }
            let awaitsCompensation: Bool = job.state == .trashed && toCompensate.contains(job.id)
            let copy: StepCopy? = StepCopy(job, awaitsCompensation: awaitsCompensation)
            var step = Self.step(job, with: copy, now: now) { posted.contains($0) || target[$0] != nil }
            step.caller = callers[job.id]
            step.isDetached = job.workflow?.values.caller?.isDetached ?? false
            if job.calledBy != nil, step.caller == nil { step.losses.append(.caller) }
            if Self.trashedParent(of: job, in: hooked) == nil {
                Self.linkParents(of: job, to: &step) { states[$0] ?? target[$0]?.state }
            }
            states[job.id] = step.state
            posted.insert(job.id)
            postedGroups.insert(job.ownGroup)
            steps.append(step)
        }
        replaced.reverse()
        let originals = Dictionary(jobs.filter(\.hasParts).map { ($0.id, $0) }) { first, _ in first }
        Self.linkParts(of: &steps, source: originals, parentage, staying: Array(target.values))
        markDependencies(trashed: target.values.filter { $0.state == .trashed && !posted.contains($0.id) })
        // A dependency that holds nothing back gives an `on_trash` job its parent again.
        let parents = Dictionary(jobs.compactMap { job in Self.trashedParent(of: job, in: hooked).map { (job.id, $0) } }) { $1 }
        for offset in steps.indices {
            guard let parent = parents[steps[offset].job.id] else { continue }
            steps[offset].job.after = [parent]
            steps[offset].job.afterFailed = .run
            steps[offset].isHook = true
        }
    }

    /// `inTarget`: the jobs that stay in the target's trash.
    private mutating func markDependencies(trashed inTarget: [Job]) {
        let awaited = Set(steps.flatMap(\.job.after))
        let awaitedGroups = Set(steps.compactMap(\.job.afterGroup))
        var trashed = Set(inTarget.map(\.id))
        var trashedGroups = Set(inTarget.compactMap(\.ownGroup) + steps.filter(\.isTrashed).compactMap(\.job.ownGroup))
        for (offset, step) in steps.enumerated() {
            let job = step.job
            steps[offset].isAwaited = awaited.contains(job.id) || job.ownGroup.map(awaitedGroups.contains) == true
            let isAffected = job.after.contains(where: trashed.contains) || job.afterGroup.map(trashedGroups.contains) == true
            steps[offset].outlivesTrash = isAffected && !step.isTrashed && job.afterFailed == .trash
            guard step.isTrashed || steps[offset].outlivesTrash else { continue }
            trashed.insert(job.id)
            if let group = job.ownGroup { trashedGroups.insert(group) }
        }
    }

    /// The copies of trashed jobs that an interrupted run has left on the board, oldest first. Their delay tells them from jobs
    /// that were restored since.
    static func unfinished(source: [JobID: Job], target: [JobID: Job]) -> [Step] {
        let delay = Int64(delayOfTrashed.clampedMilliseconds)
        return target.values.filter { $0.state == .unclaimed && $0.notBefore == $0.createdOn.adding(milliseconds: delay) }
            .sorted { $0.position < $1.position }
            .compactMap { copy in
                guard let job = source[copy.id], job.createdOn != copy.createdOn else { return nil }
                let step = plainStep(job)
                return step.isTrashed ? step : nil
            }
    }

    /// The copy of a job that runs at most once, and has begun, must not run.
    private static func plainStep(_ job: Job) -> Step {
        var reason: String? = job.isInLastClaim ? "outcome unknown: copied while it ran" : job.lastFailure
        // Its copy has no key, so only a cancel keeps it from running after the newer version.
        if job.isSuperseded { reason = BulkRequest.Caution.cancelled.rawValue }
        let isTrashed = job.state == .trashed || job.isInLastClaim || job.isSuperseded
        return Step(job: NewJob(repeating: job), isTrashed: isTrashed, reason: reason)
    }

    private static func withDependants(_ selected: Set<JobID>, in source: [Job]) -> Set<JobID> {
        var afterJob = [JobID: [Int]]()
        var afterGroup = [String: [Int]]()
        for (offset, job) in source.enumerated() where job.afterFailed != .run {
            for id in job.after { afterJob[id, default: []].append(offset) }
            if let group = job.afterGroup { afterGroup[group, default: []].append(offset) }
        }
        var wanted = selected
        var blocked = source.indices.filter { source[$0].state == .trashed && selected.contains(source[$0].id) }
        while let offset = blocked.popLast() {
            let job = source[offset]
            let ofGroup = job.ownGroup.flatMap { afterGroup.removeValue(forKey: $0) } ?? []
            let dependants = (afterJob.removeValue(forKey: job.id) ?? []) + ofGroup
            wanted.formUnion(dependants.map { source[$0].id })
            blocked += dependants
        }
        return wanted
    }

    private static func step(_ job: Job, with steps: StepCopy?, now: JobTimestamp, isKnown: (JobID) -> Bool) -> Step {
        var step = plainStep(job)
        if !job.after.allSatisfy(isKnown) {
            step.job.after = job.after.filter(isKnown)
            if step.job.after.isEmpty, job.afterGroup == nil { step.job.afterFailed = .trash }
            if !step.isTrashed {
                step.isTrashed = true
                step.reason = missingDependency
            }
            step.losses.append(.dependency)
        }
        if step.job.dropReleasedKey(isOver: step.isTrashed, wasClaimed: job.claims > 0, now: now) { step.losses.append(.key) }
        if job.isSuperseded { step.losses.append(.version) }
        step.steps = steps
        if job.claims > 0 || !job.steps.isEmpty { step.losses.append(.output) }
        if steps?.allSignals.contains(where: { $0.origin.isPosted && $0.post(reaching: step.job) == nil }) == true {
            step.losses.append(.posts)
        }
        guard !step.isTrashed else {
            step.job.notBefore = nil
            step.job.delay = step.needsClaim ? nil : delayOfTrashed
            step.job.disarmHook(posted: job.onTrashJob)
            return step
        }
        step.steps?.prepare(&step.job)
        // A job that was claimed in time has outlived its expiry.
        if let end = job.expiresOn, end > now || job.claims == 0 && steps == nil {
            step.job.expiresAfter = .milliseconds(max(1, end.milliseconds - now.milliseconds))
        }
        if job.state == .claimed { step.losses.append(.claim) }
        if job.failures + job.lostClaims > 0 || (job.progress ?? job.lastProgress) != nil { step.losses.append(.failures) }
        if job.schedule != nil { step.losses.append(.schedule) }
        return step
    }
}

extension NewJob {
    /// Removes the key of a copy if the original has released it, since it may belong to another job by now. A board also refuses
    /// a key whose time is over. `isOver`: the original has left the board. Returns whether there was such a key.
    mutating func dropReleasedKey(isOver: Bool, wasClaimed: Bool, now: JobTimestamp) -> Bool {
        let isReleased =
            if case .time(let end) = keyUntil {
                end.milliseconds < now.milliseconds + 5000
            } else {
                isOver || keyUntil == .claimed && wasClaimed
            }
        guard key != nil, isReleased else { return false }
        key = nil
        keyUntil = .ended
        return true
    }
}
