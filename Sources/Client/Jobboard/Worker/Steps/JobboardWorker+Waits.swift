public import BoardRules

// Each of these is a step that the cluster settles. While it is pending, it throws `Suspend`: the job gives up its claim, and its
// handler later runs again from the start.
extension JobboardWorker.Context {
    /// Suspends the job for a time. It holds no worker meanwhile, and its handler then runs again from the start.
    ///
    /// In a loop, the further steps of one name are `NAME#2`, `NAME#3` and so on. A negative duration counts as 0.
    /// - Throws: `Suspend` until the time is over; `Reject` inside another step, if the job has no space, or if the name is
    ///   invalid or used by another step; `CancellationError`.
    public func sleep(_ name: String, for duration: Duration) async throws {
        _ = try await settle(NewStep(name, .sleep(.after(duration))))
    }

    /// Suspends the job until a time; see the other `sleep`.
    public func sleep(_ name: String, until time: JobTimestamp) async throws {
        _ = try await settle(NewStep(name, .sleep(.at(time))))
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
    ///   all the same, so catch it and wait again, or the job is held; the errors of `sleep`.
    public func waitFor<Value: Decodable>(
        _ name: String, as type: Value.Type, signal: String? = nil, timeout: Duration? = nil
    ) async throws -> Value {
        try await receive(name, signal ?? name, timeout.map { StepDeadline.after($0) }).received(as: type)
    }

    /// Waits for a signal and ignores its value; see the other `waitFor`.
    public func waitFor(_ name: String, signal: String? = nil, timeout: Duration? = nil) async throws {
        _ = try await receive(name, signal ?? name, timeout.map { StepDeadline.after($0) })
    }

    /// Waits for a signal until a time at most; see the `waitFor` with a timeout.
    public func waitFor<Value: Decodable>(
        _ name: String, as type: Value.Type, signal: String? = nil, until time: JobTimestamp
    ) async throws -> Value {
        try await receive(name, signal ?? name, StepDeadline.at(time)).received(as: type)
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
        try await results(of: try await run(name, [child], board, detach, isList: false), as: type)[0]
    }

    /// Calls a child and ignores its result; see the other `call`.
    public func call(_ name: String, _ child: NewJob, board: String? = nil, detach: Bool = false) async throws {
        _ = try await run(name, [child], board, detach, isList: false)
    }

    /// Calls several children at once, as the steps `NAME[0]`, `NAME[1]` and so on, and waits until all have ended; see `call`.
    /// A later run may list them in another order, since each is recognised by its name and details.
    /// - Returns: their results, in the same order.
    /// - Throws: `ChildFailed` for the first of them that was trashed.
    public func callAll<Output: Decodable>(
        _ name: String, _ children: [NewJob], as type: Output.Type, board: String? = nil, detach: Bool = false
    ) async throws -> [Output] {
        try await results(of: try await run(name, children, board, detach, isList: true), as: type)
    }

    /// Calls several children and ignores their results; see the other `callAll`.
    public func callAll(_ name: String, _ children: [NewJob], board: String? = nil, detach: Bool = false) async throws {
        _ = try await run(name, children, board, detach, isList: true)
    }

    func receive(_ name: String, _ signal: String, _ deadline: StepDeadline?) async throws -> JobStep {
        let outcome = try await settle(NewStep(name, .signal(signal, timeout: deadline)))
        guard let step = outcome.failed else { return outcome.steps[0] }
        throw JobboardWorker.SignalTimedOut(step: step.name, signal: signal)
    }

    private func run(_ name: String, _ children: [NewJob], _ board: String?, _ detach: Bool, isList: Bool) async throws
        -> [JobStep]
    {
        let calls = children.map { NewStep(name, calling: $0, isDetached: detach).withFreshID }
        let outcome = try await request(name) {
            try await steps.settle(calls: calls, list: isList ? name : nil, on: board ?? job.board)
        }
        try throwFailure(of: outcome)
        return outcome.steps
    }

    func throwFailure(of children: Replay.WaitOutcome) throws {
        guard let first = children.failed, let child = first.child else { return }
        throw JobboardWorker.ChildFailed(step: first.name, child: child, failure: try? first.value(as: String.self))
    }

    private func results<Output: Decodable>(of children: [JobStep], as type: Output.Type) async throws -> [Output] {
        var results: [Output] = []
        for (child, json) in zip(children, try await steps.results(of: children)) {
            let what = "the result of child '\(child.name)'"
            let result = try await request(child.name) { () async throws -> Output in
                do throws(JobboardError) { return try JSONCoding.decode(type, orNullFrom: json, what: what) } catch {
                    throw misfit(error)
                }
            }
            results.append(result)
        }
        return results
    }

    private func settle(_ wait: NewStep) async throws -> Replay.WaitOutcome {
        try await request(wait.name) { try await steps.settle(wait) }
    }
}

extension JobStep {
    /// A sender may have got a signal's type wrong, so the handler can catch that.
    func received<Value: Decodable>(as type: Value.Type) throws(JobboardError) -> Value {
        try HandlerFault.markingMisfit { () throws(JobboardError) -> Value in try value(as: type) }
    }
}

extension NewStep {
    /// One value of a job may be used for several calls.
    var withFreshID: NewStep {
        guard case .child(var child, let isDetached) = action, child.hasGeneratedID else { return self }
        var step = self
        child.generate(JobID.random())
        step.action = .child(child, isDetached: isDetached)
        return step
    }
}
