import BoardRules
import WireFormat

/// Steps, signals, children and hooks. They are apart from `commands()` and the like, whose values must not change.
extension Dice {
    /// A step has no times before 1970.
    private mutating func stepTime() -> JobTimestamp { JobTimestamp(milliseconds: Int64(number() >> 1)) }
    private mutating func link() -> JobLink { JobLink(board: text(), id: jobID(), position: number()) }
    private mutating func deadline() -> StepDeadline { coin() ? .after(milliseconds: number()) : .at(time()) }

    private mutating func hookedJob() -> NewJob {
        var job = NewJob(id: jobID(), name: text())
        job.onTrash = newJob()
        if let id = maybe({ $0.jobID() }) { job.changeWorkflow { $0.hookJob = id } }
        return job
    }

    mutating func newStep() -> NewStep {
        let actions: [NewStep.Action] = [
            .value(bytes()), .error(bytes()), .unstored, .sleep(deadline()), .signal(text(), timeout: maybe { $0.deadline() }),
            .child(coin() ? newJob() : hookedJob(), isDetached: coin()),
        ]
        return NewStep(text(), actions[below(actions.count)])
    }

    private mutating func step() -> JobStep {
        var step = JobStep(text(), JobStep.Kind.allCases[below(4)], startedOn: time())
        step.state = JobStep.State.allCases[below(6)]
        step.value = bytes()
        step.isReferenced = coin()
        step.endedOn = maybe { $0.stepTime() }
        step.until = maybe { $0.stepTime() }
        step.subject = maybe { $0.coin() ? .signal($0.text()) : .child($0.link()) }
        return step
    }

    mutating func workflowJob() -> Job {
        var values = JobWorkflow.Values()
        values.steps = StepList(list { $0.step() })
        values.inbox = list { JobSignal($0.text(), value: $0.bytes(), sentOn: $0.time()) }
        values.suspension = maybe {
            JobSuspension(since: $0.time(), step: $0.step(), count: Int($0.small()), needsAll: $0.coin())
        }
        let awaited = list { Int($0.small()) }
        values.suspension?.awaited = awaited
        values.caller = maybe { JobCaller($0.link(), isDetached: $0.coin(), lead: UInt8($0.below(64))) }
        values.hook = maybe { $0.newJob() }
        values.hookJob = maybe { $0.jobID() }
        values.hasWaited = coin()
        values.omitted = coin() ? 0 : Int(small())
        var result = job()
        result.changeWorkflow { $0 = values }
        return result
    }

    /// A record, a signal and a restore.
    mutating func workflowCommands() -> [Command] {
        let wait = maybe { StepWait($0.list { $0.text() }, needsAll: $0.coin()) }
        let want = StepRequest(credential(), steps: list { $0.newStep() }, childBoard: maybe { $0.text() }, wait: wait)
        let resets: [StepReset] = [.keepSteps, .afresh, .fromStep(text())]
        return [
            .workflow(.record(want)),
            .workflow(.signal(board: text(), to: coin() ? .job(jobID()) : .key(text()), name: text(), value: bytes())),
            .workflow(.restore(board: text(), job: jobID(), resets[below(3)], revives: coin())),
        ]
    }

    mutating func workflowCalls() -> [SessionCommand] {
        var all = workflowCommands()
        all.append(.exchange(workflowCommands().filter(\.isOperation)))
        all.append(.post(board: text(), jobs: [hookedJob()]))
        all.append(.startBulk(BulkRequest(board: text(), filter: JobFilter([.waitsFor(text())]), action: .trash)))
        for var claim in commands() {
            claim.stepSupport = .steps
            if claim.stepSupport == .steps { all.append(claim) }
        }
        return all.map { SessionCommand(session: 300, sequence: 5, acknowledgedBelow: 4, command: $0) }
    }

    /// Races, continuing, late steps, and the hints of format 5.
    mutating func raceCalls() -> [SessionCommand] {
        var want = StepRequest(credential(), steps: list { $0.newStep() })
        for index in want.steps.indices { want.steps[index].digest = coin() ? number() : 0 }
        want.isRace = coin()
        want.unhandled = list { $0.text() }
        var claim = ClaimNext(board: text(), who: text())
        var job = newJob()
        claim.stepSupport = .races
        claim.minRank = UInt8(below(3))
        job.isMaxFailuresDefault = true
        claim.prefersRanks = coin()
        let next = Command.workflow(.continueWith(credential(), details: bytes(), unread: list { $0.text() }))
        let all: [Command] = [
            .workflow(.record(want)), next, .exchange([next]), .claimNext(claim), .post(board: text(), jobs: [job]),
            .workflow(.windUp(credential(), steps: list { $0.newStep() }, hasEnded: coin())),
            .claim(board: text(), job: jobID(), who: text(), leaseMilliseconds: nil, stepSupport: .races),
        ]
        return all.map { SessionCommand(session: 300, sequence: 5, acknowledgedBelow: 4, command: $0) }
    }

    private mutating func numberedStep() -> JobStep {
        var step = step()
        if coin() { step.state = .withdrawn }
        step.order = small()
        step.digest = coin() ? number() : 0
        step.race = UInt16(below(3))
        step.isUnhandled = coin()
        step.isLate = coin()
        return step
    }

    mutating func raceResponses() -> [Response] {
        var job = workflowJob()
        var values = JobWorkflow.Values()
        values.steps = StepList(list { $0.numberedStep() })
        values.undone = maybe { $0.list { $0.numberedStep() } }
        values.rank = UInt8(below(4))
        values.needsRaces = coin()
        values.lostSignals = small()
        values.countsAtLastStep = FailureCounts(failures: small(), lostClaims: small())
        var run = CancelledRun(owner: text(), fence: number(), until: time())
        run.hookJob = maybe { $0.jobID() }
        run.delaysRestore = coin()
        run.isReset = coin()
        values.cancelledRun = coin() ? run : nil
        job.changeWorkflow { $0 = values }
        job.ownerSeesRaces = coin()
        var reason = WaitReason(.descendantFailing, text: text())
        reason.board = maybe { $0.text() }
        reason.name = maybe { $0.text() }
        var explanation = JobExplanation(reasons: [reason])
        explanation.restoreWarnings = list { $0.text() }
        explanation.purgeWarnings = list { $0.text() }
        return [.job(job), .explanation(explanation)]
    }

    mutating func stepsRequest() -> Request {
        .read(.flow(board: text(), .steps(jobID(), from: text(), limit: small())), fresh: coin())
    }

    mutating func workflowResponses() -> [Response] {
        var page = boards()
        var reason = WaitReason(.signal, until: maybe { $0.time() }, text: text())
        for index in page.boards.indices { page.boards[index].flow.suspended = number() }
        reason.since = time()
        return [.job(workflowJob()), .boards(page), .explanation(JobExplanation(reasons: [reason], lastClaim: nil))]
    }
}
