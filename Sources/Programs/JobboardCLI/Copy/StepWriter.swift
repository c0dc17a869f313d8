import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// Gives posted copies their steps, signals and children. Only an owner can record steps, so it claims each copy for that.
///
/// A copy stays claimed until it has everything, so that a repeated command finds it and goes on.
struct StepWriter {
    static let worker = "jobboard copy"
    private static let lease = Duration.seconds(86_400)
    /// Settles a sleep or a timeout at once, whatever the target's clock says.
    private static let atOnce = StepDeadline.after(milliseconds: 0)

    let client: JobboardClient
    let board: String
    /// The unfinished and trashed children, which their callers' steps post.
    var children: [JobID: CopyPlan.Step] = [:]
    /// The names of complete children, as far as they are known.
    var completeChildren: [JobID: String] = [:]
    /// Those of them that the target has too.
    var takenIDs: Set<JobID> = []

    /// Whether a job of the target may be a copy that still lacks steps or signals.
    static func mayBeUnfinished(_ job: Job) -> Bool {
        let isBare = job.suspension == nil && job.steps.isEmpty && job.checkpoint == nil
        return job.owner == worker || job.state == .unclaimed && job.claims == 0 && isBare
    }

    /// Throws if the board could refuse the claims, or a worker could take a copy before it has its steps.
    func requireQuietBoard(for jobs: [NewJob]) async throws {
        guard let first = jobs.first else { return }
        func refusal(_ advice: String) -> CommandFailure {
            .cannotCopy(
                first.id,
                "needs a claim to get its steps, checkpoint or result; first \(advice) on board \(board) of this cluster")
        }
        let status = try await client.boardStatusOrEmpty(board)
        if status.pauses.contains(where: { $0.flow.contains(.claims) }) { throw refusal("resume the claims") }
        let flow = client.flowControl(board: board)
        let rules = try await flow.policies()
        let groups = Set(jobs.compactMap(\.group))
        if rules.contains(where: { $0.pattern == "*" && $0.policy.together || groups.contains(where: $0.covers) }) {
            throw refusal("delete the group policies")
        }
        for paused in try await flow.pausedGroups() where groups.contains(paused.name) {
            throw refusal("resume group \(paused.name)")
        }
        if try await client.explainClaim(worker: Self.worker, board: board).waitingClaims > 0 {
            throw refusal("stop the workers")
        }
        for try await job in client.jobs(states: [.claimed], board: board) where job.owner != Self.worker {
            throw refusal("stop the workers")
        }
    }

    /// Does nothing if the copy is finished, or has been worked on. `trash`: it ends in the trash, for this reason.
    /// `isNew`: it has just been posted, so it lacks everything even if a worker has taken it.
    func write(_ copy: StepCopy?, to id: JobID, trash: (is: Bool, reason: String?), isNew: Bool = false) async throws {
        var job = try await client.job(id, board: board)
        guard Self.mayBeUnfinished(job) else {
            guard isNew, let copy, job.state != .trashed else { return }
            guard !copy.needsClaim, !trash.is else {
                throw CommandFailure.cannotCopy(
                    id, "was claimed before it had its steps; stop the workers, cancel and purge the copy, and repeat the command"
                )
            }
            for signal in copy.signals { try await send(signal, to: job) }
            return
        }
        if let copy, copy.needsClaim {
            // Steps with an order come with their marks of unhandled errors, so the cluster must not guess at those.
            let support: StepSupport =
                copy.errorRecording != .off ? .attempts : copy.steps.contains { $0.order > 0 } ? .races : .steps
            if job.state == .unclaimed {
                job = try await JobboardClient(sharing: client, stepSupport: support)
                    .claim(id, worker: Self.worker, lease: Self.lease, board: board)
            }
            try await record(copy, of: job)
            if let checkpoint = copy.checkpoint {
                _ = try await client.extend(
                    id, worker: Self.worker, fence: job.fence, lease: Self.lease, checkpoint: checkpoint, board: board)
            }
        }
        let sent = job.steps.count == copy?.steps.count ? job.signals.count : 0
        for signal in (copy?.signals ?? []).dropFirst(sent) { try await send(signal, to: job) }
        if trash.is {
            try await client.trash(id, worker: Self.worker, fence: job.fence, reason: trash.reason, board: board)
        } else if let copy, copy.wait != nil || copy.errorRecording.hold != nil, job.state == .claimed {
            var last = request([], of: job, copy)
            if let hold = copy.errorRecording.hold { last.hold = hold.reason } else { last.wait = copy.wait }
            try await client.perform(.record(last))
        } else if job.state == .claimed {
            let left = max(0, (copy?.notBefore?.milliseconds ?? 0) - JobTimestamp.now.milliseconds)
            _ = try await client.abandonUnstarted(
                id, worker: Self.worker, fence: job.fence, delay: left > 0 ? .milliseconds(left) : nil, board: board)
        }
    }

    private func request(_ steps: [NewStep], of job: Job, _ copy: StepCopy) -> StepRequest {
        var request = StepRequest(ClaimCredential(board: board, job: job.id, who: Self.worker, fence: job.fence), steps: steps)
        request.recordsErrors = copy.errorRecording != .off
        return request
    }

