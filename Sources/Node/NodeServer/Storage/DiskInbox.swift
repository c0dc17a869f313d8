import DequeModule

/// The work for the disk's thread, which sleeps while there is none. Meanwhile another thread may borrow the log.
///
/// `@unchecked`: all state is guarded by `condition`.
final class DiskInbox: @unchecked Sendable {
    private let condition = Condition()
    private var work: Deque<DiskWorker.Work> = []
    /// The thread sleeps until it is signalled.
    private var isWaiting = false
    /// The thread must end once the queued work is done, or it has ended because the disk failed.
    private var isStopped = false
    private var hasEnded = false
    /// Idle checks that a timer asked for are in `work`.
    private var hasChecks = false
    /// The disk's thread must not wake up, since another one uses the log.
    private var isLent = false
    private var lends = true

    /// Returns true if the caller may use the log until it calls `giveBack`.
    func borrow() -> Bool {
        condition.withLock {
            isLent = lends && isWaiting
            return isLent
        }
    }

    func giveBack() {
        let isAwaited = condition.withLock {
            isLent = false
            return !isWaiting || !lends
        }
        if isAwaited { condition.broadcast() }
    }

    /// Blocks until the log is given back. It can't be borrowed again.
    func stopLending() {
        condition.withLock {
            lends = false
            condition.wait { !isLent }
        }
    }

    /// Queues idle checks, unless they are queued already: while the disk stands still, they would pile up.
    func addChecks() {
        let isNew = condition.withLock {
            defer { hasChecks = true }
            return !hasChecks
        }
        if isNew { add([.runIdleChecks]) }
    }

    func add(_ new: [DiskWorker.Work]) {
        let wasWaiting = condition.withLock {
            work.append(contentsOf: new)
            defer { isWaiting = false }
            return isWaiting
        }
        // Signal after unlocking: otherwise the thread would wake up only to wait for the lock.
        if wasWaiting { condition.broadcast() }
    }

    /// Takes all queued work, and blocks while there is none. Returns nil once the thread is to end and its work is done.
    func next() -> Deque<DiskWorker.Work>? {
        condition.withLock {
            condition.wait {
                isWaiting = work.isEmpty && !isStopped
                return !isWaiting && !isLent
            }
            guard !work.isEmpty else { return nil }
            hasChecks = false
            var taken: Deque<DiskWorker.Work> = []
            swap(&taken, &work)
            return taken
        }
    }

    /// Blocks until the thread has done its work and ended.
    func stop() {
        condition.withLock {
            isStopped = true
            isWaiting = false
            condition.broadcast()
            condition.wait { hasEnded }
        }
    }

    /// The thread has ended.
    func end() {
        condition.withLock {
            isStopped = true
            hasEnded = true
            condition.broadcast()
        }
    }
}
