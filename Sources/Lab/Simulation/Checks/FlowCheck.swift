import BoardState
import Primitives

/// Checks from commands and events what is promised of groups, schedules and dependencies, on the board of `SimulatedFlow`.
struct FlowCheck {
    private struct Known {
        var group: String?
        var after: [JobID]
        /// Nil once that group has been empty.
        var afterGroup: String?
        var rule: FailedDependency
        var position: UInt64
        /// Nil once it is purged.
        var state: JobState? = .unclaimed
        var wasConsumed = false
        var wasTrashed = false
    }

    // The dictionaries are only looked up and counted.
    private var posts: [JobID: NewJob] = [:]
    private var jobs: [JobID: Known] = [:]
    /// The policies that commands have set, by the position of their events.
    private var changes: [UInt64: GroupRule] = [:]
    private var policies: [String: GroupPolicy] = [:]
    /// When each group had its last claim, since the last change of a policy.
    private var lastClaims: [String: (job: JobID, time: JobTimestamp)] = [:]
    private var lastRuns: [String: JobTimestamp] = [:]
    /// The schedules that have neither changed nor left out a run since their last one.
    private var unbroken: Set<String> = []

    /// A command that had an effect, whose first event has this position.
    mutating func take(_ command: Command, at position: UInt64) {
        guard command.facts.board == SimulatedFlow.board else { return }
        for job in command.facts.newJobs { posts[job.id] = job }
        if case .flow(_, .setGroup(let pattern, let policy, _)) = command {
            changes[position] = GroupRule(pattern: pattern, policy: policy)
        }
    }

    mutating func take(_ event: JobEvent, in machine: BoardMachine, _ coverage: inout Coverage) throws(Violation) {
        guard event.board == SimulatedFlow.board else { return }
        guard let id = event.job else {
            if let rule = changes.removeValue(forKey: event.position) {
                policies[rule.pattern] = rule.policy
                lastClaims = [:]
            }
            let words = event.failure?.split(separator: " ") ?? []
            if words.first == "schedule" { unbroken.remove(String(words[1])) }
            return
        }
        switch event.kind {
        case .posted: try posted(id, event, machine.job(id, on: event.board), &coverage)
        case .claimed:
            try checkClaim(of: id, event, &coverage)
            jobs[id]?.state = .claimed
        case .abandoned, .failed, .leaseExpired, .restored:
            jobs[id]?.state = .unclaimed
            guard event.failure == JobEvent.unstarted, machine.format >= .five, let group = jobs[id]?.group else { break }
            if lastClaims[group]?.job == id { lastClaims[group] = nil }
        case .consumed:
            jobs[id]?.state = .complete
            jobs[id]?.wasConsumed = true
        case .trashed:
            jobs[id]?.state = .trashed
            jobs[id]?.wasTrashed = true
            if event.failure == "dependency failed" { coverage.add(.dependantsTrashed) }
        case .purged: jobs[id]?.state = nil
        default: break
        }
        guard let group = jobs[id]?.group, count(group, .unclaimed) + count(group, .claimed) == 0 else { return }
        for (waiter, job) in jobs where job.afterGroup == group { jobs[waiter]?.afterGroup = nil }
    }

    /// To be called right after a command that had an effect. The machine's invariants compare its bytes with a recount.
    func checkBytes(
        after call: Command, _ outcome: Outcome, in machine: BoardMachine, _ coverage: inout Coverage
    ) throws(Violation) {
        // In an exchange, a later operation may rightly exceed the limit.
        guard let command = call.operations.last, case .post(let board, _) = command, board == SimulatedFlow.board,
            let answer = outcome.ofOperations.last?.expanded(for: command), case .posted(_, let duplicates) = answer,
            duplicates.contains(false), let status = machine.status(of: board), let bytes = status.bytes,
            let most = status.settings.maxBytes
        else { return }
        guard bytes <= most else { throw Violation("a post takes board \(board) to \(bytes) bytes, and it may have \(most)") }
        if most - bytes < 2000 { coverage.add(.boardsAtMaxBytes) }
    }

    private func count(_ group: String, _ state: JobState) -> Int { jobs.values.count { $0.group == group && $0.state == state } }

    private func policy(of group: String) -> GroupPolicy { policies[group] ?? policies["*"] ?? GroupPolicy() }

    private mutating func posted(_ id: JobID, _ event: JobEvent, _ stored: Job?, _ coverage: inout Coverage) throws(Violation) {
        let post = posts.removeValue(forKey: id)
        let awaited = post?.afterGroup.flatMap { count($0, .unclaimed) + count($0, .claimed) > 0 ? $0 : nil }
        let group = post?.group ?? stored?.group
        jobs[id] = Known(
            group: group, after: post?.after ?? [], afterGroup: awaited, rule: post?.afterFailed ?? .run, position: event.position
        )
        if let group, count(group, .unclaimed) + count(group, .claimed) > policy(of: group).maxJobs ?? .max {
            throw Violation("event \(event.position) exceeds the quota of group \(group)")
        }
        guard let name = stored?.schedule, let time = stored?.scheduledFor else { return }
        coverage.add(.scheduledRuns)
        guard time <= event.time else { throw Violation("event \(event.position) posts the run of \(time) early") }
        let wasUnbroken = !unbroken.insert(name).inserted
        guard let last = lastRuns.updateValue(time, forKey: name) else { return }
        guard time > last else { throw Violation("schedule \(name) posts the run of \(time) after the run of \(last)") }
        // Runs that are over a minute late are reported as missed only after the step's posts.
        let isOnTime = event.time <= last.adding(milliseconds: 60_000)
        if wasUnbroken, isOnTime, time != last.adding(milliseconds: 1000) {
            throw Violation("schedule \(name) has lost the runs between \(last) and \(time)")
        }
    }

    private mutating func checkClaim(of id: JobID, _ event: JobEvent, _ coverage: inout Coverage) throws(Violation) {
        guard let job = jobs[id] else { return }
        func violation(_ text: String) -> Violation { Violation("event \(event.position) claims job \(id), but \(text)") }
        for other in job.after {
            // A dependant of a purged job is trashed, and runs only if it is restored.
            guard let dependency = jobs[other], !dependency.wasConsumed, !(dependency.wasTrashed && job.rule == .run),
                !(dependency.state == nil && job.wasTrashed)
            else { continue }
            throw violation("its dependency \(other) is not complete")
        }
        if let group = job.afterGroup { throw violation("group \(group) has not been empty") }
        if !job.after.isEmpty { coverage.add(.dependantsClaimed) }
        guard let group = job.group else { return }
        let policy = policy(of: group)
        let running = count(group, .claimed)
        guard running < policy.running ?? .max else { throw violation("group \(group) has \(running) running") }
        if running + 1 == policy.running { coverage.add(.groupsAtLimit) }
        if policy.order == .fifo,
            jobs.values.contains(where: { $0.group == group && $0.state == .unclaimed && $0.position < job.position })
        {
            throw violation("group \(group) is fifo and has an older job")
        }
        if let last = lastClaims.updateValue((id, event.time), forKey: group)?.time, let rate = policy.rates.first,
            event.time < last.adding(milliseconds: rate.interval / 1000)
        {
            throw violation("group \(group) had a claim at \(last), and may have \(rate)")
        }
    }
}
