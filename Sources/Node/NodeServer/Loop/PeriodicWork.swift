import Dispatch
import NIOConcurrencyHelpers

/// Work that a timer asks for again and again, on a queue that other work can occupy for minutes. At most one piece of it waits
/// there.
final class PeriodicWork: Sendable {
    private let isWaiting = NIOLockedValueBox(false)

    /// Queues the work, unless it waits already.
    func queue(on queue: DispatchQueue, _ work: @escaping @Sendable () -> Void) {
        let wasWaiting = isWaiting.withLockedValue { isWaiting in
            defer { isWaiting = true }
            return isWaiting
        }
        guard !wasWaiting else { return }
        queue.async { [isWaiting] in
            isWaiting.withLockedValue { $0 = false }
            work()
        }
    }
}
