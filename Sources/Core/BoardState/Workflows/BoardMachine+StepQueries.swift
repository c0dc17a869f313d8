/// The questions about a job's steps.
extension BoardMachine {
    /// The answer is the job's outline with a page of its steps, in which references have their results.
    func steps(of job: Job, from start: Int, limit: Int, stored: [Job], at time: JobTimestamp) throws(JobboardError)
        -> ParentsStep
    {
        try steps(of: job, limit: limit, stored: stored, at: time) { Array(min(start, $0.count)..<$0.count) }
    }

    /// The same with the steps that were settled after the one with this `order`, in their order.
    func steps(of job: Job, settledAfter order: UInt64, limit: Int, stored: [Job], at time: JobTimestamp) throws(JobboardError)
        -> ParentsStep
    {
        try steps(of: job, limit: limit, stored: stored, at: time) { all in
            all.lastOrder <= order ? [] : all.indices.filter { all[$0].order > order }.sorted { all[$0].order < all[$1].order }
        }
    }

    /// `offsets`: selects the steps, of which the page has the first.
    private func steps(of job: Job, limit: Int, stored: [Job], at time: JobTimestamp, offsets: (StepList) -> [Int])
        throws(JobboardError) -> ParentsStep
    {
        var job = job
        if job.state == .complete {
            let copy = try copy(of: job, among: stored, at: time)
            guard case .page(let page) = copy, let found = page.jobs.first else { return copy }
            job = found
        }
        let all = job.workflow?.values.steps ?? StepList()
        var steps = StepList()
        var rest = offsets(all)[...]
        while let next = rest.first, steps.count < limit, steps.bytes < limits.pageBytes {
            var step = all[next]
            // A complete job has let its children go.
            if step.isReferenced, job.state != .complete, let link = step.child {
                guard let result = try result(of: link, stored: stored, at: time) else {
                    guard steps.isEmpty else { break }
                    return .needs(FinishedQuery(board: link.board, jobs: [.init(id: link.id, position: link.position)]))
                }
                step.value = result
                step.isReferenced = false
            }
            steps.append(step)
            rest.removeFirst()
        }
        var outline = job.outline
        outline.changeWorkflow { $0.steps = steps }
        var page = RelatedJobs(jobs: [outline], cursor: rest.first.map { "\($0)" })
        page.total = all.count
        page.owner = job.state == .claimed ? job.owner : nil
        return .page(page)
    }

    /// The steps with the results that they refer to, as far as these are in memory or `stored`, and fit into a job.
    func withResults(_ values: JobWorkflow.Values, stored: [FinishedJob]) -> StepList {
        var steps = values.steps
        var room = limits.stepBytes - values.entryBytes - values.undoneBytes
        for offset in steps.indices where steps[offset].isReferenced {
            var step = steps[offset]
            guard let child = step.child.flatMap(slot(of:)).map({ slots[$0] }),
                let result = child.rare?.values.result ?? stored.first(where: { $0.job.position == child.position })?.job.result,
                result.count <= room
            else { continue }
            step.value = result
            step.isReferenced = false
            steps[offset] = step
            room -= result.count
        }
        return steps
    }

    /// The children on one board that the job's steps refer to, and whose results had moved before they were called.
    func movedResults(referencedBy job: Job) -> FinishedQuery? {
        guard movedResultBytes > 0 else { return nil }
        let links = job.steps.filter(\.isReferenced).compactMap(\.child).filter { link in
            slot(of: link).map { slots[$0].movedResultBytes > 0 } ?? false
        }
        guard let board = links.first?.board else { return nil }
        let wanted = links.filter { $0.board == board }.prefix(Int(FinishedQuery.partsPerRun))
        return FinishedQuery(board: board, jobs: wanted.map { .init(id: $0.id, position: $0.position) })
    }

    /// Nil if the child may be on a disk. Throws if it was deleted.
    private func result(of link: JobLink, stored: [Job], at time: JobTimestamp) throws(JobboardError) -> [UInt8]? {
        if let slot = slot(of: link), slots[slot].movedResultBytes == 0 { return slots[slot].rare?.values.result ?? [] }
        guard let child = stored.first(where: { $0.position == link.position }) else { return nil }
        guard deletion(of: child, at: time) == nil else {
            throw JobboardError(.notFound, "the result of child \(link.id) is forgotten: it was deleted", reason: .forgotten)
        }
        return child.result ?? []
    }
}
