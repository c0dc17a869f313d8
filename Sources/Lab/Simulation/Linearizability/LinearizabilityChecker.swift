package import BoardRules

/// Checks whether a client history is linearizable: whether a single board explains all answers if each operation took effect at
/// one moment between its call and its return.
///
/// Checked:
/// - For each job: all operations that name it. Checking jobs separately is enough (Herlihy and
///   Wing, 1990). An operation with an unknown answer may take effect at any time after its call, or never.
/// - Across jobs: fences are unique, and if one claim returned before another was called, the later one has the greater fence.
///
/// A `claimNext` counts as a claim of each job it got. For one that got nothing the check is weaker: no job was certainly
/// claimable from before its call until after its return. Not checked: listings, whether `claimNext` took the first jobs in order
/// and as many as it could, and whether the jobs of one post appeared together.
///
/// A lease may expire at any time from the call of its claim or extend, plus the lease, less `clockSlack`. If `clockSlack` is
/// nil, a lease may expire at once.
package struct LinearizabilityChecker {
    package struct Finding: Sendable, Equatable, CustomStringConvertible {
        package var job: JobID?
        /// One line that explains the violation.
        package var description: String
    }

    package struct Verdict: Sendable, Equatable {
        package var operations = 0
        package var jobs = 0
        package var unknown = 0
        package var violations: [Finding] = []
        /// Jobs with too many possible orders to try: neither correct nor wrong.
        package var undecided: [JobID] = []

        package var isGood: Bool { violations.isEmpty && undecided.isEmpty }
    }

    /// The most by which log time can run ahead of real time, in microseconds; nil if unknown.
    package var clockSlack: UInt64?
    /// The clients use the Swift library, which abandons a claim if its answer comes after the caller has given up. The history
    /// doesn't show that, so a claim without an answer may end at once.
    package var abandonsLateClaims: Bool
    /// The number of states to try for one job before it counts as undecided.
    package var effort = 2_000_000

    private var names: [String: Int32] = [:]
    private var nameList: [String] = []

    package init(clockSlack: UInt64? = nil, abandonsLateClaims: Bool = false) {
        self.clockSlack = clockSlack
        self.abandonsLateClaims = abandonsLateClaims
    }

    package mutating func check(_ history: [Operation]) -> Verdict {
        var verdict = Verdict()
        verdict.operations = history.count
        verdict.unknown = history.count { $0.answer == .unknown }
        verdict.violations += FenceCheck.findings(history) + EmptyClaimCheck.findings(history)
        let parts = partition(history)
        verdict.jobs = parts.count
        let model = JobModel(ghosts: ghosts(history), mayForget: Self.mayForget(history))
        for (job, steps) in parts {
            var search = LinearizabilitySearch(steps, model)
            switch search.run(effort: effort) {
            case .explained: break
            case .tooHard: verdict.undecided.append(job)
            case .stuck(let step, let jobs, _):
                verdict.violations.append(explain(job, history[steps[step].source], jobs))
            }
        }
        return verdict
    }

    /// Whether more jobs may be complete than a board is sure to remember.
    private static func mayForget(_ history: [Operation]) -> Bool {
        let consumed = history.count { operation in
            if case .refused = operation.answer { return false }
            return operation.action == .consume
        }
        return consumed >= BoardLimits().completedJobs
    }

    /// Each job's operations. Jobs are in the order in which the history first names them.
    private mutating func partition(_ history: [Operation]) -> [(JobID, [ModelStep])] {
        var offsets: [JobID: Int] = [:]
        var parts: [(JobID, [ModelStep])] = []
        func add(_ job: JobID, _ step: ModelStep) {
            if let offset = offsets[job] { return parts[offset].1.append(step) }
            offsets[job] = parts.count
            parts.append((job, [step]))
        }
        for (source, operation) in history.enumerated() {
            if case .claimed(let claims) = operation.answer {
                for claim in claims { add(claim.job, step(operation, source, .claimed(fence: claim.fence))) }
                continue
            }
            for (offset, job) in operation.jobs.enumerated() {
                guard let answer = answer(of: operation, offset) else { continue }
                add(job, step(operation, source, answer))
            }
        }
        return parts
    }

    /// nil if the answer says nothing about the job.
    private mutating func answer(of operation: Operation, _ offset: Int) -> ModelStep.Answer? {
        switch operation.answer {
        case .unknown: operation.action == .owner || operation.action == .show ? nil : .unknown
        case .done(let state): .done(state)
        case .posted(let duplicates): .posted(isDuplicate: duplicates.isEmpty ? nil : duplicates[offset])
        case .claimed: nil
        case .seen(let state, let owner, let fence): .seen(state, owner: number(of: owner), fence: fence)
        case .refused(let code, _):
            switch JobboardError.Code(rawValue: code) {
            case .notFound: .notFound
            case .unclaimable: .unclaimable
            case .notClaimed: .notClaimed
            case .notOwner: .notOwner
            case .staleFence: .staleFence
            case .notTrashed: .notTrashed
            // For a post of several jobs it is unknown which of them existed with different content.
            case .duplicate where operation.jobs.count == 1: .duplicate
            default: nil
            }
        }
    }

    private mutating func step(_ operation: Operation, _ source: Int, _ answer: ModelStep.Answer) -> ModelStep {
        var named: Int32 = -1
        if case .refused(_, let owner) = operation.answer { named = number(of: owner) }
        return ModelStep(
            action: operation.action, who: number(of: operation.who), fence: operation.fence ?? 0,
            isDelayed: operation.isDelayed, endsFrom: endsFrom(operation), called: operation.called,
            returned: operation.returned ?? .max, answer: answer, namedOwner: named, source: source)
    }

    private func endsFrom(_ operation: Operation) -> UInt64 {
        if abandonsLateClaims, operation.action == .claim, operation.answer == .unknown { return 0 }
        guard let clockSlack, let lease = operation.leaseMilliseconds else { return 0 }
        let (end, overflow) = operation.called.addingReportingOverflow(lease.multipliedReportingOverflow(by: 1000).partialValue)
        return overflow || end < clockSlack ? 0 : end - clockSlack
    }

    private mutating func number(of name: String?) -> Int32 {
        guard let name else { return -1 }
        if let number = names[name] { return number }
        let number = Int32(nameList.count)
        names[name] = number
        nameList.append(name)
        return number
    }

    /// One ghost for each owner, with the earliest call. That allows more claims than were possible, so it can't cause a false
    /// violation.
    private mutating func ghosts(_ history: [Operation]) -> [(owner: Int32, since: UInt64)] {
        var ghosts: [(owner: Int32, since: UInt64)] = []
        for operation in history where operation.action == .claimNext && operation.answer == .unknown {
            let owner = number(of: operation.who)
            if let offset = ghosts.firstIndex(where: { $0.owner == owner }) {
                ghosts[offset].since = min(ghosts[offset].since, operation.called)
            } else {
                ghosts.append((owner, operation.called))
            }
        }
        return ghosts
    }

    private func explain(_ job: JobID, _ operation: Operation, _ jobs: [ModelJob]) -> Finding {
        let states = jobs.map(describe).joined(separator: ", or ")
        return Finding(job: job, description: "job \(job) is \(states); nothing explains \(operation)")
    }

    private func describe(_ job: ModelJob) -> String {
        switch job.phase {
        case .absent: "not there"
        case .ready: "claimable" + (job.lastFence > 0 ? " after fence \(job.lastFence)" : "")
        case .waiting: "waiting"
        case .claimed:
            "claimed by \(job.owner >= 0 ? nameList[Int(job.owner)] : "an unknown owner")"
                + (job.fence > 0 ? " with fence \(job.fence)" : "") + (job.endsFrom > 0 ? " until \(job.endsFrom) at least" : "")
        case .complete: "complete"
        case .trashed: "trashed"
        }
    }
}
