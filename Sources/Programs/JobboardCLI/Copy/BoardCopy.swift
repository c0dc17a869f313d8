import BoardRules
import CommandSupport
import Jobboard

/// Reads one board of a cluster, and writes it to another. It can be repeated after an interruption.
struct BoardCopy {
    /// Well below the limits of a post.
    private static let (batchJobs, batchBytes) = (500, 1 << 20)

    let board: String
    let plan: CopyPlan
    /// Nil if only some jobs are copied.
    let setup: BoardSetup?
    /// What the source's retention limits may delete in the target.
    let deletion: String?
    /// Copies that an interrupted run has posted, and has not trashed yet.
    private let unfinished: [CopyPlan.Step]
    /// Copies that an interrupted run may have left without some of their steps or signals.
    private let resumed: [CopyPlan.Step]
    private var writer: StepWriter

    /// Whether copies have to be claimed, which pauses and group policies would prevent.
    private var claims: Bool { (plan.steps + resumed).contains { $0.steps?.steps.isEmpty == false } }

    /// `filter`: nil for the whole board. Steps that are plain results are dropped if they would cause a refusal.
    static func read(board: String, filter: JobFilter?, from source: JobboardClient, to target: JobboardClient) async throws
        -> BoardCopy
    {
        let listed: [Job] = try await Self.jobs(of: board, in: source)
        do {
            return try await BoardCopy(listed, dropping: [], board: board, filter: filter, from: source, to: target)
        } catch {
            let isRefused: Bool = (error as? CommandFailure)?.status == ExitStatus.refused
            let plain: [JobID] = listed.filter { Self.hasOnlyPlainSteps($0) }.map { $0.id }
            guard isRefused, !plain.isEmpty else { throw error }
            return try await BoardCopy(listed, dropping: Set(plain), board: board, filter: filter, from: source, to: target)
        }
    }

    private static func hasOnlyPlainSteps(_ job: Job) -> Bool {
        guard job.signals.isEmpty, job.onTrash == nil, job.calledBy == nil, job.errorRecording == .off else { return false }
        let steps: [JobStep] = job.steps
        return !steps.isEmpty && steps.allSatisfy { $0.isPlain }
    }

    /// `plain`: the jobs to copy without their steps.
    private init(
        _ listed: [Job], dropping plain: Set<JobID>, board: String, filter: JobFilter?, from source: JobboardClient,
        to target: JobboardClient
    ) async throws {
        self.board = board
        let setup = try await BoardSetup(of: board, in: source)
        self.setup = filter == nil ? setup : nil
        let setsLimits = filter == nil && setup.settings != BoardSettings()
        deletion = setsLimits ? setup.settings.deletion(on: try await target.boardStatusOrEmpty(board), resets: true) : nil
        var (jobs, selected, known) = ([JobID: Job](), Set<JobID>(), [JobID: Job]())
        for job in listed { jobs[job.id] = job }
        if let filter { for try await job in source.jobs(matching: filter, board: board) { selected.insert(job.id) } }
        for try await var job in target.jobs(states: .all, board: board) {
            job.details = []
            known[job.id] = job
        }
        // A copy that an interrupted run has claimed must be finished.
        let dropped: Set<JobID> = plain.filter { known[$0]?.owner != StepWriter.worker }
        for id in dropped { jobs[id]?.changeWorkflow { $0.steps = StepList() } }
        var draft = CopyPlan(source: Array(jobs.values), selected: filter == nil ? nil : selected, target: known, now: .now)
        let planned: [Job] = draft.steps.compactMap { jobs[$0.job.id] }
        let related: [JobID] = planned.flatMap(\.after) + planned.compactMap(\.postedBy)
        let missing = Set(planned.map(\.id) + related).filter { known[$0] == nil }
        let finished: [Job] = try await target.archivedRuns(of: missing.compactMap { jobs[$0] })
        if !finished.isEmpty {
            for job in finished { known[job.id] = job }
            draft = CopyPlan(source: Array(jobs.values), selected: filter == nil ? nil : selected, target: known, now: .now)
        }
        draft.noteDroppedSteps(of: dropped)
        plan = draft
        unfinished = CopyPlan.unfinished(source: jobs, target: known)
        try plan.checkWorkflows(source: jobs, target: known)
        // How an empty target would get them.
        let hasWorkflows = jobs.values.contains { $0.workflow != nil }
        let all = CopyPlan(
            source: hasWorkflows ? Array(jobs.values) : [], selected: filter == nil ? nil : selected, target: [:], now: .now)
        resumed = try await Self.interrupted(among: all.steps, source: jobs, known: known, in: target)
        writer = StepWriter(client: target, board: board)
        for step in all.steps + plan.steps where step.caller != nil { writer.children[step.job.id] = step }
        try await prepareWorkflows(jobs, from: source, to: target)
    }

