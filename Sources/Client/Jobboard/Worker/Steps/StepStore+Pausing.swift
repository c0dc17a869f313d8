import NIOConcurrencyHelpers

/// Keeps tasks waiting for as long as the `SuspensionGate` says.
extension StepStore {
    var isUnwinding: Bool { withReplay { $0.gate.isUnwinding } }

    /// Counts a request as running, until `leave`.
    /// - Throws: `Suspend`.
    func enter() throws {
        guard withReplay({ $0.gate.enter() }) else { throw JobboardWorker.Suspend() }
    }

    func leave() {
        if loop.options.timeout != nil { state.withLockedValue { [now = loop.clock.now] in $0.startOfStretch = now } }
        changeGate { $0.leave() }
    }

    /// Gives other tasks time to reach their next requests, since Swift can't tell whether there are any.
    /// - Parameter isFinal: more is at stake than a suspension that comes too early.
    func waitForBranches(isFinal: Bool) async throws {
        try await Task.sleep(for: .milliseconds(isFinal ? 250 : 20))
    }

    /// Waits while the condition holds, for as long as other tasks get on with the replay.
    func waitForReplay(while isWaiting: (Replay) -> Bool) async throws {
        var asked: Int?
        while let count = withReplay({ isWaiting($0) ? $0.names.count : nil }), count != asked {
            asked = count
            try await waitForBranches(isFinal: true)
        }
    }

    /// Holds the job if it must not begin these steps, unless other tasks ask for its recorded ones meanwhile.
    func checkUnasked(before new: [String]) async throws {
        let origin = origin
        try await waitForReplay { $0.obstacle(before: new, from: origin) != nil }
        if let reason = withReplay({ $0.obstacle(before: new, from: origin) }) { throw halt(.hold(reason)) }
    }

    /// Gives other tasks time to ask first, and keeps the run from unwinding meanwhile.
    func yieldToBranches() async throws {
        try enter()
        defer { leave() }
        try await waitForBranches(isFinal: true)
    }

    /// Halts a running request. Returns when its wait is released, and throws once the other requests have ended.
    /// - Throws: `Suspend`, `CancellationError`.
    func pause(for halt: SuspensionGate.Halt) async throws {
        let ticket = changeGate { $0.halt(halt) }
        if halt.wait != nil { watch() }
        while true {
            await untilIdle(orReleased: ticket)
            let (activity, isReleased) = withReplay { ($0.gate.activity, $0.gate.released.contains(ticket)) }
            if !isReleased {
                // Tasks that were started together with this one get a chance to begin.
                for _ in 0..<4 { await Task.yield() }
                if withReplay({ !$0.gate.isUnwinding && $0.ending == nil }) {
                    try? await waitForBranches(isFinal: withReplay { $0.skippedWait != nil })
                }
            }
            switch withReplay({ $0.gate.exit(ticket, quietSince: activity, isCancelled: Task.isCancelled) }) {
            case .released: return
            case .cancelled: throw CancellationError()
            case .unwinding: throw JobboardWorker.Suspend()
            case nil: continue
            }
        }
    }

    /// Wakes the waits that are settled. Returns whether there were any.
    func releaseSettledWaits() -> Bool {
        let time = timeLimit.map { (elapsed: loop.clock.now - $0.start, limit: $0.length) }
        let sleepers = state.withLockedValue { (state: inout State) -> [AsyncStream<Void>.Continuation?] in
            state.replay.releaseSettledWaits(time: time).map { state.sleepers.removeValue(forKey: $0) }
        }
        for sleeper in sleepers { sleeper?.finish() }
        return !sleepers.isEmpty
    }

    /// Lets no further request begin, and waits for the running ones, or until the task is cancelled.
    func close() async { await untilIdle(orReleased: withReplay { $0.gate.close() }) }

    /// Wakes the halted tasks if the change leaves no request running.
    private func changeGate<Answer>(_ change: (inout SuspensionGate) -> Answer) -> Answer {
        var sleepers: [Int: AsyncStream<Void>.Continuation] = [:]
        let answer = state.withLockedValue { (state: inout State) -> Answer in
            let answer = change(&state.replay.gate)
            if state.replay.gate.running == 0 { swap(&sleepers, &state.sleepers) }
            return answer
        }
        for sleeper in sleepers.values { sleeper.finish() }
        return answer
    }

    /// Also returns if the task is cancelled.
    private func untilIdle(orReleased ticket: Int) async {
        let (ends, sleeper) = AsyncStream.makeStream(of: Void.self)
        let mustWait = state.withLockedValue { (state: inout State) -> Bool in
            guard state.replay.gate.running > 0, !state.replay.gate.released.contains(ticket) else { return false }
            state.sleepers[ticket] = sleeper
            return true
        }
        if mustWait { for await _ in ends {} }
    }
}
