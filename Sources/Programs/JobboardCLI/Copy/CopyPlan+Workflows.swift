import BoardRules
import CommandSupport

extension CopyPlan.Step {
    /// Whether its copy must have its steps before the next job is posted. Later jobs line up behind its children and may depend
    /// on them, may wait for it to be trashed, or may have a request with the same id.
    var affectsLaterJobs: Bool {
        guard let copy = steps else { return false }
        if isTrashed, isAwaited || job.onTrash != nil { return true }
        return copy.steps.contains(where: { $0.child != nil }) || copy.allSignals.contains(where: { $0.request != nil })
    }
}

extension CopyPlan {
    /// Throws if the plan would split a family, fire a hook, or need steps that no requests can bring about.
    /// - Parameter source: the jobs on the source's board and in its trash, with their steps.
    func checkWorkflows(source: [JobID: Job], target: [JobID: Job]) throws(CommandFailure) {
        if let job = replaced.first(where: { $0.state != .trashed && $0.onTrash != nil }) {
            throw .cannotCopy(job.id, "has to be replaced in this cluster, which would fire its on_trash")
        }
        var places: [JobID: Int] = [:]
        for (place, step) in steps.enumerated() { places[step.job.id] = place }
        func isCopied(_ id: JobID) -> Bool { places[id] != nil || target[id] != nil }
        for (place, step) in steps.enumerated() {
            guard let job = source[step.job.id] else { continue }
            if let obstacle = step.steps?.obstacle(for: NewJob(repeating: job)) { throw .cannotCopy(job.id, obstacle) }
            // Its parent goes to the trash only at the end, and until then it can't be claimed.
            if step.isHook, step.needsClaim, let parent = job.postedBy.flatMap({ places[$0] }), steps[parent].isAwaited {
                throw .cannotCopy(job.id, "has steps, and other jobs wait for its trashed parent")
            }
            if step.outlivesTrash, step.steps != nil || job.onTrash != nil {
                throw .cannotCopy(job.id, "has steps or on_trash, and waits for a job in the trash")
            }
            let callers = [step.caller, Self.trashedParent(of: job, in: source)].compactMap(\.self)
            let hook: [JobID] = job.onTrashJob.flatMap { source[$0] }.map { [$0.id] } ?? []
            let called: [JobID] = job.steps.compactMap { $0.state == .done ? nil : $0.child?.id }.filter { source[$0] != nil }
            if let other = (callers + hook + called).first(where: { !isCopied($0) }) {
                throw .cannotCopy(job.id, "belongs to one workflow with job \(other); copy both or neither")
            }
            if let caller = step.caller {
                let isFree = job.after.isEmpty && job.afterGroup == nil && places[caller] ?? -1 < place
                guard isFree else { throw .cannotCopy(job.id, "is a child and has dependencies or waiting dependants") }
                guard places[caller] != nil || target[caller].map(StepWriter.mayBeUnfinished) == true else {
                    throw .cannotCopy(job.id, "is a child of job \(caller), which this cluster has without it")
                }
            }
            for call in job.steps { try check(call, of: job, source: source, isNew: { places[$0] != nil }) }
        }
    }

    private func check(_ step: JobStep, of job: Job, source: [JobID: Job], isNew: (JobID) -> Bool) throws(CommandFailure) {
        guard let link = step.child else { return }
        func refusal(_ problem: String) -> CommandFailure { .cannotCopy(job.id, "has called job \(link.id), which \(problem)") }
        guard link.board == job.board else { throw refusal("is on board \(link.board); a family can't be split") }
        guard step.state != .done else { return }
        guard let child = source[link.id], (child.state == .trashed) == (step.state == .failed) else {
            throw refusal("has been restored or purged since")
        }
        guard child.calledBy?.id == job.id else { throw refusal("it did not post itself") }
        guard isNew(child.id) else { throw refusal("this cluster has without it") }
        if job.state == .trashed, child.state != .trashed, child.workflow?.values.caller?.isDetached == false {
            throw refusal("has outlived it")
        }
    }

    /// The job whose `on_trash` has posted this one.
    static func trashedParent(of job: Job, in source: [JobID: Job]) -> JobID? {
        job.postedBy.flatMap { source[$0]?.onTrashJob == job.id ? $0 : nil }
    }

    /// For each child that a job of the board still waits for or has seen fail: that job.
    static func callers(in source: [Job]) -> [JobID: JobID] {
        var callers: [JobID: JobID] = [:]
        for job in source where job.workflow != nil {
            for step in job.steps where step.state != .done {
                if let child = step.child, child.board == job.board { callers[child.id] = job.id }
            }
        }
        return callers
    }
}
