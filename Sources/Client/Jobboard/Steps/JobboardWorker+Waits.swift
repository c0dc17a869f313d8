public import BoardRules

// Each of these is a step that the cluster settles. While it is pending, it throws `Suspend`: the job gives up its claim, and its
// handler later runs again from the start.
extension JobboardWorker.Context {
    /// Suspends the job for a time. It holds no worker meanwhile, and its handler then runs again from the start.
    ///
    /// In a loop, the further steps of one name are `NAME#2`, `NAME#3` and so on.
    /// - Throws: `Suspend` until the time is over; `Reject` inside another step, if the job has no space, or if the name is
    ///   invalid or used by another step; `JobboardError` with `unsupported` before format 4; `CancellationError`.
    public func sleep(_ name: String, for duration: Duration) async throws {
        _ = try await settle([NewStep(steps.numbered(name), .sleep(.after(duration)))], .sleep)
    }

    /// Suspends the job until a time; see the other `sleep`.
    public func sleep(_ name: String, until time: JobTimestamp) async throws {
        _ = try await settle([NewStep(steps.numbered(name), .sleep(.at(time)))], .sleep)
    }

    /// Takes the job's oldest signal of a name, and suspends the job while there is none.
    ///
    /// ```swift
    /// let answer = try await context.waitFor("approval", as: Approval.self, timeout: .seconds(3 * 86_400))
    /// ```
    ///
    /// In a loop, the further steps of one name are `NAME#2`, `NAME#3` and so on, and each takes the next signal.
    /// - Parameter signal: the signal's name; nil for `name`.
    /// - Throws: `SignalTimedOut`; `JobboardError` with `invalid_argument` if the value can't be decoded, and the signal is taken
    ///   all the same; the errors of `sleep`.
    public func waitFor<Value: Decodable>(
        _ name: String, as type: Value.Type, signal: String? = nil, timeout: Duration? = nil
    ) async throws -> Value {
        try await receive(name, signal ?? name, timeout.map { StepDeadline.after($0) }).value(as: type)
    }

    /// Waits for a signal and ignores its value; see the other `waitFor`.
    public func waitFor(_ name: String, signal: String? = nil, timeout: Duration? = nil) async throws {
        _ = try await receive(name, signal ?? name, timeout.map { StepDeadline.after($0) })
    }

    /// Waits for a signal until a time at most; see the `waitFor` with a timeout.
    public func waitFor<Value: Decodable>(
        _ name: String, as type: Value.Type, signal: String? = nil, until time: JobTimestamp
    ) async throws -> Value {
        try await receive(name, signal ?? name, StepDeadline.at(time)).value(as: type)
    }

    /// Waits for a signal until a time at most, and ignores its value.
    public func waitFor(_ name: String, signal: String? = nil, until time: JobTimestamp) async throws {
        _ = try await receive(name, signal ?? name, StepDeadline.at(time))
    }

    /// Posts a job as a child of this one, suspends this one until the child has ended, and returns the child's result.
    /// - Parameters:
    ///   - child: if a job has its id or key, this waits for that job.
    ///   - board: the child's board; nil for this job's.
    ///   - detach: whether the child goes on if this job is trashed. Otherwise it is cancelled.
    /// - Throws: `ChildFailed`; `JobboardError` with `invalid_argument` if the result can't be decoded; the errors of `sleep`.
    public func call<Output: Decodable>(
        _ name: String, _ child: NewJob, as type: Output.Type, board: String? = nil, detach: Bool = false
    ) async throws -> Output {
        try await results(of: try await run([(name, child)], board, detach), as: type)[0]
    }

    /// Calls a child and ignores its result; see the other `call`.
    public func call(_ name: String, _ child: NewJob, board: String? = nil, detach: Bool = false) async throws {
        _ = try await run([(name, child)], board, detach)
    }

    /// Calls several children at once, as the steps `NAME[0]`, `NAME[1]` and so on, and waits until all have ended; see `call`.
    /// - Returns: their results, in the same order.
    /// - Throws: `ChildFailed` for the first of them that was trashed.
    public func callAll<Output: Decodable>(
        _ name: String, _ children: [NewJob], as type: Output.Type, board: String? = nil, detach: Bool = false
    ) async throws -> [Output] {
        try await results(of: try await run(Self.named(children, name), board, detach), as: type)
    }

    /// Calls several children and ignores their results; see the other `callAll`.
    public func callAll(_ name: String, _ children: [NewJob], board: String? = nil, detach: Bool = false) async throws {
        _ = try await run(Self.named(children, name), board, detach)
    }

    private static func named(_ children: [NewJob], _ name: String) -> [(name: String, job: NewJob)] {
        children.indices.map { (name: "\(name)[\($0)]", job: children[$0]) }
    }

    private func receive(_ name: String, _ signal: String, _ deadline: StepDeadline?) async throws -> JobStep {
        let step = try await settle([NewStep(steps.numbered(name), .signal(signal, timeout: deadline))], .signal)[0]
        guard step.state != .timedOut else { throw JobboardWorker.SignalTimedOut(step: step.name, signal: step.signal ?? signal) }
        return step
    }

    private func run(_ children: [(name: String, job: NewJob)], _ board: String?, _ detach: Bool) async throws -> [JobStep] {
        let wanted = children.map { (child: (name: String, job: NewJob)) -> NewStep in
            var new = child.job
            // One value may be used for several calls.
            if new.hasGeneratedID { new.generate(JobID.random()) }
            return NewStep(child.name, .child(new, isDetached: detach))
        }
        let ended = try await settle(wanted, .child, on: board ?? job.board)
        if let failed = ended.first(where: { $0.state == .failed }), let child = failed.child {
            throw JobboardWorker.ChildFailed(step: failed.name, child: child, failure: try? failed.value(as: String.self))
        }
        return ended
    }

    private func results<Output: Decodable>(of children: [JobStep], as type: Output.Type) async throws -> [Output] {
        // Otherwise a wait in another task could unwind the run, and cancel the read.
        try steps.gate.enter()
        defer { steps.gate.leave() }
        let values = try await steps.results(of: children)
        var results: [Output] = []
        for (child, json) in zip(children, values) {
            results.append(try JSONCoding.decode(type, orNullFrom: json, what: "the result of child '\(child.name)'"))
        }
        return results
    }

    private func settle(_ wanted: [NewStep], _ kind: JobStep.Kind, on board: String? = nil) async throws -> [JobStep] {
        try await loggingRejection(of: wanted.first?.name ?? "") { try await steps.settle(wanted, kind, on: board) }
    }
}
