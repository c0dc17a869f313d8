import BoardRules
import Primitives

/// Children, hooks, and restores that reset steps.
extension Model {
    /// The name of every hook in these tests, by which the model finds their jobs among the machine's events.
    static let hookName = "undo"

    /// Posts, joins or restores a child for each step. Returns them by the steps' names, and those that it has restored.
    /// `race`: all members, if the calls are in a race.
    func call(_ calls: [NewStep], in race: [NewStep], from item: Item, on board: Board) throws
        -> (children: [String: Item], restored: [Item])
    {
        var children: [String: Item] = [:]
        let sources = formerNames(of: calls, in: format >= .six ? race : [], of: item)
        for step in calls { children[step.name] = sources[step.name].flatMap { earlierChild(of: $0, from: item, on: board) } }
        let again = calls.compactMap { children[$0.name] }
        let fresh = calls.filter { children[$0.name] == nil }
        let lineage = Array(sequence(first: item) { $0.run.caller?.goneAs == nil ? $0.run.caller : nil })
        let callers = (format >= .five ? lineage : [item]).filter { $0.board === board }
        let steps = try plan(fresh.compactMap(\.child), on: board, callers: callers)
        let isPaused = steps.contains { $0.action != .nothing && board.stops(.posts, $0.job.name) }
        try require(board === item.board || !isPaused, else: .paused)
        for child in steps.map(\.item) + again where child.position > 0 && child.isOnBoard {
            try require(!lineage.contains { $0 === child }, else: .invalidArgument, by: .callsItself)
            let callers = boards.flatMap(\.items).flatMap(\.run.pending).count { $0.child === child }
            try require(callers < limits.callers, else: .quotaExceeded)
            note(.joinedChild)
        }
        for job in steps.map(\.job) where job.onConflict == .supersede {
            let old = job.key.flatMap { holder(of: $0, on: board) }
            try require(!lineage.contains { $0 === old }, else: .invalidArgument)
        }
        for (call, var step) in zip(fresh, steps) {
            step.caller = item
            if step.action == .insert, case .child(_, let isDetached) = call.action {
                let above = lineage.filter { $0.board === board && $0.group != nil && $0.group == step.item.group }
                step.item.run.depth = above.map { $0.run.depth + 1 }.max() ?? 0
                step.item.run.caller = item
                step.item.run.isDetached = isDetached
                note(.childOnOtherBoard, if: board !== item.board)
            }
            _ = carryOut(step)
            children[call.name] = step.item
        }
        var restored: [Item] = []
        for child in again where child.state == .trashed && canHaveKeyAgain(child) {
            note(.calledAgain)
            try restore(child, child.run.hookJob == nil ? .keepSteps : .afresh)
            restored.append(child)
        }
        let rank = max(1, item.run.fifth.rank) + 1 + (item.run.entries.map(\.order).max() ?? 0)
        for child in children.values { promote(child, to: min(63, rank)) }
        return (children, restored)
    }

    /// The step that each call takes over: one with its digest, or else its own if that is left.
    private func formerNames(of calls: [NewStep], in race: [NewStep], of item: Item) -> [String: String] {
        func had(_ name: String, _ call: NewStep) -> Bool {
            item.run.entry(name).map { $0.kind == .child && $0.digest == call.digest && call.digest != 0 } == true
        }
        var names: [String: String] = [:]
        func assign(_ candidates: (NewStep) -> [String]) {
            for call in calls where names[call.name] == nil {
                names[call.name] = candidates(call).first { !names.values.contains($0) }
            }
        }
        assign { had($0.name, $0) ? [$0.name] : [] }
        assign { call in race.map(\.name).filter { had($0, call) } }
        assign { [$0.name] }
        return names
    }

    /// The child of a reopened step, if it is still of use.
    private func earlierChild(of name: String, from item: Item, on board: Board) -> Item? {
        guard let entry = item.run.entry(name), entry.childBoard == board.name, let child = entry.child, child.goneAs == nil
        else { return nil }
        return child.state != .trashed || child.run.caller === item && canHaveKeyAgain(child) ? child : nil
    }

    func endIfChildHasEnded(_ entry: Entry, of item: Item) {
        guard entry.state == .pending, let child = entry.child, !child.isOnBoard else { return }
        if let gone = child.goneAs {
            entry.isReferenced = gone == .complete
            return end(entry, of: item, as: gone == .complete ? .done : .failed)
        }
        let isComplete = child.state == .complete
        let value = isComplete ? child.run.result : child.lastFailure.map { Array("\"\($0)\"".utf8) } ?? []
        let isCopied = value.count <= limits.copiedResultBytes
        end(entry, of: item, as: isComplete ? .done : .failed, isCopied ? value : [])
        entry.isReferenced = isComplete && !isCopied
        entry.isUnhandled = format >= .five && !isComplete && !item.isOnBoard
        note(entry.isReferenced ? .referencedResult : isComplete ? .childComplete : .childFailed)
    }

    func tellCallers(of child: Item) {
        for caller in boards.flatMap(\.items) where caller.run.entries.contains(where: { $0.child === child }) {
            for entry in caller.run.entries where entry.child === child { endIfChildHasEnded(entry, of: caller) }
            wakeIfDone(caller)
        }
    }

    // MARK: The trash

