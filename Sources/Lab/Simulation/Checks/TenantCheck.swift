import BoardState
import Primitives

/// Checks from commands and events what is promised of shared limits, paused groups, inheritance and versions, on the board of
/// `SimulatedTenants`.
struct TenantCheck {
    private struct Known {
        var group: String?
        var tags: [String]
        var priority: JobPriority
        var key: String?
        var position: UInt64
        /// It was posted in format 7, so it passes things on, and is newer than the earlier jobs with its key.
        var isOfNewRules: Bool
        var state = JobState.unclaimed
        /// For an `on_trash` job, its parent.
        var undoes: JobID?
        /// It was superseded while it ran, and that run may go on until then.
        var runsUntil: JobTimestamp?
    }

    private struct Limit {
        var policy: GroupPolicy
        /// Since the limit was last set.
        var claims: [JobTimestamp] = []
    }

    // The dictionaries are only looked up and counted.
    private var posts: [JobID: (job: NewJob, ancestor: JobID?, isChild: Bool)] = [:]
    private var jobs: [JobID: Known] = [:]
    /// The commands about groups, by the position of their events.
    private var changes: [UInt64: FlowCommand] = [:]
    private var limits: [String: Limit] = [:]
    private var paused: Set<String> = []
    /// By key, the position of the newest version that has been claimed.
    private var started: [String: UInt64] = [:]

    /// A command that had an effect, whose first event has this position.
    mutating func take(_ command: Command, _ outcome: Outcome, at position: UInt64) {
        let facts = command.facts
        guard facts.board == SimulatedTenants.board else { return }
        if case .refused = outcome { return }
        let isCall = if case .workflow = command { true } else { false }
        for job in facts.newJobs { posts[job.id] = (job, facts.job, isCall) }
        if case .flow(_, let change) = command { changes[position] = change }
    }

    mutating func take(_ event: JobEvent, in machine: BoardMachine, _ coverage: inout Coverage) throws(Violation) {
        guard event.board == SimulatedTenants.board else { return }
        guard let id = event.job else { return follow(event) }
        switch event.kind {
        case .posted: try posted(id, event, in: machine, &coverage)
        case .claimed:
            try checkLimits(of: id, event, &coverage)
            try checkVersion(id, event, &coverage)
            jobs[id]?.state = .claimed
            jobs[id]?.runsUntil = nil
        case .abandoned, .failed, .leaseExpired, .restored, .suspended: jobs[id]?.state = .unclaimed
        case .consumed: jobs[id]?.state = .complete
        case .recordedLate: jobs[id]?.runsUntil = nil
        case .trashed:
            jobs[id]?.state = .trashed
            // A compensation that has failed has ended. An operator may restore it at any time, even after the newer version.
            jobs[id]?.undoes = nil
            guard event.failure == BoardMachine.superseded, event.owner != nil else { break }
            jobs[id]?.runsUntil = event.time.adding(milliseconds: machine.limits.windUpMilliseconds)
        default: break
        }
    }

    private mutating func follow(_ event: JobEvent) {
        switch changes.removeValue(forKey: event.position) {
        case .setGroup(let pattern, let policy, _) where policy.together: limits[pattern] = Limit(policy: policy)
        case .deleteSharedLimit(let pattern): limits[pattern] = nil
        case .pauseGroup(let group, _, _, _): paused.insert(group)
        default: if let group = event.group { paused.remove(group) }
        }
    }

    private mutating func posted(_ id: JobID, _ event: JobEvent, in machine: BoardMachine, _ coverage: inout Coverage)
        throws(Violation)
    {
        let stored = machine.job(id, on: event.board)
        let hook = NewJob(name: SimulatedTenants.hookName, priority: .veryHigh)
        let (post, ancestor, isChild) = posts.removeValue(forKey: id) ?? (job: hook, ancestor: stored?.postedBy, isChild: false)
        var job = Known(
            group: post.group, tags: post.tags, priority: post.priority, key: post.key, position: event.position,
            isOfNewRules: machine.format >= .seven)
        if post.name == SimulatedTenants.hookName { job.undoes = ancestor }
        if post.inherits, let from = ancestor.flatMap({ jobs[$0] }), from.isOfNewRules {
            job.tags += from.tags
            if isChild { job.group = post.group ?? from.group }
            if isChild, post.priority == .normal, !post.namesNormalPriority { job.priority = from.priority }
            if job.group != post.group { coverage.add(.groupsInherited) }
        }
        jobs[id] = job
        guard let stored, stored.group != job.group || Set(stored.tags) != Set(job.tags) || stored.priority != job.priority else {
            return
        }
        throw Violation(
            "event \(event.position) posts a job with \(stored.group ?? "no group"), \(stored.tags) and \(stored.priority.name), "
                + "which should have \(job.group ?? "no group"), \(job.tags) and \(job.priority.name)")
    }

    private mutating func checkLimits(of id: JobID, _ event: JobEvent, _ coverage: inout Coverage) throws(Violation) {
        let group = jobs[id]?.group
        func violation(_ text: String) -> Violation { Violation("event \(event.position) claims job \(id), but \(text)") }
        if let group, paused.contains(group) { throw violation("group \(group) is paused") }
        for (pattern, limit) in limits.sorted(by: { $0.key < $1.key }) {
            func matches(_ group: String?) -> Bool { (group ?? "").hasPrefix(pattern.dropLast()) }
            guard matches(group) else { continue }
            let running = jobs.values.count { $0.state == .claimed && matches($0.group) }
            guard running < limit.policy.running ?? .max else { throw violation("groups \(pattern) have \(running) running") }
            if running + 1 == limit.policy.running { coverage.add(.sharedLimitsReached) }
            for rate in limit.policy.rates {
                let recent = limit.claims.count { event.time < $0.adding(milliseconds: Int64(rate.milliseconds)) }
                guard recent < rate.count else { throw violation("groups \(pattern) have had their \(rate)") }
            }
            limits[pattern]?.claims.append(event.time)
        }
    }

    private mutating func checkVersion(_ id: JobID, _ event: JobEvent, _ coverage: inout Coverage) throws(Violation) {
        guard let job = jobs[id], let key = job.key else { return }
        func violation(_ text: String) -> Violation { Violation("event \(event.position) claims version \(id), but \(text)") }
        guard job.position >= started[key, default: 0] else { throw violation("a newer one has started") }
        guard job.isOfNewRules, started.updateValue(job.position, forKey: key) != job.position else { return }
        func isOlder(_ other: Known?) -> Bool { other?.key == key && other?.position ?? .max < job.position }
        let live = jobs.values.filter { $0.state == .unclaimed || $0.state == .claimed }
        if live.contains(where: { isOlder($0) }) { throw violation("an older one is still on the board") }
        if live.contains(where: { isOlder($0.undoes.flatMap { jobs[$0] }) }) { throw violation("an older one is not yet undone") }
        if jobs.values.contains(where: { isOlder($0) && event.time < $0.runsUntil ?? event.time }) {
            throw violation("the run of an older one has not ended")
        }
        if jobs.values.contains(where: { isOlder($0) && $0.state == .trashed }) { coverage.add(.newerVersionsClaimed) }
    }
}
