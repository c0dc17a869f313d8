import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// Writes the jobs of one board to another cluster. What can't be copied whole is refused before anything is written, and a
/// copy can be repeated after an interruption.
struct BoardCopy {
    /// Well below the limits of a post.
    private static let batchJobs = 500
    private static let batchBytes = 1 << 20
    /// How many copies get their steps at the same time.
    private static let batchWorkflows = 64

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
    private var claims: Bool { (plan.steps + resumed).contains(where: \.needsClaim) }

    init(_ source: CopySource, to target: JobboardClient, dropsLostParents: Bool) async throws {
        board = source.board
        setup = source.setup
        let jobs = source.jobs
        // A token that may only post can still copy the jobs that need nothing else.
        let grant = try await target.grant()
        let mayRead = grant.refusal(of: AccessRule("read jobs", .read, .callersBoards)) == nil
        let status = mayRead ? try await target.boardStatusOrEmpty(board) : nil
        let limits = source.setup?.settings ?? BoardSettings()
        deletion = limits == BoardSettings() ? nil : status.flatMap { limits.deletion(on: $0, resets: true) }
        var known = mayRead ? try await Self.jobs(of: board, in: target) : [:]
        func draft(_ known: [JobID: Job], _ parentage: Parentage) -> CopyPlan {
            CopyPlan(source: Array(jobs.values), selected: source.selected, target: known, parentage: parentage, now: .now)
        }
        let planned: [Job] = draft(known, Parentage()).steps.compactMap { jobs[$0.job.id] }
        let parentage = try await source.parentage(of: planned)
        if mayRead {
            let related: [JobID] = planned.flatMap { [$0.id] + $0.after + $0.singleParents } + parentage.complete.keys
            let missing = Set(related).filter { known[$0] == nil }.map {
                jobs[$0] ?? parentage.complete[$0] ?? source.unknown($0)
            }
            for job in try await target.archivedRuns(of: missing) { known[job.id] = job }
        }
        plan = draft(known, parentage)
        unfinished = CopyPlan.unfinished(source: jobs, target: known)
        try plan.checkWorkflows(source: jobs, target: known)
        if !dropsLostParents { try plan.requireParents(remedy: source.remedyForParents) }
        if let status { try plan.checkPosts(on: status, known: known, now: .now) }
        // How an empty target would get them.
        let all = jobs.values.contains { $0.workflow != nil || $0.checkpoint != nil } ? draft([:], parentage).copies : []
        resumed = try await Self.interrupted(among: all, source: jobs, known: known, in: target)
        writer = StepWriter(client: target, board: board, takenIDs: Set(parentage.complete.keys))
        for step in all + plan.steps where step.caller != nil { writer.children[step.job.id] = step }
        let needsMore = (plan.steps + resumed + unfinished).contains { $0.state != .unclaimed || $0.steps != nil }
        let rule = AccessRule("copy jobs with their states, steps or parents", .admin, .callersBoards)
        if needsMore, let refusal = grant.refusal(of: rule) { throw refusal }
        try await prepareWorkflows(from: source, to: target)
    }

    /// Without their details.
    private static func jobs(of board: String, in target: JobboardClient) async throws -> [JobID: Job] {
        var known: [JobID: Job] = [:]
        for try await var job in target.jobs(states: .all, board: board) {
            job.details = []
            known[job.id] = job
        }
        return known
    }

    /// A job with its original's time is no copy: the source was restored from the target's backup.
    private static func interrupted(
        among steps: [CopyPlan.Step], source: [JobID: Job], known: [JobID: Job], in target: JobboardClient
    ) async throws -> [CopyPlan.Step] {
        let present = steps.filter { $0.steps != nil && $0.caller == nil }.compactMap { known[$0.job.id] }
        let open = try await target.withSteps(present.filter(StepWriter.mayBeUnfinished)).filter { copy in
            guard let original = source[copy.id], copy.createdOn != original.createdOn else { return false }
            let isClaimed = !original.steps.isEmpty || original.checkpoint != nil
            return StepWriter.mayBeUnfinished(copy) && (isClaimed || copy.signals.count < original.signals.count)
        }
        let ids = Set(open.map(\.id))
        return steps.filter { ids.contains($0.job.id) }
    }

