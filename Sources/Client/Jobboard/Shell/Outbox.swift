import BoardRules
import NIOCore
import Synchronization
package import WireFormat

/// Passes calls from any thread to the client's event loop. The first item schedules one task there, and the task takes all items
/// that have arrived by the time it runs. So the busier the callers are, the fewer wake-ups and flushes each call costs.
package final class Outbox: Sendable {
    package typealias Waiter = CallContinuation

    package enum Item: Sendable {
        case call(Work, key: IdempotencyKey?, Caller?, timeout: Int64, ticket: UInt64, Waiter)
        case cancel(ticket: UInt64)
        /// Closes the client. The continuation is nil if no caller waits for that. It is `indirect`, since the size of a
        /// continuation is unknown until run time, and so would be that of every item.
        indirect case close(CheckedContinuation<Void, Never>?)
    }

    private struct Contents {
        var items: [Item] = []
        var scheduled = false
    }

    /// The number of the latest call; identifies calls for cancellation.
    private let lastTicket = Atomic<UInt64>(0)
    private let contents = Mutex(Contents())
    private let wake: @Sendable (Outbox) -> Void

    /// - Parameter wake: schedules a call of `takeAll` on the event loop.
    package init(wake: @escaping @Sendable (Outbox) -> Void) {
        self.wake = wake
    }

    @inline(__always)
    func file(_ item: consuming Item) {
        var item = consume item
        let first = contents.withLock { contents in
            contents.items.append(exchange(&item, with: .cancel(ticket: 0)))
            defer { contents.scheduled = true }
            return !contents.scheduled
        }
        if first { wake(self) }
    }

    /// Makes a call and waits until it ends or the task is cancelled.
    /// - Parameter timeout: in nanoseconds.
    @inline(__always)
    func ask(_ work: Work, key: IdempotencyKey? = nil, for caller: Caller? = nil, timeout: Int64) async -> Reply {
        guard !Task.isCancelled else { return .failed(.cancelled(outcome: .notApplied)) }
        let ticket = lastTicket.add(1, ordering: .relaxed).newValue
        return await withTaskCancellationHandler {
            await withCallContinuation { waiter in
                file(.call(work, key: key, caller, timeout: timeout, ticket: ticket, waiter))
                // If the task was cancelled before the call was filed, the handler's `cancel` came too early and had no effect.
                // Cancel again.
                if Task.isCancelled { file(.cancel(ticket: ticket)) }
            }
        } onCancel: {
            file(.cancel(ticket: ticket))
        }
    }

    /// All items so far, in order. The array `emptied` collects the next ones, so that its memory is reused.
    package func takeAll(for emptied: [Item]) -> [Item] {
        contents.withLock { contents in
            contents.scheduled = false
            var items = emptied
            swap(&items, &contents.items)
            return items
        }
    }
}
