/// A child that a call has posted, and has not detached, is cancelled once its callers have given up on it.
extension BoardMachine {
    /// The jobs that the job's steps still wait for.
    func pendingChildren(of slot: Slot) -> [Slot] {
        let steps = slots[slot].steps
        return steps.arePlain ? [] : steps.compactMap { $0.state == .pending ? $0.child.flatMap(self.slot(of:)) : nil }
    }

    /// The job was trashed.
    mutating func scheduleCancelOfChildren(of slot: Slot) {
        let position = slots[slot].position
        if calls.child(of: position, after: 0) != nil { schedule(DeferredWork(.job(position), .cancel, on: slots[slot].board)) }
        guard format.has(.sharedChildren) else { return }
        for child in pendingChildren(of: slot) where slots[child].workflow?.values.caller?.link.position != position {
            letGo(child)
        }
    }

    /// The job was trashed. A dependency may have outlived its poster only for this job's sake.
    mutating func letGoOfDependencies(of slot: Slot) {
        guard format.has(.wantedChildren) else { return }
        for dependency in slots[slot].extras?.values.after ?? [] {
            guard let child = slots.find(dependency.id, on: slots[slot].board), slots[child].position == dependency.position,
                let poster = caller(of: child), slots[poster].state == .trashed, calls.isAwaited(slots[child], by: poster)
            else { continue }
            letGo(child)
        }
    }

    /// Whether an unclaimed job was posted after this one. It assumes so if there are too many in the trash to tell.
    func hasWaitingDependant(_ slot: Slot) -> Bool {
        guard format.has(.wantedChildren), !dependencies.isEmpty else { return false }
        var cursor: UInt64 = 0
        for _ in 0..<limits.pageScan {
            guard let edge = dependencies.edge(of: .job(slots[slot].position), after: cursor) else { return false }
            if slots[edge.slot].isOnBoard { return true }
            cursor = edge.position
        }
        return true
    }

    /// Cancels the next child of a job that was trashed, unless a job on a board waits for it.
    mutating func cancelChild(_ work: DeferredWork, into events: inout [JobEvent]) {
        let caller = work.source.position
        guard let child = calls.child(of: caller, after: work.cursor) else { return }
        var rest = work
        rest.cursor = slots[child].position
        if calls.child(of: caller, after: rest.cursor) != nil { schedule(rest) }
        if calls.outlives(child, poster: caller, in: slots, format: format) || hasWaitingDependant(child) { return }
        _ = cancel(child, into: &events)
    }

    /// One caller no longer waits for the job. A poster that has completed has left its child to go on, which the job that
    /// has joined that child can't overrule.
    mutating func letGo(_ child: Slot) {
        guard slots[child].workflow?.values.caller?.isDetached == false else { return }
        forgetQuietCallers(of: child)
        guard slots[child].isOnBoard else { return }
        if format.has(.wantedChildren), caller(of: child).map({ slots[$0].state == .complete }) ?? true { return }
        schedule(DeferredWork(.job(slots[child].position), .letGo, on: slots[child].board))
    }

    mutating func cancelIfUnwanted(_ work: DeferredWork, into events: inout [JobEvent]) {
        guard let child = job(at: work.source.position, on: work.board, in: \.onBoard) else { return }
        if calls.isAwaitedOnBoard(child, in: slots) || hasWaitingDependant(child) { return }
        _ = cancel(child, into: &events)
    }
}
