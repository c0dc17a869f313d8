import BoardRules
import Primitives

/// Steps, suspension, signals, and workers that can't see steps.
extension Model {
    /// A step.
    final class Entry {
        /// A mark gets its number from the machine, at the next comparison.
        var name: String
        var kind = JobStep.Kind.value
        var state = JobStep.State.pending
        var value: [UInt8] = []
        var until, endedAt: Int64?
        var signal: String?
        var child: Item?
        /// A child that is gone no longer knows its board.
        var childBoard: String?
        var isReferenced = false
        var startedAt: Int64 = 0
        var order = 0
        /// The first step of its race.
        var race: Int?
        var isUnhandled = false
        var isLate = false
        var digest: UInt64 = 0
        var taken: Signal?
        var attemptOf: String?
        var isHandled = false
        /// In a mark: the first serial of the output that it stands for.
        var emittedFrom: Int?

        init(_ name: String) { self.name = name }

        var hasFailed: Bool { state == .failed || state == .timedOut }
        var isInternal: Bool { attemptOf != nil || emittedFrom != nil }
        var reason: WaitReason.Kind {
            attemptOf != nil ? .stepBackoff : kind == .sleep ? .sleep : kind == .signal ? .signal : .children
        }
    }

    /// What a job has of a workflow.
    struct Run {
        var caller: Item?
        var result: [UInt8] = []
        var entries: [Entry] = []
        var inbox: [Signal] = []
        var wait: (entries: [Entry], needsAll: Bool)?
        var hasWaited = false
        var isSetAside = false
        var isDetached = false
        /// How deep it lies among the calls within its group.
        var depth = 0
        var hook: NewJob?
        var hookJob: JobID?
        var fifth = FormatFive()
        var seventh = FormatSeven()

        func entry(_ name: String) -> Entry? { entries.first { $0.name == name } }

        var pending: [Entry] { entries.filter { $0.state == .pending } }
        var awaited: [Entry] { pending.filter { entry in wait?.entries.contains { $0 === entry } ?? false } }
        var deadline: Int64? { entries.isEmpty ? nil : pending.compactMap(\.until).min() }
        /// The steps of these tests always fit into a checkpoint.
        var hidesSteps: Bool { hasWaited || entries.contains { $0.state != .done } }

        func isMisread(with stepSupport: StepSupport) -> Bool {
            stepSupport < .attempts && seventh.needsAttempts || stepSupport < .races && fifth.needsRaces
                || stepSupport == .checkpoint && hidesSteps
        }
        var reasons: Set<WaitReason.Kind> {
            if isSetAside { return [.needsNewerWorker] }
            return Set(awaited.map(\.reason))
        }
    }

    func record(_ want: StepRequest) throws {
        let item = try held(want.claim)
        func has(_ name: String) -> Bool { item.run.entries.contains { $0.name == name && $0.state != .reopened } }
        let new = want.steps.filter { !has($0.name) }
        note(.repeatedStep, if: new.count < want.steps.count)
        for name in want.wait?.names ?? [] {
            try require(has(name) || new.contains { $0.name == name }, else: .invalidArgument, by: .unknownStep)
        }
        guard !new.isEmpty || want.wait != nil || !want.unhandled.isEmpty else { return }
        let count = Set(item.run.entries.map(\.name) + new.map(\.name)).count + item.run.inbox.count
        try require(count <= limits.steps, else: .tooLarge, by: .tooManySteps)
        let waits = item.run.pending.count { $0.kind != .child } + new.count { $0.signal != nil || $0.deadline != nil }
        try require(waits <= limits.stepsAtOnce, else: .tooLarge)
        let winner = want.isRace ? immediateWinner(among: new, of: item) : nil
        let wanted = new.filter { $0.child != nil && winner == nil }
        let calls = try call(wanted, in: want.isRace ? new : [], from: item, on: board(want.boardOfChildren))
        if want.recordsErrors { beginAttempts(of: item) }
        settleOutput(of: item, before: new, waits: want.wait != nil, hasRoom: count < limits.steps)
        let added = new.map { add($0, to: item, child: calls.children[$0.name], on: want.boardOfChildren) }
        if want.isRace { race(added, of: item) }
        for entry in added where winner ?? entry.name == entry.name { endIfPossible(entry, of: item) }
        if format >= .five { noteRecord(of: added, by: want, of: item) }
        noteFailures(among: new, of: item)
        for step in new {
            close(step.answer?.request, of: item, as: step.answer?.refuses == true ? .refused : .answered, step.value)
        }
        if let wait = want.wait { suspend(item, for: wait) } else { emit(.extended, item) }
        reviveDependants(of: calls.restored, order: observed.filter { $0.kind == .restored }.compactMap(\.job))
    }

