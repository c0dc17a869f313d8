import BoardRules
import NIOConcurrencyHelpers

/// The steps that the cluster settles: sleeps, waits for signals, children and races.
extension StepStore {
    /// Returns a sleep or a wait for a signal if it is settled, and otherwise unwinds the handler.
    func settle(_ wait: NewStep) async throws -> JobStep {
        var wait = wait
        let failed: String? = state.withLockedValue { $0.branches.root == Branches.current ? $0.branches.failedStep : nil }
        if let failed { wait.markAsPause(after: failed) }
        let isAlone = try await yieldBeforeRenaming(wait)
        let (choice, digest) = choose(wait.name, for: [wait], isRace: false, isAlone: isAlone)
        if choice.ground == .renamed { warn(wait.warningOfRenamedSignal) }
        var new = wait.named(choice.name)
        new.digest = digest
        do {
            return try await settle([new], on: nil, isRace: false)[0]
        } catch let error as CancellationError where wait.signal != nil && wait.deadline == nil {
            // It may be recorded, and would then take the signal that the next wait is for.
            state.withLockedValue { (state: inout State) in
                state.names.remove(Array(new.name.utf8))
                state.waitNames?.putBack(choice)
            }
            throw error
        }
    }

    /// The same for calls, which must have their steps' names.
    func settle(calls: [NewStep], on board: String) async throws -> [JobStep] {
        state.withLockedValue { $0.branches.note(Branches.current) }
        if let mismatch = claimed.mismatch(among: calls) { warn(mismatch) }
        return try await settle(calls, on: board, isRace: false)
    }

    /// The same for a race. Returns the winner and its index.
    func settle(race name: String, of waits: [NewStep], on board: String) async throws -> (index: Int, step: JobStep) {
        guard (1...Self.limits.stepsAtOnce).contains(waits.count) else {
            throw JobboardWorker.Reject("first '\(name)' needs 1 to \(Self.limits.stepsAtOnce) waits, not \(waits.count)")
        }
        guard job.ownerSeesRaces else { throw loop.lackOfRaces("first '\(name)'") }
        let (choice, digest) = choose(name, for: waits, isRace: true)
        var members = waits.indices.map { waits[$0].named("\(choice.name)[\($0)]") }
        for index in members.indices where members[index].child == nil { members[index].digest = digest }
        let recorded = claimed.members(of: choice.name)
        if recorded.contains(where: { $0.race == 0 }) {
            throw JobboardWorker.Reject("step '\(recorded[0].name)' was not recorded by first; rename it")
        }
        if let mismatch = claimed.mismatch(among: members) { warn(mismatch) }
        let isOpen = recorded.allSatisfy { $0.state == .reopened }
        let steps = try await settle(isOpen ? members : recorded.map(NewStep.init(placeholderFor:)), on: board, isRace: true)
        guard let index = members.firstIndex(where: { $0.name.hasSameBytes(as: steps[0].name) }) else {
            throw JobboardWorker.Reject("step '\(steps[0].name)' has won, but first now has only \(waits.count) waits")
        }
        return (index, steps[0])
    }

    /// Returns whether the wait may take a step that has another signal. Other tasks get time to ask for that step first.
    private func yieldBeforeRenaming(_ wait: NewStep) async throws -> Bool {
        let task = Branches.current
        let (isRenamed, isKnown) = state.withLockedValue { (state: inout State) -> (Bool, Bool) in
            let names = state.waitNames ?? WaitNames(claimed)
            state.waitNames = names
            return (
                task == state.branches.root && names.isRenamed(wait.name, wait), names.renamed.contains(Array(wait.name.utf8))
            )
        }
        guard isRenamed, !isKnown else { return isRenamed }
        try gate.enter()
        defer { gate.leave() }
        try await Task.sleep(for: SuspensionGate.quietTime * 5)
        return true
    }

    /// Also returns the digest to record with a new step.
    private func choose(
        _ name: String, for wanted: [NewStep], isRace: Bool, isAlone: Bool = false
    ) -> (WaitNames.Choice, digest: UInt64) {
        let task = Branches.current
        let (choice, digest, isAmbiguous) = state.withLockedValue { (state: inout State) -> (WaitNames.Choice, UInt64, Bool) in
            var digest = state.branches.takeDigest(of: task)
            var names = state.waitNames.take() ?? WaitNames(claimed)
            let choice = names.take(
                name, for: wanted, isRace: isRace, branch: digest, isConcurrent: state.branches.isConcurrent, isAlone: isAlone)
            state.waitNames = names
            if task == state.branches.root, !isRace {
                let isAfterRenaming = wanted[0].signal != nil && names.renamed.contains(Array(name.utf8))
                digest = isAfterRenaming ? WaitNames.digestAfterRenaming : wanted[0].digest
                state.branches.failedStep = nil
            }
            return (choice, digest, state.branches.isAmbiguous(name, wanted, choice.ground, in: task))
        }
        if isAmbiguous { warn("it is ambiguous which task's wait is which step '\(name)'; give each its own name") }
        return (choice, digest)
    }

