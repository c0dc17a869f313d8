/// Collects what the single commands would say about the jobs of one part of a preview.
struct BulkReview {
    /// A job's steps count as one record of a search for each this many, and its calls as this many records.
    private static let (stepsPerRecord, recordsForCalls) = (8, 20)

    private let machine: BoardMachine
    private let want: BulkRequest
    private let matcher: FilterMatcher
    /// How many more jobs the operation's limit allows.
    private var left: Int
    /// The children that each caller met so far would restore. Only looked up, never walked.
    private var children: [Slot: Set<Slot>] = [:]
    /// The first job that is restored with each key. Only looked up, never walked.
    private var keys: [[UInt8]: JobID] = [:]
    private(set) var notices = BulkNotices()

    init(_ want: BulkRequest, in machine: BoardMachine, at time: JobTimestamp) {
        self.machine = machine
        self.want = want
        matcher = FilterMatcher(want.filter, now: time)
        left = want.limit ?? .max
    }

    /// Takes a job that matches. Returns the work that this took, in records.
    mutating func add(_ job: Job, in slot: Slot, refusal: JobboardError?) -> Int {
        guard left > 0 else { return 0 }
        if let refusal { return add(refusal, of: job.id, in: slot) }
        if !yieldsKey(job, in: slot) { left -= 1 }
        // A job without relatives has no warnings, unless another job needs its result.
        guard job.extras != nil || job.state == .complete else { return 0 }
        guard !machine.slots[slot].isOnBoard, let explanation = Explainer(machine).explain(job.id, on: want.board) else {
            return 0
        }
        if want.action == .purge {
            notices.add(purging: job, explanation)
        } else {
            notices.add(restoring: job.id, explanation, want.reset ?? .keepSteps)
        }
        guard job.state == .trashed, !machine.slots[slot].steps.arePlain else { return work(for: slot) }
        // The explanation has read the steps of descendants too.
        return work(for: slot) + Explainer(machine).repeatedWork(of: slot).stepsRead / Self.stepsPerRecord
    }

    private mutating func add(_ refusal: JobboardError, of id: JobID, in slot: Slot) -> Int {
        var work = 0
        if want.reset == nil, let caller = restoredCaller(of: slot, work: &work) {
            let text = "it was compensated, but starts afresh when the restored job \(machine.slots[caller].id) goes on"
            notices.warnings.tally(BulkNotice(job: id, kind: BulkNotice.calledAgain, text: text))
        } else {
            // The message would name the operation as an owner.
            let text = refusal.code == .notOwner ? "job \(id) is claimed by \(refusal.owner ?? "")" : refusal.message
            notices.refusals.tally(BulkNotice(job: id, kind: refusal.code.rawValue, text: text))
        }
        return work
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
    private mutating func restoredCaller(of slot: Slot, work: inout Int) -> Slot? {
        guard machine.slots[slot].state == .trashed else { return nil }
        let lineage = machine.lineage(of: slot)
        for (child, caller) in zip(lineage, lineage.dropFirst()) {
            // A caller that starts afresh posts new children.
            guard machine.slots[caller].state == .trashed, !machine.slots[caller].hasFiredHook else { return nil }
            if children[caller] == nil {
                children[caller] = Set(Explainer(machine).childrenToRestore(of: caller))
                work += self.work(for: caller)
            }
            guard children[caller]?.contains(child) == true else { return nil }
            let job = machine.job(in: caller)
            if job.board == want.board, matcher.takes(job), machine.refusal(of: caller, by: want) == nil { return caller }
        }
        return nil
    }

    private func work(for slot: Slot) -> Int {
        let steps = machine.slots[slot].steps
        return steps.count / Self.stepsPerRecord + (steps.arePlain ? 0 : Self.recordsForCalls)
    }
}