    /// A job with its original's time is no copy: the source was restored from the target's backup.
    private static func interrupted(
        among steps: [CopyPlan.Step], source: [JobID: Job], known: [JobID: Job], in target: JobboardClient
    ) async throws -> [CopyPlan.Step] {
        let present = steps.filter { $0.steps != nil && $0.caller == nil }.compactMap { known[$0.job.id] }
        let open = try await target.withSteps(present.filter(StepWriter.mayBeUnfinished)).filter { copy in
            guard let original = source[copy.id], copy.createdOn != original.createdOn else { return false }
            return StepWriter.mayBeUnfinished(copy) && (!original.steps.isEmpty || copy.signals.count < original.signals.count)
        }
        let ids = Set(open.map(\.id))
        return steps.filter { ids.contains($0.job.id) }
    }

    private static func jobs(of board: String, in source: JobboardClient) async throws -> [Job] {
        var jobs: [Job] = []
        for try await job in source.jobs(states: [.unclaimed, .claimed, .trashed], board: board) { jobs.append(job) }
        if let held = jobs.first(where: \.isPartial) {
            throw CommandFailure.cannotCopy(
                held.id, "is held, since no reachable node has its details; cancel and purge it first")
        }
        return try await source.withSteps(jobs).filter { $0.state != .complete }
    }

    /// Throws if a family spans boards, or if the target would refuse a part of the copy.
    private mutating func prepareWorkflows(_ jobs: [JobID: Job], from source: JobboardClient, to target: JobboardClient)
        async throws
    {
        for step in plan.steps {
            guard let link = jobs[step.job.id]?.calledBy, link.board != board,
                let caller = try await source.jobIfKnown(link.id, board: link.board), caller.state != .complete
            else { continue }
            throw CommandFailure.cannotCopy(
                step.job.id, "is a child of job \(link.id) on board \(link.board); a family can't be split")
        }
        for step in (plan.steps + resumed + Array(writer.children.values)).flatMap({ $0.steps?.steps ?? [] })
        where step.state == .done {
            guard let link = step.child, writer.completeChildren[link.id] == nil else { continue }
            writer.completeChildren[link.id] = try await source.jobIfKnown(link.id, board: link.board)?.name
            if try await target.hasCompleted(link.id, board: board) { writer.takenIDs.insert(link.id) }
        }
        try await writer.requireQuietBoard(for: (plan.steps + resumed).filter { $0.steps?.steps.isEmpty == false }.map(\.job))
    }

