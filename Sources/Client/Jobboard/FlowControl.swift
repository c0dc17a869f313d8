public import BoardRules
import WireFormat

/// The groups and schedules of one board. Get it from `JobboardClient.flowControl`, or in tests from an `InMemoryJobBoard`.
///
/// ```swift
/// let flow = client.flowControl()
/// try await flow.setPolicy(GroupPolicy(running: 2, rates: [.init(30, per: .seconds(60))]), for: "customer:*")
/// try await flow.set(Schedule("nightly", .cron("0 2 * * *", timeZone: "Europe/Berlin"), job: NewJob("backup")))
/// ```
public struct FlowControl: Sendable {
    private let board: String
    private let send: @Sendable (Command) async throws(JobboardError) -> Outcome
    private let read: @Sendable (FlowQuery) async throws(JobboardError) -> FlowAnswer

    package init(
        board: String, send: @escaping @Sendable (Command) async throws(JobboardError) -> Outcome,
        read: @escaping @Sendable (FlowQuery) async throws(JobboardError) -> FlowAnswer
    ) {
        self.board = board
        self.send = send
        self.read = read
    }

    private func write(_ command: FlowCommand) async throws(JobboardError) -> Outcome {
        try await send(.flow(board: board, command))
    }

    // MARK: Groups

    /// Sets the limits of each group that a pattern matches, or with `together`, of all of them in sum. A lower limit takes
    /// effect as claims end.
    /// - Parameters:
    ///   - policy: what is nil stays as it is.
    ///   - pattern: a group's name, or a prefix followed by `*`.
    ///   - resets: true if what is nil is removed from the policy.
    /// - Throws: `invalid_argument`, also if a policy without an `order` would take `fifo` from a group; `overloaded`.
    public func setPolicy(_ policy: GroupPolicy, for pattern: String, resets: Bool = false) async throws(JobboardError) {
        _ = try await write(.setGroup(pattern: pattern, policy, resets: resets))
    }

    /// Deletes the policy with exactly this pattern, or with `together`, its shared limit. Jobs are not affected.
    /// - Throws: `not_found`.
    public func deletePolicy(for pattern: String, together: Bool = false) async throws(JobboardError) {
        _ = try await write(together ? .deleteSharedLimit(pattern: pattern) : .deleteGroup(pattern: pattern))
    }

    /// All policies of the board by pattern, and then its shared limits.
    public func policies() async throws(JobboardError) -> [GroupRule] {
        let first = try await groups(limit: 1)
        guard first.ruleCount > first.rules.count else { return first.rules }
        guard case .groups(let all) = try await read(.policies) else { throw .unexpectedResponse }
        return all.rules
    }

    /// Stops the claims of one group, which needn't have jobs yet. Posts and running jobs go on. It replaces an earlier pause.
    /// - Parameters:
    ///   - until: when the pause ends by itself.
    ///   - length: how long it lasts; not together with `until`.
    /// - Throws: `invalid_argument`, `overloaded`; `unsupported` before format 7.
    public func pauseGroup(
        _ name: String, reason: String? = nil, until: JobTimestamp? = nil, for length: Duration? = nil
    ) async throws(JobboardError) {
        _ = try await write(.pauseGroup(name, reason: reason, until: until, milliseconds: length?.clampedMilliseconds))
    }

    /// Ends a group's pause, if it has one.
    public func resumeGroup(_ name: String) async throws(JobboardError) { _ = try await write(.resumeGroup(name)) }

    /// A group with its counts and its policy, even if it has no jobs.
    /// - Throws: `invalid_argument`.
    public func group(_ name: String) async throws(JobboardError) -> GroupStatus {
        guard GroupRule.prefix(of: name) == nil, let group = try await groups(matching: name, limit: 1).groups.first else {
            throw JobboardError(.invalidArgument, "'\(name)' is a pattern, and not the name of a group")
        }
        return group
    }

