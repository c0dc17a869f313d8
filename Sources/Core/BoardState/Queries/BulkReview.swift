/// Collects what the single commands would say about the jobs of one part of a preview.
struct BulkReview {
    /// A job's steps count as one record of a search for each this many, and its calls as this many records.
    private static let stepsPerRecord = 8
    private static let recordsForCalls = 5

    private let machine: BoardMachine
    private let want: BulkRequest
    private let matcher: FilterMatcher
    /// How many more jobs the operation's limit allows.
    private var left: Int
    /// The children that each caller met so far would restore. Only looked up, never walked.
    private var children: [Slot: Set<Slot>] = [:]
    /// For each caller met so far, the job that the operation restores: itself, or one above it that calls it again.
    private var restored: [Slot: Slot?] = [:]
    private var judge: BulkJudge
    private var compensated = FamilySearch()
    private var stepsOfCallers = 0
    /// The first job that is restored with each key. Only looked up, never walked.
    private var keys: [[UInt8]: JobID] = [:]
    private(set) var notices = BulkNotices()

    init(_ want: BulkRequest, in machine: BoardMachine, at time: JobTimestamp) {
        self.machine = machine
        self.want = want
        matcher = FilterMatcher(want.filter, now: time)
        left = want.limit ?? .max
        judge = BulkJudge(want, in: machine)
    }

    /// The work that relatives have taken.
    var stepsRead: Int { compensated.stepsRead + judge.stepsRead + stepsOfCallers }

    /// Takes a job that matches. Returns the work that this took, in records.
    mutating func add(_ job: Job, in slot: Slot, refusal: JobboardError?) -> Int {
        guard left > 0 else { return 0 }
        let before = stepsRead
        if let refusal {
            add(refusal, of: job.id, in: slot)
        } else {
            if !yieldsKey(job, in: slot) { left -= 1 }
            // A job without relatives has no warnings, unless another job needs its result.
            guard job.extras != nil || job.state == .complete, !machine.slots[slot].isOnBoard else { return 0 }
            addWarnings(of: job, in: slot)
        }
        let steps = machine.slots[slot].steps
        return (steps.count + stepsRead - before) / Self.stepsPerRecord + (steps.arePlain ? 0 : Self.recordsForCalls)
    }

    private mutating func addWarnings(of job: Job, in slot: Slot) {
        let explainer = Explainer(machine)
        var explanation = JobExplanation(reasons: [])
        if want.action == .purge {
            explanation.purgeWarnings = explainer.purgeWarnings(of: slot)
            notices.add(purging: job, explanation)
        } else {
            explanation.restoreWarnings = explainer.restoreWarnings(of: slot, search: &compensated)
            notices.add(restoring: job.id, explanation, want.reset ?? .keepSteps)
        }
    }

    private mutating func add(_ refusal: JobboardError, of id: JobID, in slot: Slot) {
        guard want.reset == nil, let caller = restoredCaller(of: slot) else {
            // The message would name the operation as an owner.
            let text = refusal.code == .notOwner ? "job \(id) is claimed by \(refusal.owner ?? "")" : refusal.message
            return notices.refusals.tally(BulkNotice(job: id, kind: refusal.code.rawValue, text: text))
        }
        let what = machine.slots[slot].hasFiredHook ? "it was compensated, but starts afresh" : "it is called again"
        let text = "\(what) when the restored job \(machine.slots[caller].id) goes on"
        notices.warnings.tally(BulkNotice(job: id, kind: BulkNotice.calledAgain, text: text))
    }

    /// Whether a job that is restored earlier takes this one's key. It may end before this one has its turn, so that only warns.
    private mutating func yieldsKey(_ job: Job, in slot: Slot) -> Bool {
        guard job.state == .trashed, want.action != .purge, machine.slots[slot].holdsKeyOnBoard,
            let key = machine.slots[slot].key.map({ Array($0.utf8) })
        else { return false }
        guard let first = keys[key] else {
            keys[key] = job.id
            return false
        }
        let text = "it stays in the trash if job \(first), which is restored first, still holds their key"
        notices.warnings.tally(BulkNotice(job: job.id, kind: "key", text: text))
        return true
    }

    /// The job that the operation restores, and that then calls this one again, directly or through others.
    private mutating func restoredCaller(of slot: Slot) -> Slot? {
        guard machine.slots[slot].state == .trashed else { return nil }
        var path: [Slot] = []
        var found: Slot?
        while found == nil, path.count < machine.limits.steps, let caller = callerToRestore(path.last ?? slot) {
            if let known = restored[caller] {
                found = known
                break
            }
            path.append(caller)
            let job = machine.job(in: caller)
            if job.board == want.board, matcher.takes(job), judge.refusal(of: caller) == nil { found = caller }
        }
        for caller in path { restored[caller] = .some(found) }
        return found
    }

    /// The job's caller, if that calls it again after a restore.
    private mutating func callerToRestore(_ child: Slot) -> Slot? {
        // A caller that starts afresh posts new children.
        guard let caller = machine.caller(of: child), machine.slots[caller].state == .trashed, !machine.slots[caller].hasFiredHook
        else { return nil }
        if children[caller] == nil {
            children[caller] = Set(machine.callsToRestore(of: caller).map(\.child))
            stepsOfCallers += machine.slots[caller].steps.count
        }
        return children[caller]?.contains(child) == true ? caller : nil
    }
}
