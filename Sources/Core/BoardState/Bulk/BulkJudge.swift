/// Says why an operation skips a job, during one search. It asks about each relative only once.
struct BulkJudge {
    private let machine: BoardMachine
    private let want: BulkRequest
    private let matcher: FilterMatcher
    private var descendants = FamilySearch()
    /// For each caller, whether the operation has its work repeated. Only looked up, never walked.
    private var isReplaced: [Slot: Bool] = [:]
    private var stepsOfCallers = 0

    init(_ want: BulkRequest, in machine: BoardMachine) {
        self.machine = machine
        self.want = want
        matcher = FilterMatcher(want.filter, now: machine.now)
    }

    /// The work that relatives have taken.
    var stepsRead: Int { descendants.stepsRead + stepsOfCallers }

    mutating func refusal(of slot: Slot) -> JobboardError? {
        let id = machine.slots[slot].id
        if want.reset != nil, want.reset != .keepSteps, let caller = matchingCaller(of: slot), hasWorkRepeated(caller) {
            return .leftToCaller(id, machine.slots[caller].id)
        }
        if let refusal = ownRefusal(of: slot) { return refusal }
        // A reset says what becomes of the calls.
        guard want.reset == nil, isCareful(with: slot) else { return nil }
        let found = descendants.first(below: slot, in: machine, children: machine.failedChildren) { [machine, want] in
            want.caution(for: machine.slots[$0]) != nil
        }
        guard let found else { return nil }
        let isNear = machine.slots[found].board == machine.slots[slot].board
        return want.caution(for: machine.slots[found])?.refusal(of: id, calling: isNear ? machine.slots[found].id : nil)
    }

    private func ownRefusal(of slot: Slot) -> JobboardError? {
        guard isCareful(with: slot) else { return machine.refusal(of: slot, by: want) }
        let id = machine.slots[slot].id
        if let caution = want.caution(for: machine.slots[slot]) { return caution.refusal(of: id) }
        guard isLeftBehind(slot) else { return machine.refusal(of: slot, by: want) }
        return JobboardError(.invalidArgument, "the caller of job \(id) has ended or was compensated; restore it by its id")
    }

    /// Such a child would ship an order that was refunded, or shipped in another way.
    private func isLeftBehind(_ child: Slot) -> Bool {
        guard machine.slots[child].workflow?.values.caller?.isDetached == false else { return false }
        guard let caller = machine.caller(of: child) else { return true }
        return machine.slots[caller].state == .complete || machine.slots[caller].hasFiredHook
    }

    /// With a reset, the client restores the jobs, so the format makes no difference.
    private func isCareful(with slot: Slot) -> Bool {
        machine.slots[slot].state == .trashed && (want.action == .restore || want.action == .retry)
            && (machine.format.has(.carefulRestores) || want.reset != nil)
    }

    // MARK: Restores that drop steps

    private func matchingCaller(of slot: Slot) -> Slot? {
        guard let caller = machine.caller(of: slot), machine.boardName(of: caller) == want.board,
            machine.slots[caller].state == .trashed, isReplaced[caller] != nil || matcher.takes(machine.job(in: caller))
        else { return nil }
        return caller
    }

    /// Whether the request drops the steps of this job, or of one above it. That job then calls for the same work again.
    private mutating func hasWorkRepeated(_ slot: Slot) -> Bool {
        var path: [Slot] = []
        var next: Slot? = slot
        var answer: Bool?
        while let job = next, answer == nil, path.count < machine.limits.steps {
            path.append(job)
            if isReplaced[job] == nil { stepsOfCallers += machine.slots[job].steps.count }
            answer = isReplaced[job] ?? (ownRefusal(of: job) == nil ? true : nil)
            next = answer == nil ? matchingCaller(of: job) : nil
        }
        for job in path { isReplaced[job] = answer ?? false }
        return answer ?? false
    }
}

extension BulkRequest {
    func caution(for job: JobRecord) -> Caution? { caution(failure: job.lastFailure, marks: job.extras?.values.marks ?? []) }
}

extension BoardMachine {
    /// The children that the job would call again, without those that were cancelled only because it had given up on them.
    fileprivate func failedChildren(of slot: Slot) -> [Slot] {
        callsToRestore(of: slot).filter { step, child in
            let wasGivenUp = step.state != .failed || slots[child].lastEvent > slots[slot].lastEvent
            return !wasGivenUp || slots[child].lastFailure != Self.cancelled
        }.map(\.child)
    }
}
