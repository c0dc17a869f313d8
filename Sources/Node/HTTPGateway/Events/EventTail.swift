import Jobboard
import BoardRules
import DequeModule
import Logging
import NIOConcurrencyHelpers
import NIOCore
import Transport
import WireFormat

/// The latest events of all boards, as the near node applies them. All streams of the gateway read from here and wait here.
final class EventTail: EventObserver {
    /// Events kept. A reader that is further behind asks the node until it has caught up.
    private static let kept = 8192
    /// A slice, and a page of events, end when their texts are this long. A single failure can have 16 KiB.
    static let sliceBytes = 256 << 10
    /// Only the node knows when the events of a purged job lose their texts, so those up to a purge are left to it after this
    /// time. That is enough for readers that keep up, and `erase-purged` takes longer.
    private static let keptAfterPurge = TimeAmount.milliseconds(200)

    enum Slice {
        case events([JobEvent])
        /// The reader has seen all there is.
        case caughtUp
        /// The next event is older than what is kept here.
        case tooOld
    }

    private struct State {
        /// Nil until the node has said where it stands.
        var last: UInt64?
        /// The event with this position and those before it are not kept. Positions may have gaps.
        var forgotten: UInt64 = 0
        var events: Deque<JobEvent> = []
        /// Positions up to which events are to be forgotten, and when.
        var purges: Deque<(position: UInt64, due: NIODeadline)> = []
        /// Events since a reader last came. After `kept` of them none are kept, so that the tail costs nothing without readers.
        var unread = 0
        var counts = EventCounts()
        var readers = WaitingReaders<CheckedContinuation<Void, Never>>()
        /// Nil unless the gateway runs.
        var loop: (any EventLoop)?

        mutating func forgetPurged() {
            while let purge = purges.first, purge.due <= .now() {
                purges.removeFirst()
                while let first = events.first, first.position <= purge.position { forgotten = events.removeFirst().position }
            }
        }
    }

    private let state = NIOLockedValueBox(State())

    /// The position of the last event that the near node is known to have applied.
    var last: UInt64? { state.withLockedValue { $0.last } }

    /// No event has come since it began.
    var isEmpty: Bool { state.withLockedValue { $0.last == $0.forgotten } }

    var counts: EventCounts { state.withLockedValue { $0.counts } }

    func wakeReaders(on loop: (any EventLoop)?) { state.withLockedValue { $0.loop = loop } }

    // MARK: Feeding

    /// Follows a node of another process until the task is cancelled.
    func watch(_ client: BoardClient, logger: Logger) async {
        while !Task.isCancelled {
            do throws(JobboardError) {
                try await follow(client)
            } catch {
                logger.debug("can't follow events; retrying", metadata: ["jobboard.error": "\(error.message)"])
            }
            try? await Task.sleep(for: .milliseconds(200))
        }
    }

    private func follow(_ client: BoardClient) async throws(JobboardError) {
        let status = try await client.near.status(timeout: BoardClient.statusTimeout)
        guard status.role != .repairing else { return }
        begin(after: status.position)
        var events = client.near.watchAllBoards(from: status.position + 1).makeAsyncIterator()
        while let event = try await events.next() { add(EventPage([event])[...]) }
    }

    /// What was kept stays when the events go on where it ends.
    func begin(after position: UInt64) {
        state.withLockedValue { state in
            if state.last != position {
                state.events = []
                state.forgotten = position
            }
            state.last = position
            announce(&state)
        }
    }

    func add(_ events: Swift.Slice<EventPage>) {
        guard !events.isEmpty else { return }
        let last = events.base.position(at: events.endIndex - 1)
        let hasPurge = events.indices.contains { events.base.kind(at: $0) == .purged }
        state.withLockedValue { state in
            state.counts.add(events)
            state.forgetPurged()
            if hasPurge { state.purges.append((last, .now() + Self.keptAfterPurge)) }
            state.last = last
            state.unread += events.count
            if state.unread > Self.kept, state.readers.isEmpty {
                state.events = []
                state.forgotten = last
            } else {
                state.events += events
                while state.events.count > Self.kept { state.forgotten = state.events.removeFirst().position }
            }
            announce(&state)
        }
    }

    /// With the lock held, so that the loop can't end meanwhile.
    private func announce(_ state: inout State) {
        if state.readers.announce() { state.loop?.execute { self.wake() } }
    }

    /// Lets some readers look again. The others follow after the sockets were read, so that requests don't wait for all streams.
    private func wake() {
        let (woken, loop) = state.withLockedValue { state in
            (state.readers.takeSome(), state.readers.isWaking ? state.loop : nil)
        }
        for reader in woken { reader.resume() }
        guard let loop else { return }
        loop.execute { loop.executeAfterSockets { self.wake() } }
    }

    // MARK: Reading

    func events(after position: UInt64, limit: Int) -> Slice {
        state.withLockedValue { state in
            state.unread = 0
            state.forgetPurged()
            guard let last = state.last, position < last else { return .caughtUp }
            guard position >= state.forgotten else { return .tooOld }
            // By bisection: the first event after the position.
            var start = 0
            var end = state.events.count
            while start < end {
                let middle = (start + end) / 2
                if state.events[middle].position <= position { start = middle + 1 } else { end = middle }
            }
            var bytes = 0
            while end < min(start + limit, state.events.count), bytes < Self.sliceBytes {
                bytes += state.events[end].textBytes
                end += 1
            }
            return .events(Array(state.events[start..<end]))
        }
    }

    /// Returns when there may be an event after this position, the time is up or the task is cancelled. Without a position
    /// it waits until the node has said where it stands.
    func wait(after position: UInt64?, upTo limit: Duration, isUrgent: Bool = false) async {
        let (ticket, loop) = state.withLockedValue { ($0.readers.newTicket(), $0.loop) }
        guard let loop else { return }
        let deadline = NIODeadline.now() + TimeAmount(limit)
        let timeout = loop.scheduleTask(deadline: deadline) { self.end(ticket) }
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let waits = state.withLockedValue { state in
                    let hasCome = state.last.map { last in position.map { last > $0 } ?? true } ?? false
                    // The timer is on another loop, and may have fired already.
                    guard !Task.isCancelled, !hasCome, NIODeadline.now() < deadline else { return false }
                    state.readers.add(continuation, as: ticket, isUrgent: isUrgent)
                    return true
                }
                if !waits { continuation.resume() }
            }
        } onCancel: {
            end(ticket)
        }
        timeout.cancel()
    }

    private func end(_ ticket: UInt64) {
        state.withLockedValue { $0.readers.remove(ticket) }?.resume()
    }

    /// Where the near node stands, as soon as it has said so; nil when it has not in time.
    func begun(within limit: Duration) async -> UInt64? {
        let end = ContinuousClock.now + limit
        while last == nil, !Task.isCancelled {
            let rest = end - .now
            guard rest > .zero else { return nil }
            await wait(after: nil, upTo: rest)
        }
        return last
    }

    /// Waits until the near node has applied the event at this position.
    /// - Returns: false when the time is up.
    func reach(_ position: UInt64, within limit: Duration) async -> Bool {
        let end = ContinuousClock.now + limit
        while (last ?? 0) < position {
            let rest = end - .now
            guard rest > .zero, !Task.isCancelled else { return false }
            await wait(after: position - 1, upTo: rest, isUrgent: true)
        }
        return true
    }
}
