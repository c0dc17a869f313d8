import BoardRules
import CommandSupport
import Jobboard

/// What is set for a board apart from its jobs.
struct BoardSetup {
    let board: String
    private(set) var settings = BoardSettings()
    private(set) var pauses: [BoardPause] = []
    private(set) var rules: [GroupRule] = []
    private(set) var pausedGroups: [GroupStatus] = []
    private(set) var schedules: [ScheduleStatus] = []

    init(of board: String, in client: JobboardClient) async throws(JobboardError) {
        self.board = board
        let status = try await client.boardStatus(board)
        settings = status.settings
        pauses = status.pauses
        let flow = client.flowControl(board: board)
        rules = Self.withStatedOrders(try await flow.policies())
        pausedGroups = try await flow.pausedGroups()
        var cursor: String? = ""
        while let from = cursor {
            let page = try await flow.schedules(cursor: from)
            schedules += page.schedules
            cursor = page.cursor
        }
    }

    /// Below a `fifo` policy, one from before format 7 may lack the order that the target demands.
    private static func withStatedOrders(_ rules: [GroupRule]) -> [GroupRule] {
        let ordered = rules.filter { $0.policy.order == .fifo && GroupRule.prefix(of: $0.pattern) != nil }
        return rules.map { rule in
            var policy = rule.policy
            if !policy.together, ordered.contains(where: { $0.covers(rule.pattern) }) { policy.order = policy.order ?? .ready }
            return GroupRule(pattern: rule.pattern, policy: policy)
        }
    }

    /// Sets what holds claims back, so that it applies from the first job on. Quotas would refuse jobs, so they come later.
    func applyBeforeJobs(to client: JobboardClient) async throws(JobboardError) {
        for rule in rules {
            var policy = rule.policy
            policy.maxJobs = nil
            guard policy != GroupPolicy() else { continue }
            try await client.flowControl(board: board).setPolicy(policy, for: rule.pattern)
        }
        try await pause(.claims, in: client)
    }

    func applyAfterJobs(to client: JobboardClient) async throws(JobboardError) {
        let flow = client.flowControl(board: board)
        if settings != BoardSettings() { try await client.configure(settings, resets: true, board: board) }
        for rule in rules { try await flow.setPolicy(rule.policy, for: rule.pattern, resets: true) }
        try await pause([.claims, .posts], in: client)
        for status in schedules {
            try await flow.set(status.schedule)
            if status.isPaused { try await flow.pauseSchedule(status.schedule.name) }
        }
    }

    private func pause(_ wanted: BoardFlow, in client: JobboardClient) async throws(JobboardError) {
        // A board refuses a pause that is over.
        let soon = JobTimestamp.now.adding(milliseconds: 5000)
        for group in pausedGroups where group.limitedUntil ?? soon >= soon {
            let flow = client.flowControl(board: board)
            try await flow.pauseGroup(group.name, reason: group.pauseReason, until: group.limitedUntil)
        }
        for pause in pauses where !pause.flow.isDisjoint(with: wanted) && pause.until ?? soon >= soon {
            try await client.pause(
                pause.flow.intersection(wanted), name: pause.name, reason: pause.reason, until: pause.until, board: board)
        }
    }
}

extension FlowControl {
    func pausedGroups() async throws(JobboardError) -> [GroupStatus] {
        var paused: [GroupStatus] = []
        var cursor: String? = ""
        while let from = cursor {
            let page = try await groups(cursor: from)
            paused += page.groups.filter { $0.limitedBy == .groupPaused }
            cursor = page.cursor
        }
        return paused
    }
}