    /// Throws if a family spans boards, or if the target would refuse a part of the copy.
    private mutating func prepareWorkflows(from source: CopySource, to target: JobboardClient) async throws {
        for step in plan.steps {
            guard let link = source.jobs[step.job.id]?.calledBy, link.board != board,
                let caller = try await source.job(link), caller.state != .complete
            else { continue }
            throw CommandFailure.cannotCopy(
                step.job.id, "is a child of job \(link.id) on board \(link.board); a family can't be split")
        }
        for step in (plan.steps + resumed + Array(writer.children.values)).flatMap({ $0.steps?.steps ?? [] })
        where step.state == .done {
            guard let link = step.child, writer.completeChildren[link.id] == nil else { continue }
            writer.completeChildren[link.id] = try await source.job(link)?.name
            if try await target.hasCompleted(link.id, board: board) { writer.takenIDs.insert(link.id) }
        }
        try await writer.requireFormat(for: plan.steps + resumed)
        try await writer.requireQuietBoard(for: (plan.steps + resumed).filter(\.needsClaim).map(\.job))
    }

    /// Returns the answers to the posts, and the number of jobs that were left out because another job has their key, or that of
    /// a dependency.
    func write(to target: JobboardClient) async throws -> (answers: [PostedJob], conflicts: Int) {
        do {
            return try await writeSteps(to: target)
        } catch var error as JobboardError {
            error.message = "board \(board): \(error.message); repeat the command to continue"
            throw error
        }
    }

    private func writeSteps(to target: JobboardClient) async throws -> (answers: [PostedJob], conflicts: Int) {
        var answers: [PostedJob] = []
        if !claims { try await setup?.applyBeforeJobs(to: target) }
        for step in resumed { try await finish(step, isNew: false) }
        for job in plan.replaced {
            try await trash(job.id, because: nil, in: target)
            try await target.purge(job.id, board: board)
        }
        var rest = plan.steps.filter { $0.caller == nil }[...]
        var size = Self.batchJobs
        var conflicts = Set<JobID>()
        while let first = rest.first {
            var bytes = 0
            let batch = rest.prefix(size).prefix { step in
                defer { bytes += Self.weight(of: step) }
                return bytes < Self.batchBytes && step.isComplete == first.isComplete
            }
            do throws(JobboardError) {
                let posted = try await post(batch.map(\.job), to: target)
                conflicts.formUnion(posted.conflicts)
                if !first.isComplete { answers += posted.answers }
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
                for step in batch where step.isComplete {
                    group.addTask { try await writer.complete(step.job.id, result: step.result) }
                }
            }
            let workflows: [CopyPlan.Step] = batch.filter { $0.steps != nil && !conflicts.contains($0.job.id) }
            try await withThrowingDiscardingTaskGroup { group in
                for step in workflows where !step.affectsLaterJobs { group.addTask { try await finish(step) } }
            }
            for step in workflows where step.affectsLaterJobs { try await finish(step) }
            rest = rest.dropFirst(batch.count)
        }
        try await finishDependencies(of: plan.steps.filter { !conflicts.contains($0.job.id) }, in: target)
        try await setup?.applyAfterJobs(to: target)
        return (answers, conflicts.count)
    }

    /// How much of `batchBytes` a job takes up.
    private static func weight(of step: CopyPlan.Step) -> Int {
        guard let copy = step.steps else { return step.job.textBytes }
        if step.affectsLaterJobs { return batchBytes }
        let values: Int = copy.steps.reduce(0) { (sum: Int, next: JobStep) -> Int in sum + next.value.count }
        return step.job.textBytes + max(values, batchBytes / batchWorkflows)
    }

    /// Gives a posted copy its steps and signals.
    private func finish(_ step: CopyPlan.Step, isNew: Bool = true) async throws {
        try await writer.write(step.steps, to: step.job.id, trash: (step.isTrashed, step.reason), isNew: isNew)
    }

    /// `conflicts`: the jobs that were left out because of their keys.
    private func post(_ jobs: [NewJob], to target: JobboardClient) async throws(JobboardError) -> (
        answers: [PostedJob], conflicts: [JobID]
    ) {
        let answers = try await target.post(jobs, board: board)
        var conflicts = [JobID]()
        var purged = [NewJob]()
        for (job, answer) in zip(jobs, answers) where answer.job.id != job.id || answer.job.isGone {
            guard answer.job.id == job.id, answer.job.state == .trashed else {
                conflicts.append(job.id)
                continue
            }
            // A key that is held until a certain time outlasts a purge, and would keep out the copy of its own job.
            var keyless = job
            keyless.key = nil
            keyless.keyUntil = .ended
            purged.append(keyless)
        }
        let own = zip(jobs, answers).filter { $0.id == $1.job.id && !$1.job.isGone }.map(\.1)
        return (own + (try await target.post(purged, board: board)), conflicts)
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