    /// - Parameter board: the board of the children.
    /// - Returns: all the steps, or the winner of a race.
    private func settle(_ wanted: [NewStep], on board: String?, isRace: Bool) async throws -> [JobStep] {
        if isInsideStep, let first = wanted.first {
            throw JobboardWorker.Reject("'\(first.name)' can't wait inside another step, whose work would be repeated")
        }
        try gate.enter()
        defer { gate.leave() }
        var wait = SuspensionPlan.Wait(board: board, isRace: isRace)
        for new in wanted {
            let earlier = try begin(new.name, new.stepKind)
            if earlier?.isSettled != true || isRace { wait.names.append(new.name) }
            if earlier == nil || earlier?.state == .reopened { wait.new.append(new) }
        }
        note(askingFor: wanted.compactMap { offset(of: $0.name) }, isNew: !wait.new.isEmpty)
        if !isSettled(wait) { try await waitUntilSettled(wait) }
        state.withLockedValue { (state: inout State) in for new in wanted { state.unread.remove(Array(new.name.utf8)) } }
        return wanted.compactMap { step(named: $0.name) }.filter(\.isSettled)
    }

    /// - Parameter offsets: those of the waits that the claim has shown.
    private func note(askingFor offsets: [Int], isNew: Bool) {
        let starts: [JobTimestamp] = offsets.map { claimed[$0].startedOn }
        state.withLockedValue { (state: inout State) in
            state.branches.note(Branches.current, waitingAt: offsets)
            // A wait that is older than a child's failure belongs to another task.
            state.thrown.children.removeAll { (child: JobStep) -> Bool in
                isNew || starts.contains { $0 >= child.endedOn ?? child.startedOn }
            }
        }
    }

    func isSettled(_ wait: SuspensionPlan.Wait) -> Bool {
        let isOver = { (name: String) -> Bool in self.step(named: name)?.isSettled == true }
        return wait.isRace ? wait.names.contains(where: isOver) : wait.names.allSatisfy(isOver)
    }

    private func waitUntilSettled(_ wait: SuspensionPlan.Wait) async throws {
        if let first = wait.new.first {
            try await requireRecords(for: first.name)
            try check(wait)
            warnBeforeNewWork()
        }
        let maySettleAtOnce = state.withLockedValue { (state: inout State) -> Bool in
            // It may take over the step of a cancelled wait, which is no longer polled.
            wait.names.prefix(1).contains(where: state.cancelledWaits.contains)
                || wait.new.compactMap(\.signal).contains { name in state.news.inbox.contains { $0.name.hasSameBytes(as: name) } }
        }
        if maySettleAtOnce {
            await record([wait])
            await readNews()
            if isSettled(wait) { return }
        }
        let ticket = gate.add(.wait(wait))
        watch()
        do {
            try await gate.pause(ticket) { mayHaveBranches }
        } catch let error as CancellationError {
            state.withLockedValue { $0.cancelledWaits += wait.names.prefix(1) }
            throw error
        }
    }

    /// A fan-out may take several requests, and should be refused before the first.
    private func check(_ wait: SuspensionPlan.Wait) throws {
        for step in wait.new {
            try Self.check(step.name, "a step's name")
            if let signal = step.signal { try Self.check(signal, "a signal's name") }
            if let size = step.child?.details.count, size > Self.limits.jsonBytes {
                throw JobboardWorker.Reject(
                    "the details of child '\(step.name)' must be at most \(Self.limits.jsonBytes) bytes, not \(size)")
            }
        }
        let (count, bytes) = space(for: wait.new, on: wait.board)
        try reserve(count: count, bytes: bytes, for: wait.new[0].name)
        release(count: count, bytes: bytes)
    }

    func space(for steps: [NewStep], on board: String?) -> (count: Int, bytes: Int) {
        let added = steps.filter { offset(of: $0.name) == nil }
        return (added.count, added.reduce(0) { $0 + Self.bytes(ofMark: $1.name) + ($1.signal ?? board ?? "").utf8.count })
    }

    /// The results of children. Large ones are not in the claim, and are read now.
    func results(of children: [JobStep]) async throws -> [[UInt8]] {
        // Otherwise a wait in another task could unwind the run, and cancel the read.
        try gate.enter()
        defer { gate.leave() }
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

extension NewStep {
    /// For a step that is recorded, so that only its name and kind matter.
    fileprivate init(placeholderFor step: JobStep) {
        switch step.kind {
        case .child: self.init(step.name, .child(NewJob(name: step.name)))
        case .signal: self.init(step.name, .signal(step.signal ?? ""))
        case .sleep, .value: self.init(step.name, .sleep(.after(milliseconds: 0)))
        }
    }
}
