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

    /// Cancels the next child of a job that was trashed, unless a job on a board waits for it.
    mutating func cancelChild(_ work: DeferredWork, into events: inout [JobEvent]) {
        let caller = work.source.position
        guard let child = calls.child(of: caller, after: work.cursor) else { return }
        var rest = work
        rest.cursor = slots[child].position
        if calls.child(of: caller, after: rest.cursor) != nil { schedule(rest) }
        if calls.outlives(child, poster: caller, in: slots, format: format) { return }
        _ = cancel(child, into: &events)
    }

    /// One caller no longer waits for the job.
    mutating func letGo(_ child: Slot) {
        guard slots[child].isOnBoard, slots[child].workflow?.values.caller?.isDetached == false else { return }
        schedule(DeferredWork(.job(slots[child].position), .letGo, on: slots[child].board))
    }

    mutating func cancelIfUnwanted(_ work: DeferredWork, into events: inout [JobEvent]) {
        guard let child = job(at: work.source.position, on: work.board, in: \.onBoard) else { return }
        if calls.isAwaitedOnBoard(child, in: slots) { return }
        _ = cancel(child, into: &events)
    }
}
