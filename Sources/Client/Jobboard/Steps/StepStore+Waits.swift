import BoardRules
import NIOConcurrencyHelpers

/// The steps that the cluster settles: sleeps, waits for signals, and children.
extension StepStore {
    private enum Progress {
        case settled([JobStep])
        case pending(SuspensionPlan.Wait)
    }

    /// The step name of the next sleep or wait with this name.
    func numbered(_ name: String) -> String {
        let number = state.withLockedValue { (state: inout State) -> Int in
            state.repeats[Array(name.utf8), default: 0] += 1
            return state.repeats[Array(name.utf8)] ?? 1
        }
        return number == 1 ? name : "\(name)#\(number)"
    }

    /// Returns the steps if all are settled, and otherwise unwinds the handler.
    /// - Parameter board: the board of the children.
    func settle(_ wanted: [NewStep], _ kind: JobStep.Kind, on board: String? = nil) async throws -> [JobStep] {
        if Self.enclosing.get() == ObjectIdentifier(self), let first = wanted.first {
            throw JobboardWorker.Reject("'\(first.name)' can't wait inside another step, whose work would be repeated")
        }
        try gate.enter()
        let progress: Progress
        do {
            progress = try await examine(wanted, kind, on: board)
        } catch {
            gate.leave()
            throw error
        }
        switch progress {
        case .settled(let steps):
            gate.leave()
            return steps
        case .pending(let wait): throw await gate.leave(for: wait)
        }
    }

    private func examine(_ wanted: [NewStep], _ kind: JobStep.Kind, on board: String?) async throws -> Progress {
        var (settled, wait) = ([JobStep](), SuspensionPlan.Wait(board: board))
        for new in wanted {
            let earlier = try begin(new.name, kind)
            if let earlier, earlier.state != .pending, earlier.state != .reopened {
                settled.append(earlier)
                continue
            }
            wait.names.append(new.name)
            if earlier?.state != .pending { wait.new.append(new) }
        }
        guard !wait.names.isEmpty else { return .settled(settled) }
        guard let first = wait.new.first else { return .pending(wait) }
        try await requireRecords(for: first.name)
        try check(wait)
        if let received = try await receive(first) { return .settled([received]) }
        return .pending(wait)
    }

    /// A fan-out may take several requests, and should be refused before the first.
    private func check(_ wait: SuspensionPlan.Wait) throws {
        var (count, bytes) = (0, 0)
        for step in wait.new {
            try Self.check(step.name, "a step's name")
            if let signal = step.signal { try Self.check(signal, "a signal's name") }
            if let size = step.child?.details.count, size > Self.limits.jsonBytes {
                throw JobboardWorker.Reject(
                    "the details of child '\(step.name)' must be at most \(Self.limits.jsonBytes) bytes, not \(size)")
            }
            guard offset(of: step.name) == nil else { continue }
            count += 1
            bytes += Self.bytes(ofMark: step.name) + (step.signal ?? wait.board ?? "").utf8.count
        }
        try reserve(count: count, bytes: bytes, for: wait.new[0].name)
        release(count: count, bytes: bytes)
    }

    /// Takes a signal that the claim has shown, and keeps the claim. Only the job's own waits take signals, and each takes the
    /// oldest, so its value is known. The inbox is hidden meanwhile, and stays so if the outcome is not known.
    private func receive(_ wait: NewStep) async throws -> JobStep? {
        guard let name = wait.signal else { return nil }
        let taken = state.withLockedValue { (state: inout State) -> (signal: JobSignal, rest: [JobSignal])? in
            guard let oldest = state.inbox.firstIndex(where: { $0.name.hasSameBytes(as: name) }) else { return nil }
            let signal = state.inbox.remove(at: oldest)
            defer { state.inbox = [] }
            return (signal, state.inbox)
        }
        guard let taken else { return nil }
        try await record(wait)
        state.withLockedValue { (state: inout State) in
            state.inbox = taken.rest
            state.bytes += wait.name.utf8.count
        }
        var step = JobStep(wait.name, .signal, startedOn: taken.signal.sentOn)
        step.settle(as: .done, value: taken.signal.value, at: taken.signal.sentOn)
        return step
    }

    /// The results of children. Large ones are not in the claim, and are read now.
    func results(of children: [JobStep]) async throws -> [[UInt8]] {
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
        var steps: [JobStep] = []
        let start = offset(of: name) ?? 0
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
        guard refusal.reason == .forgotten else { throw refusal }
        throw JobboardWorker.Reject("can't read the result of child '\(name)': \(refusal)")
    }
}