    /// Returns the number of jobs that were left out because another job has their key, or that of a dependency.
    func write(to target: JobboardClient) async throws -> Int {
        if !claims { try await setup?.applyBeforeJobs(to: target) }
        for step in resumed { try await writer.write(step.steps, to: step.job.id, trash: (step.isTrashed, step.reason)) }
        for job in plan.replaced {
            try await trash(job.id, because: nil, in: target)
            try await target.purge(job.id, board: board)
        }
        var (rest, size, conflicts) = (plan.steps.filter { $0.caller == nil }[...], Self.batchJobs, Set<JobID>())
        while let first = rest.first {
            var bytes = 0
            let batch = rest.prefix(size).prefix { step in
                // Later jobs may depend on the children that its steps post.
                defer { bytes += step.steps == nil ? step.job.textBytes : Self.batchBytes }
                return bytes < Self.batchBytes
            }
            do throws(JobboardError) {
                conflicts.formUnion(try await post(batch.map(\.job), to: target))
            } catch {
                if error.code == .notFound, first.job.after.contains(where: { conflicts.contains($0) }) {
                    conflicts.insert(first.job.id)
                    rest = rest.dropFirst()
                    continue
                }
                // Jobs for the trash count towards a quota until they are there, so fewer at a time may fit. A job whose key is
                // taken shows only in a post without its dependants.
                guard error.code == .quotaExceeded || error.code == .notFound, batch.count > 1 else { throw error }
                size = batch.count / 2
                continue
            }
            size = min(size * 2, Self.batchJobs)
            let done = batch.filter { $0.isTrashed && !$0.isAwaited && $0.steps == nil && !conflicts.contains($0.job.id) }
            try await withThrowingDiscardingTaskGroup { group in
                for step in done { group.addTask { try await trash(step.job.id, because: step.reason, in: target) } }
            }
            if let last = batch.last, last.steps != nil, !conflicts.contains(last.job.id) {
                try await writer.write(last.steps, to: last.job.id, trash: (last.isTrashed, last.reason))
            }
            rest = rest.dropFirst(batch.count)
        }
        try await finishDependencies(of: plan.steps.filter { !conflicts.contains($0.job.id) }, in: target)
        try await setup?.applyAfterJobs(to: target)
        return conflicts.count
    }

    /// Returns the jobs that were left out because of their keys.
    private func post(_ jobs: [NewJob], to target: JobboardClient) async throws(JobboardError) -> [JobID] {
        let answers = try await target.post(jobs, board: board)
        var (conflicts, purged) = ([JobID](), [NewJob]())
        for (job, answer) in zip(jobs, answers) where answer.job.id != job.id || answer.job.isGone {
            guard answer.job.id == job.id, answer.job.state == .trashed else {
                conflicts.append(job.id)
                continue
            }
            // A key that is held until a certain time outlasts a purge, and would keep out the copy of its own job.
            var keyless = job
            (keyless.key, keyless.keyUntil) = (nil, .ended)
            purged.append(keyless)
        }
        try await target.post(purged, board: board)
        return conflicts
    }

    /// Dependants go to the trash before their dependencies, so that each keeps its own reason.
    private func finishDependencies(of steps: [CopyPlan.Step], in target: JobboardClient) async throws(JobboardError) {
        for step in (unfinished + steps.filter { $0.isTrashed && $0.isAwaited }).reversed() {
            try await trash(step.job.id, because: step.reason, in: target)
        }
        for step in steps where step.outlivesTrash {
            guard try await target.job(step.job.id, board: board).state == .trashed else { continue }
            try await target.restore(step.job.id, board: board)
            guard let start = step.job.notBefore else { continue }
            var changes = JobChanges()
            changes.notBefore = start
            try await target.set(step.job.id, changes, board: board)
        }
    }

    private func trash(_ id: JobID, because reason: String?, in target: JobboardClient) async throws(JobboardError) {
        try await target.trashUnlessGone(id, because: reason, board: board)
    }
}

extension JobboardClient {
    /// Trashes an unclaimed job. A dependency that is in the trash may have taken it there already.
    func trashUnlessGone(_ id: JobID, because reason: String?, board: String) async throws(JobboardError) {
        do {
            try await trash(id, worker: TrashCommand.noOwner, reason: reason, board: board)
        } catch {
            guard error.code == .notClaimed else { throw error }
        }
    }
}
