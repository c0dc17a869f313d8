import BoardRules
import CommandSupport
import Jobboard

/// What is set for a board apart from its jobs.
struct BoardSetup {
    let board: String
    private(set) var settings = BoardSettings()
    private(set) var pauses: [BoardPause] = []
    private(set) var rules: [GroupRule] = []
    private(set) var schedules: [ScheduleStatus] = []

    init(of board: String, in client: JobboardClient) async throws(JobboardError) {
        self.board = board
        let status = try await client.boardStatus(board)
        settings = status.settings
        pauses = status.pauses
        let flow = client.flowControl(board: board)
        rules = try await flow.groups(limit: 1).rules
        var cursor: String? = ""
        while let from = cursor {
            let page = try await flow.schedules(cursor: from)
            schedules += page.schedules
            cursor = page.cursor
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
        for pause in pauses where !pause.flow.isDisjoint(with: wanted) && pause.until ?? soon >= soon {
            try await client.pause(
                pause.flow.intersection(wanted), name: pause.name, reason: pause.reason, until: pause.until, board: board)
        }
    }
}