    /// `endIfPossible` must follow.
    func add(_ step: NewStep, to item: Item, child: Item? = nil, on board: String = "") -> Entry {
        let entry = Entry(step.name)
        entry.startedAt = now
        entry.value = step.value
        entry.digest = step.digest
        switch step.deadline {
        case .after(let milliseconds): entry.until = now + Int64(milliseconds)
        case .at(let time): entry.until = time.milliseconds
        case nil: break
        }
        switch step.action {
        case .value: entry.state = .done
        case .error: entry.state = .failed
        case .unstored: entry.state = .unstored
        case .sleep: entry.kind = .sleep
        case .attempt(let name, _, let delay):
            entry.kind = .sleep
            if delay == nil { entry.until = now + backoff(item, after: item.run.failedAttempts(of: name) + 1) }
            entry.attemptOf = name
        case .signal(let name, _):
            entry.kind = .signal
            entry.signal = name
        case .child:
            entry.kind = .child
            entry.child = child
            entry.childBoard = board
        }
        if entry.kind != .value { item.run.hasWaited = true }
        if let place = item.run.entries.firstIndex(where: { $0.name == step.name }) {
            item.run.entries[place] = entry
        } else {
            item.run.entries.append(entry)
        }
        return entry
    }

    func endIfPossible(_ entry: Entry, of item: Item) {
        if entry.kind == .value { return end(entry, of: item, as: entry.state, entry.value) }
        if entry.state == .pending, let oldest = item.run.inbox.firstIndex(where: { $0.name == entry.signal }) {
            note(.signalFromInbox)
            take(item.run.inbox.remove(at: oldest), by: entry, of: item)
        }
        endIfChildHasEnded(entry, of: item)
        endIfDue(entry, of: item)
    }

    private func take(_ signal: Signal, by entry: Entry, of item: Item) {
        entry.taken = signal
        end(entry, of: item, as: .done, signal.value)
    }

    func end(_ entry: Entry, of item: Item, as state: JobStep.State, _ value: [UInt8] = []) {
        entry.state = state
        entry.value = value
        entry.endedAt = now
        if format >= .five { entry.order = 1 + (item.run.entries.map(\.order).max() ?? 0) }
        for loser in item.run.pending where entry.race != nil && loser.race == entry.race {
            note(.withdrawn)
            loser.state = .withdrawn
            loser.endedAt = now
            if let child = loser.child { letGo([child]) }
        }
    }

    // MARK: Waiting

    private func suspend(_ item: Item, for wait: StepWait) {
        emit(.suspended, item)
        item.claims = item.claims - 1
        item.expiresAt = nil
        item.run.hasWaited = true
        if format >= .five { item.run.fifth.rank = max(1, item.run.fifth.rank) }
        item.run.wait = (item.run.entries.filter { wait.names.contains($0.name) }, wait.needsAll)
        move(item, to: .unclaimed)
        wakeIfDone(item)
        note(.wokenAtOnce, if: item.run.wait == nil)
    }

    func wakeIfDone(_ item: Item) {
        guard let wait = item.run.wait else { return }
        let left = item.run.awaited.count
        guard left < wait.entries.count else { return }
        note(wait.needsAll ? .waitsForAll : .wokenByAny, if: left > 0)
        guard left == 0 || !wait.needsAll else { return }
        emit(.woken, item)
        item.run.wait = nil
        updateGroup(of: item)
    }

    private func endIfDue(_ entry: Entry, of item: Item) {
        guard entry.state == .pending, let until = entry.until, until <= now else { return }
        note(entry.kind == .sleep ? .sleepEnds : .timeout)
        end(entry, of: item, as: entry.kind == .sleep ? .done : .timedOut, entry.value)
    }

    func endWaits(of item: Item) {
        for entry in item.run.entries.sorted(by: { $0.until ?? 0 < $1.until ?? 0 }) { endIfDue(entry, of: item) }
        wakeIfDone(item)
    }

    // MARK: Signals

    func send(_ name: String, _ value: [UInt8], to target: SignalTarget, on board: String) throws {
        let item = try find(target, on: board)
        // Only a held job can be accepted, and holds are not modelled.
        try require(name != JobStep.acceptedPrefix || format < .seven || !item.isOnBoard, else: .invalidArgument)
        let signal = Signal(name: name, value: value)
        try admit(signal, to: item)
        deliver(signal, to: item)
    }

    func find(_ target: SignalTarget, on name: String) throws -> Item {
        switch target {
        case .job(let id): return try find(id, on: name)
        case .key(let key):
            let item = try unwrap(holder(of: key, on: board(name)), else: .notFound)
            try require(item.goneAs == nil, else: .notFound)
            note(.signalByKey)
            return item
        }
    }