    /// Consumes the copy of a complete job, unless that is done.
    func complete(_ id: JobID, result: [UInt8]?) async throws {
        var job = try await client.job(id, board: board)
        guard job.state != .complete, Self.mayBeUnfinished(job) else { return }
        if job.state == .unclaimed { job = try await client.claim(id, worker: Self.worker, lease: Self.lease, board: board) }
        _ = try await client.consume(id, worker: Self.worker, fence: job.fence, resultJSON: result, board: board)
    }

    /// Leaves out what an interrupted run has done.
    private func record(_ copy: StepCopy, of job: Job) async throws {
        let recorded = Dictionary(job.steps.map { (Array($0.name.utf8), $0.state) }) { first, _ in first }
        var gathered: [NewStep] = []
        var hasSignal = !job.signals.isEmpty
        func flush() async throws {
            for batch in NewStep.batches(gathered) { try await client.perform(.record(request(batch, of: job, copy))) }
            gathered = []
        }
        func send(signalOf step: JobStep) async throws {
            if let signal = copy.signal(takenBy: step) { try await self.send(signal, to: job) }
        }
        for move in copy.moves {
            switch move {
            case .record(let steps) where recorded[Array(steps[0].name.utf8)] != nil: break
            case .record(let steps) where steps[0].race == 0: gathered.append(newStep(steps[0], copy))
            case .record(let steps):
                try await flush()
                if StepCopy.settlesAtOnce(steps), let winner = steps.first(where: \.hasTakenSignal) {
                    if !hasSignal { try await send(signalOf: winner) }
                    hasSignal = false
                }
                var race = request(steps.map { newStep($0, copy) }, of: job, copy)
                race.isRace = true
                try await client.perform(.record(race))
            case .settle(let step):
                try await flush()
                if step.child != nil {
                    try await finishChild(of: step)
                } else if recorded[Array(step.name.utf8)] != .done {
                    try await send(signalOf: step)
                }
            }
        }
        try await flush()
        var handled = copy.steps.filter { $0.isHandled && copy.errorRecording != .off }.map(\.name)[...]
        while !handled.isEmpty {
            var marks = request([], of: job, copy)
            marks.handled = Array(handled.prefix(BoardLimits().stepsAtOnce))
            try await client.perform(.record(marks))
            handled = handled.dropFirst(marks.handled.count)
        }
        var last = request([], of: job, copy)
        last.unhandled = copy.steps.filter(\.isUnhandled).map(\.name)
        if !last.unhandled.isEmpty { try await client.perform(.record(last)) }
    }

    private func newStep(_ step: JobStep, _ copy: StepCopy) -> NewStep {
        var new = NewStep(step.name, action(of: step))
        new.digest = step.digest
        if copy.errorRecording != .off { new.runMilliseconds = step.runMilliseconds }
        return new
    }

    private func action(of step: JobStep) -> NewStep.Action {
        if let name = step.attemptOf {
            let left: Int64 = step.state == .pending ? (step.until?.milliseconds ?? 0) - JobTimestamp.now.milliseconds : 0
            return .attempt(of: name, error: step.value, delayMilliseconds: UInt64(clamping: left))
        }
        let end: StepDeadline? =
            switch step.state {
            case .pending: step.until.map { .at($0) }
            case .withdrawn: step.until.map { _ in .after(Self.lease) }
            case .done where step.kind == .signal: nil
            default: Self.atOnce
            }
        if let name = step.signal { return .signal(name, timeout: end) }
        // The race is won at once again, so this job isn't posted.
        if step.kind == .child, step.state == .withdrawn { return .child(NewJob(name: "withdrawn child")) }
        if let link = step.child {
            let child = children[link.id]
            var job = child?.job ?? NewJob(id: standIn(for: link.id), name: completeChildren[link.id] ?? "forgotten child")
            // A copy has all that its original has inherited.
            job.inherits = false
            return .child(job, isDetached: child?.isDetached ?? false)
        }
        if step.kind == .sleep { return .sleep(end ?? Self.atOnce) }
        return step.state == .unstored ? .unstored : step.state == .failed ? .error(step.value) : .value(step.value)
    }

    /// The id of the job that is posted and consumed in place of a complete child. It must not replace the real one.
    private func standIn(for id: JobID) -> JobID {
        takenIDs.contains(id) ? JobID(derivedFrom: ContentDigest(of: Array("copy of \(id)".utf8))) : id
    }

    /// Only a child's end settles its step, so a complete child is consumed again, with its result.
    private func finishChild(of step: JobStep) async throws {
        guard let id = step.child?.id else { return }
        if let child = children[id] {
            guard child.steps != nil || child.isTrashed else { return }
            try await write(child.steps, to: id, trash: (child.isTrashed, child.reason))
        } else if step.state == .done {
            try await complete(standIn(for: id), result: step.value.isEmpty ? nil : step.value)
        }
    }
}

extension CommandFailure {
    /// `problem`: what the job is or has.
    static func cannotCopy(_ id: JobID, _ problem: String) -> CommandFailure {
        CommandFailure(.refused, code: "refused", Console.printable("job \(id) \(problem)"))
    }

    static func notCopied(_ conflicts: Int) -> CommandFailure {
        let cause = "another job has the key, or that of a dependency"
        return CommandFailure(
            .refused, code: "duplicate", "\(PostingTally.count(conflicts, "job")) not copied because \(cause); the rest is")
    }
}