    func endWorkflow(of item: Item) {
        tellCallers(of: item)
        if format >= .four { cancelling.append(item) }
        if format >= .five { letGo(item.run.pending.compactMap(\.child).filter { $0.run.caller !== item }) }
        for child in item.dependencies.compactMap(\.job) where format >= .seven && child.run.caller?.state == .trashed {
            if child.run.caller?.run.pending.contains(where: { $0.child === child }) == true { letGo([child]) }
        }
        guard var job = item.run.hook, item.run.hookJob == nil else { return }
        note(.hookFired)
        let later = observed.drop { $0.kind != .trashed || $0.job != item.id || $0.board != item.board.name }
        let posted = later.first { $0.kind == .posted && $0.name == Self.hookName }
        observed.removeAll { $0.position == later.first?.position }
        job.id = posted?.job ?? JobID(high: .max, low: .max)
        job.traceparent = item.traceparent
        if let run = item.run.fifth.cancelled, !run.isReset || run.hookJob == nil { item.run.fifth.cancelled?.hookJob = job.id }
        if let end = endOfRuns(before: item, hookPostedAt: now), now + Int64(job.delayMilliseconds ?? 0) < end {
            note(.hookHeldBack)
            job.notBefore = JobTimestamp(milliseconds: end)
            job.delayMilliseconds = nil
            job.expiresAfterMilliseconds = job.expiresAfterMilliseconds.map { $0 + UInt64(limits.windUpMilliseconds) }
        }
        let hook = Item(job, on: item.board, at: now)
        _ = carryOut(Step(action: .insert, item: hook, job: job), poster: item)
        hook.position = posted?.position ?? position
        item.run.hookJob = hook.id
        promote(hook, to: 2)
        item.board.items.sort { $0.position < $1.position }
    }

    /// From format 7 on, not those that their posters have left to go on.
    func letGo(_ children: [Item]) {
        unwanted += children.filter { format < .seven || $0.run.caller?.goneAs == nil && $0.run.caller?.state != .complete }
    }

    /// Returns false if no child of a trashed job is left to cancel.
    func cancelNextChild() -> Bool {
        while let caller = cancelling.max(by: { $0.position < $1.position }) {
            let children = boards.flatMap(\.items).filter { $0.run.caller === caller && $0.isOnBoard }
            note(.detachedChild, if: children.contains { $0.run.isDetached })
            if let child = children.filter(isUnwanted).min(by: { $0.position < $1.position }) {
                note(.childCancelled)
                trashUnderOwner(child, because: "cancelled")
                return true
            }
            cancelling.removeAll { $0 === caller }
        }
        unwanted = unwanted.filter(isUnwanted).sorted { $0.position < $1.position }
        guard let child = unwanted.popLast() else { return false }
        note(.childLetGo)
        trashUnderOwner(child, because: "cancelled")
        return true
    }

    private func isUnwanted(_ child: Item) -> Bool {
        guard child.isOnBoard, child.run.caller != nil, !child.run.isDetached else { return false }
        let isAwaited = boards.flatMap(\.items).filter(\.isOnBoard).flatMap(\.run.pending).contains { $0.child === child }
        let hasDependant = child.board.items.contains { $0.isOnBoard && $0.dependencies.contains { $0.job === child } }
        return format < .five || !isAwaited && (format < .seven || !hasDependant)
    }

    func restore(_ item: Item, _ reset: StepReset) throws {
        if case .fromStep(let name) = reset { try require(item.run.entry(name) != nil, else: .invalidArgument) }
        if let hook = unfinishedHook(of: item) { leaveSteps(of: item, to: hook) }
        if reset != .keepSteps { item.run.fifth.cancelled?.isReset = true }
        switch reset {
        case .keepSteps: break
        case .fromStep(let name):
            note(.restoredFromStep)
            let end = item.run.entry(name)?.race ?? item.run.entries.prefix { $0.name != name }.count
            drop(Array(item.run.entries[end...]), of: item, startsOver: false)
            item.run.entries = Array(item.run.entries.prefix(end))
        case .afresh:
            note(.restoredAfresh)
            drop(item.run.entries, of: item, startsOver: true)
            item.run.entries = []
            item.run.seventh.needsAttempts = false
            item.run.hasWaited = false
            item.checkpoint = nil
            item.lastProgress = nil
        }
        restore(item)
    }

    func entriesToReopen(of item: Item) -> [Entry] {
        let entries = item.run.entries
        let failed = entries.filter { entry in
            if item.run.seventh.needsAttempts { return entry.hasFailed && !entry.isHandled }
            guard entry.kind != .value, entry.hasFailed else { return false }
            note(.handledFailureStays, if: format >= .five && !entry.isUnhandled && hasGoneOn(item, after: entry))
            return entry.isUnhandled || entry.kind == .child && (format < .five || !hasGoneOn(item, after: entry))
        }
        return entries.filter { entry in failed.contains { $0 === entry || $0.race != nil && $0.race == entry.race } }
    }

    func reopenCalls(of item: Item) {
        let reopened = entriesToReopen(of: item)
        for entry in reopened {
            entry.state = .reopened
            entry.order = 0
        }
        for entry in item.run.entries { entry.isUnhandled = false }
        withdrawAttempts(of: item, reopened: reopened)
        item.run.seventh.stepFailures = 0
        item.run.hookJob = nil
        item.run.fifth.countsAtLastStep = (0, 0)
        if format >= .five, item.run.fifth.rank < 2 { item.run.fifth.rank = plainRank(of: item) }
    }
}
