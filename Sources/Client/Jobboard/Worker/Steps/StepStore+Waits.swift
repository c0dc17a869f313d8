import BoardRules
import NIOConcurrencyHelpers

/// The steps that the cluster settles: sleeps, waits for signals, children and races. Each method returns once its steps are
/// settled, and otherwise unwinds the handler.
extension StepStore {
    func settle(_ wait: NewStep) async throws -> Replay.WaitOutcome {
        try await settle(matching: { try $0.request(wait, from: $1, hasWaited: $2) })
    }

    func settle(calls: [NewStep], list: String?, on board: String) async throws -> Replay.WaitOutcome {
        try await settle(request: try ask { [origin] in try $0.request(calls: calls, list: list, on: board, from: origin) })
    }

    func settle(race name: String, of waits: [NewStep], on board: String) async throws -> Replay.WaitOutcome {
        try await settle(matching: { try $0.request(race: name, of: waits, on: board, from: $1, hasWaited: $2) })
    }

    private func settle(
        matching match: (inout Replay, Replay.Origin, _ hasWaited: Bool) throws -> Replay.WaitRequest?
    ) async throws -> Replay.WaitOutcome {
        let origin = origin
        var hasWaited = false
        while true {
            if let request = try ask({ try match(&$0, origin, hasWaited) }) { return try await settle(request: request) }
            try await yieldToBranches()
            hasWaited = true
        }
    }

    private func settle(request: Replay.WaitRequest) async throws -> Replay.WaitOutcome {
        try enter()
        defer { leave() }
        let wait = try ask { try $0.begin(request) }
        var hasHalted = false
        do {
            if try await !isSettledAtOnce(wait) {
                hasHalted = true
                try await pause(for: .wait(wait))
            }
        } catch let error as CancellationError {
            withReplay { $0.cancelled(request, haltedFor: hasHalted ? wait : nil) }
            throw error
        }
        return withReplay { $0.outcome(of: request) }
    }

    private func isSettledAtOnce(_ wait: SuspensionPlan.Wait) async throws -> Bool {
        if withReplay({ $0.isSettled(wait) }) { return true }
        if !wait.new.isEmpty {
            try await checkUnasked(before: wait.new.map(\.name))
            if let error = state.withLockedValue({ $0.lossOfClaim }) { throw halt(.failure(error)) }
            if withReplay({ $0.ending != nil }) { throw Halted() }
        }
        guard try ask({ try $0.admit(wait) }), !loop.isChecking else { return false }
        await record([wait])
        await readNews()
        return withReplay { $0.isSettled(wait) }
    }

    /// The results of children. Large ones are not in the claim, and are read now.
    func results(of children: [JobStep]) async throws -> [[UInt8]] {
        // Otherwise a wait in another task could unwind the run, and cancel the read.
        try enter()
        defer { leave() }
        var page: [[UInt8]: JobStep] = [:]
        var results: [[UInt8]] = []
        for (index, child) in children.enumerated() {
            let key = Array(child.name.utf8)
            if child.isReferenced, page[key] == nil {
                page = [:]
                for step in try await read(from: child.name, limit: children.count - index) { page[Array(step.name.utf8)] = step }
            }
            guard let step = child.isReferenced ? page[key] : child, !step.isReferenced else {
                throw JobboardError(.notFound, "the job no longer has the result of child '\(child.name)'")
            }
            results.append(step.value)
        }
        return results
    }

    private func read(from name: String, limit: Int) async throws -> [JobStep] {
        defer { if Task.isCancelled { noteCancellation() } }
        var steps: [JobStep] = []
        let start = withReplay { $0.claim.offset(of: name) } ?? 0
        let refusal = try await loop.persist { () async -> JobboardError? in
            do throws(JobboardError) {
                steps = try await loop.board.stepsPage(of: job.id, from: start, limit: limit, board: job.board, timeout: nil)
                    .steps
                return nil
            } catch {
                return error
            }
        }
        guard let refusal else { return steps }
        state.withLockedValue { $0.failedRead = refusal }
        guard refusal.reason == .forgotten else { throw refusal }
        throw JobboardWorker.Reject("can't read the result of child '\(name)': \(refusal)")
    }
}
