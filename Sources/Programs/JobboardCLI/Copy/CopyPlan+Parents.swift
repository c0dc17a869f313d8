import BoardRules

/// Gives copies the parents of their originals. A complete parent is posted and consumed again, with its result.
extension CopyPlan {
    /// The complete parents that the target lacks, or that an interrupted run has left on its board. Only parts keep their group,
    /// since any other job in it would become a part.
    static func completeParents(of jobs: [Job], _ parentage: Parentage, target: [JobID: Job]) -> [Job] {
        let children = jobs.filter { target[$0.id] == nil }
        let parts = Set(children.flatMap { parentage.parts[$0.id] ?? [] })
        return parts.union(children.flatMap(\.singleParents)).compactMap { id in
            guard var parent = parentage.complete[id], target[id].map(mayBeConsumed) ?? true else { return nil }
            parent.changeRare { rare in
                rare.key = nil
                rare.notBefore = nil
                rare.extras = JobExtras.changing(nil) { [group = rare.extras?.values.group] in
                    $0.group = parts.contains(id) ? group : nil
                }
            }
            return parent
        }
    }

    private static func mayBeConsumed(_ job: Job) -> Bool {
        job.state != .complete && StepWriter.mayBeUnfinished(job) && job.after.isEmpty && job.afterGroup == nil
            && job.notBefore == nil
    }

    /// Posts a copy after the parents that its original no longer waits for. `state`: of a job in the target, by then.
    static func linkParents(of job: Job, to step: inout Step, state: (JobID) -> JobState?) {
        let awaited = step.job.after
        let isWaiting = !job.after.isEmpty || job.afterGroup != nil
        // A parent in the trash holds nothing back only with this rule, and only once it is there.
        let mayPassTrash = (!isWaiting || job.afterFailed == .run) && !step.needsClaim
        let parents = job.singleParents.filter { id in
            awaited.contains(id) || state(id) == .complete || state(id) == .trashed && mayPassTrash
        }
        if parents.count < job.singleParents.count { step.lose(.parents) }
        if parents.contains(where: { !awaited.contains($0) && state($0) == .trashed }) { step.job.afterFailed = .run }
        step.job.after = parents + awaited.filter { !parents.contains($0) }
    }

    /// Follows the groups as the target will count their jobs, and notes the copies that would get other parts than their
    /// originals. `staying`: the jobs that the target has and keeps.
    static func linkParts(of steps: inout [Step], source: [JobID: Job], _ parentage: Parentage, staying: [Job]) {
        var batches: [String: Batch] = [:]
        let planned = Set(steps.map(\.job.id))
        for job in staying where !planned.contains(job.id) {
            if let group = job.ownGroup { batches[group, default: Batch()].add(job.id, job.state) }
        }
        var waiting: [(offset: Int, group: String)] = []
        for (offset, step) in steps.enumerated() {
            if let job = source[step.job.id], job.hasParts, let group = job.parentGroup {
                var batch = batches[group, default: Batch()]
                let isSame = parentage.parts[job.id].map(Set.init) == batch.parts
                if job.afterGroup != nil {
                    waiting.append((offset, group))
                } else if isSame, !batch.hasLive, !batch.hasTrashed || job.after.isEmpty && !step.needsClaim, step.caller == nil {
                    steps[offset].job.afterGroup = group
                    if batch.hasTrashed { steps[offset].job.afterFailed = .run }
                    // Jobs go to the trash only at the end, and until then the batch stays open.
                    if batch.hasTrashed { waiting.append((offset, group)) } else { batch.isClosed = true }
                    batches[group] = batch
                } else {
                    steps[offset].lose(.parents)
                }
            }
            if let group = step.job.ownGroup { batches[group, default: Batch()].add(step.job.id, step.state) }
        }
        for (offset, group) in waiting where parentage.parts[steps[offset].job.id].map(Set.init) != batches[group]?.parts ?? [] {
            steps[offset].lose(.parents)
        }
    }

    /// The jobs of a group that the next dependant gets as its parents.
    private struct Batch {
        var parts: Set<JobID> = []
        var hasLive = false
        var hasTrashed = false
        /// A dependant has seen the group empty, so its next job begins a new fan-in.
        var isClosed = false

        mutating func add(_ id: JobID, _ state: JobState) {
            if isClosed { self = Batch() }
            parts.insert(id)
            hasLive = hasLive || state == .unclaimed || state == .claimed
            hasTrashed = hasTrashed || state == .trashed
        }
    }
}