    func admit(_ signal: Signal, to item: Item) throws {
        try require(item.isOnBoard, else: .unclaimable, by: .signalTooLate)
        guard !item.run.pending.contains(where: { $0.signal == signal.name }) else { return }
        try require(item.run.inbox.count < limits.inboxSignals, else: .quotaExceeded, by: .inboxFull)
        try require(hasRoom(for: 1, in: item), else: .tooLarge)
    }

    func hasRoom(for signals: Int, in item: Item) -> Bool {
        item.run.entries.count + item.run.inbox.count + signals <= limits.steps - limits.steps / 64
    }

    func deliver(_ signal: Signal, to item: Item) {
        emit(.signalled, item)
        guard let entry = item.run.pending.first(where: { $0.signal == signal.name }) else {
            return item.run.inbox.append(signal)
        }
        note(.signalToWait)
        take(signal, by: entry, of: item)
        wakeIfDone(item)
    }

    // MARK: Old workers

    func setAside(_ item: Item, _ isAside: Bool) {
        guard item.run.isSetAside != isAside else { return }
        note(isAside ? .setAside : .broughtBack)
        item.run.isSetAside = isAside
        updateGroup(of: item)
    }

    /// A claim that sees steps brings back as many jobs as it asks for: by priority, name and position.
    func bringBack(for want: ClaimNext) {
        let fitting = board(want.board).items.filter { item in
            item.run.isSetAside && !item.run.isMisread(with: want.stepSupport) && want.asks(for: item.name)
                && (want.priorities.isEmpty || want.priorities.contains(item.priority))
        }
        let sorted = fitting.sorted { ($0.priority, $0.name, $0.position) < ($1.priority, $1.name, $1.position) }
        for item in sorted.prefix(count(of: want)) { setAside(item, false) }
    }

    // MARK: Comparison

    func compareWorkflow(of job: Job, _ item: Item) throws {
        func check<Value: Equatable>(_ what: @autoclosure () -> String, _ machine: Value, _ model: Value) throws {
            try ModelDifference.check("\(what()) of job \(item.id.low) on \(item.board.name)", machine, model)
        }
        let run = item.run
        for (step, entry) in zip(job.steps, run.entries) where entry.name == JobStep.emittedPrefix {
            if step.name.hasPrefix(entry.name) { entry.name = step.name }
        }
        try check("the steps", job.steps.map(\.name), run.entries.map(\.name))
        for (step, entry) in zip(job.steps, run.entries) {
            try check("the kind of step \(step.name)", step.kind, entry.kind)
            try check("the state of step \(step.name)", step.state, entry.state)
            try check("the value of step \(step.name)", step.value, entry.value)
            try check("the deadline of step \(step.name)", step.until?.milliseconds, entry.until)
            try check("the end of step \(step.name)", step.endedOn?.milliseconds, entry.endedAt)
            try check("the child of step \(step.name)", step.child?.position, entry.child?.position)
            try check("the reference of step \(step.name)", step.isReferenced, entry.isReferenced)
            try check(
                "the order and race of step \(step.name)", [Int(step.order), Int(step.race)],
                [entry.order, (entry.race ?? -1) + 1])
            try check("whether step \(step.name) is unhandled", step.isUnhandled, entry.isUnhandled)
            try check("whether step \(step.name) is late", step.isLate, entry.isLate)
        }
        try check("the signals", job.signals.map(\.name), run.inbox.map { $0.name })
        try check("the signals' values", job.signals.map(\.value), run.inbox.map { $0.value })
        try check("the requests", job.steps.map(\.request), run.entries.map { $0.taken?.request })
        try check("the requests in the inbox", job.signals.map(\.request), run.inbox.map(\.request))
        try check("the failures of steps", job.stepFailures, run.seventh.stepFailures)
        try check("the awaited steps", job.suspension?.count ?? 0, run.awaited.count)
        try check("the first awaited step", job.suspension?.step.name, run.awaited.first?.name)
        try check("the caller", job.calledBy?.position, run.caller?.position)
        try check("the hook", job.onTrash, run.hook)
        try check("the job of the hook", job.onTrashJob, run.hookJob)
        try check("whether it has waited", job.workflow?.values.hasWaited ?? false, run.hasWaited)
        try check("the rank", Int(job.workflow?.values.rank ?? 0), run.fifth.rank)
        try check("the overcome failures", job.overcomeFailures, run.fifth.countsAtLastStep.failures)
        try check("the steps to undo", job.workflow?.values.undone?.map(\.name), run.fifth.undone)
    }
}