    /// A page of the groups that match a pattern, and the board's policies. An exact name is answered even if it has no jobs.
    /// - Parameters:
    ///   - pattern: a group's name, or a prefix followed by `*`.
    ///   - limit: at most 1,000.
    ///   - cursor: from the previous page.
    public func groups(
        matching pattern: String = "*", limit: Int = 1000, cursor: String? = nil
    ) async throws(JobboardError) -> GroupsPage {
        guard
            case .groups(let page) = try await read(.groups(pattern: pattern, from: cursor ?? "", limit: UInt32(clamping: limit)))
        else { throw .unexpectedResponse }
        return page
    }

    // MARK: Schedules

    /// Creates or replaces a schedule. Setting the same one again changes nothing, so a program can do it at each start.
    /// - Throws: `invalid_argument`, naming the field and column of a bad expression; `overloaded`.
    public func set(_ schedule: Schedule) async throws(JobboardError) { _ = try await write(.setSchedule(schedule.normalized)) }

    /// Deletes a schedule. The jobs that it has posted stay.
    /// - Throws: `not_found`.
    public func deleteSchedule(_ name: String) async throws(JobboardError) { _ = try await write(.deleteSchedule(name)) }

    /// Stops a schedule until it is resumed. The runs in between are not caught up.
    /// - Throws: `not_found`.
    public func pauseSchedule(_ name: String) async throws(JobboardError) {
        _ = try await write(.pauseSchedule(name, isPaused: true))
    }

    /// Lets a schedule continue with its next time.
    /// - Throws: `not_found`.
    public func resumeSchedule(_ name: String) async throws(JobboardError) {
        _ = try await write(.pauseSchedule(name, isPaused: false))
    }

    /// Posts a schedule's job now, even if the schedule is paused.
    /// - Throws: `not_found`; `duplicate` if the schedule's overlap rule forbids it; the errors of a post.
    @discardableResult
    public func runSchedule(_ name: String) async throws(JobboardError) -> Job {
        guard case .posted(let jobs, _) = try await write(.runSchedule(name)), let job = jobs.first else {
            throw .unexpectedResponse
        }
        return job
    }

    /// A schedule and what it has done.
    /// - Throws: `not_found`.
    public func schedule(_ name: String) async throws(JobboardError) -> ScheduleStatus {
        guard case .schedules(let page) = try await read(.schedule(name)), let status = page.schedules.first else {
            throw .unexpectedResponse
        }
        return status
    }

    /// A page of the board's schedules.
    /// - Parameters:
    ///   - limit: at most 1,000.
    ///   - cursor: from the previous page.
    public func schedules(limit: Int = 1000, cursor: String? = nil) async throws(JobboardError) -> SchedulesPage {
        guard case .schedules(let page) = try await read(.schedules(from: cursor ?? "", limit: UInt32(clamping: limit))) else {
            throw .unexpectedResponse
        }
        return page
    }

    /// The next times of a timing, by the cluster's time zone data; at most 1,000.
    /// - Throws: `invalid_argument`.
    public func times(of timing: Schedule.Timing, count: Int = 10) async throws(JobboardError) -> ScheduleTimes {
        guard case .times(let times) = try await read(.times(timing, count: UInt32(clamping: count))) else {
            throw .unexpectedResponse
        }
        return times
    }

    // MARK: Dependencies

    /// Restores a job from the trash, and with it the jobs that were trashed because it had failed.
    /// - Throws: the errors of `JobboardClient.restore`.
    @discardableResult
    public func restoreWithDependants(_ id: JobID) async throws(JobboardError) -> Job {
        guard case .changed(let job) = try await send(.revive(board: board, job: id)) else {
            throw .unexpectedResponse
        }
        return job
    }
}

extension JobboardClient {
    /// The groups and schedules of a board.
    /// - Parameters:
    ///   - board: nil for the client's board.
    ///   - consistency: of its reads.
    ///   - timeout: of each of its calls; nil for the client's.
    public func flowControl(
        board: String? = nil, consistency: ReadConsistency = .linearizable, timeout: Duration? = nil
    ) -> FlowControl {
        let board = board ?? self.board
        return FlowControl(board: board) { command throws(JobboardError) in
            try await self.outcome(of: command, timeout: timeout)
        } read: { query throws(JobboardError) in
            guard case .flow(let answer) = try await self.read(.flow(board: board, query), consistency, timeout) else {
                throw .unexpectedResponse
            }
            return answer
        }
    }
}
