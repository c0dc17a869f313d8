import Consensus
import BoardState
import NodeEngine
import WireFormat

/// A client that must receive all events, once and in order, from any node.
struct SimulatedWatcher {
    var node = 0
    /// 0 if it is not connected.
    var connection: UInt64 = 0
    var isConfirmed = false
    /// The archive of events had a plan when it connected.
    var hasArchive = false
    /// The history that it has asked for last; answered unless its connection is the present one.
    var asked: (job: JobID, hasEvents: Bool, connection: UInt64)?
    /// The position of the next event; nil if the watch begins with future events.
    var next: UInt64? = 1
    /// Where the watch continues.
    var cursor: JobEvent.Cursor? { next.map { JobEvent.Cursor(after: $0 - 1) } }
    var heardAt: UInt64 = 0
    /// Answers on one connection arrive in order.
    var lastArrival: UInt64 = 0
}

extension SimulatedCluster {
    /// How long a watcher waits for an answer before it connects to another node, in microseconds.
    private static let silence: UInt64 = 2_000_000

    mutating func watchTurn(_ watcher: Int) throws {
        queue.plan(.watchTurn(watcher), at: time + 50_000 + random.below(50_000))
        if watchers[watcher].connection == 0 { return connect(watcher) }
        askForHistory(watcher)
        // More often once there are events that only the journal has.
        let hasOldEvents = checker.reference.events.count > SimulatedArchive.rememberedEvents
        let moves = phase == .faulty && random.below(hasOldEvents ? 10 : 60) == 0
        guard moves || time - watchers[watcher].heardAt > Self.silence else { return }
        if moves { report.coverage.add(.watchesMoved) }
        queue.plan(
            .disconnect(node: watchers[watcher].node, connection: watchers[watcher].connection),
            at: time + random.below(2 * plan.delay))
        watchers[watcher].connection = 0
    }

    private mutating func connect(_ watcher: Int) {
        let node = anyServer()
        // Where there is a journal, a watch can begin again with the first event.
        if phase == .faulty, nodes[node].archive.isKept, nodes[node].archive.random.below(3) == 0 { watchers[watcher].next = 1 }
        let connection = watchers.connect(watcher, to: node, at: time)
        watchers[watcher].hasArchive = checker.reference.state.machine.archive[.events] != nil
        var bytes: [UInt8] = []
        ClientCodec.append(Request.watch(board: nil, after: watchers[watcher].cursor), number: 1, to: &bytes)
        queue.plan(
            .request(
                to: node, client: watcher, number: 1, bytes: bytes, connection: connection),
            at: time + 1 + random.below(2 * plan.delay))
    }

    /// Moves the effects that start another turn at once behind the last reply to a watcher, which that turn's events would
    /// otherwise overtake. A real node finishes a turn before it begins the next.
    func keepingWatchesInOrder(_ effects: [EngineEffect]) -> [EngineEffect] {
        func startsTurn(_ effect: EngineEffect) -> Bool {
            switch effect {
            case .load, .computeDigest, .repair, .release: true
            default: false
            }
        }
        let last = effects.lastIndex { effect in
            if case .reply(let client, _) = effect { watchers.watcher(on: client.connection) != nil } else { false }
        }
        guard let last, effects[..<last].contains(where: startsTurn) else { return effects }
        return effects[...last].filter { !startsTurn($0) } + effects[..<last].filter(startsTurn) + effects[(last + 1)...]
    }

    mutating func replyToWatcher(_ reference: ClientReference, _ response: Response) throws {
        guard let watcher = watchers.watcher(on: reference.connection) else { return }
        var bytes: [UInt8] = []
        ClientCodec.append(response, number: reference.request, to: &bytes)
        let at = max(watchers[watcher].lastArrival, time + 1 + random.below(2 * plan.delay))
        watchers[watcher].lastArrival = at
        queue.plan(
            .watchReply(
                watcher: watcher, connection: reference.connection, bytes: Array(bytes[Framing.prefixLength...])), at: at)
    }

    mutating func takeWatchReply(_ watcher: Int, _ connection: UInt64, _ response: Response) throws {
        guard watchers[watcher].connection == connection else { return }
        // An answer to a history says nothing about the watch, which may have ended.
        if response.isOfWatch { watchers[watcher].heardAt = time }
        switch response {
        case .watching(let start):
            if let cursor = watchers[watcher].cursor, cursor != start {
                throw Violation("a watch after \(cursor.text) began after \(start.text)")
            }
            let next = try start.position + 1
            watchers[watcher].next = next
            watchers[watcher].isConfirmed = true
            if next > 1 { report.coverage.add(.watchesResumed) }
        case .events(let batch):
            guard batch.after == watchers[watcher].cursor else {
                throw Violation("events after \(batch.after.text) follow those through \(watchers[watcher].cursor?.text ?? "?")")
            }
            for event in batch.events { try hear(event, watcher) }
            guard batch.through == watchers[watcher].cursor else {
                throw Violation("events through \(watchers[watcher].cursor?.text ?? "?") count as through \(batch.through.text)")
            }
        case .history(let page):
            watchers[watcher].asked = nil
            try checkHistory(page, of: watcher)
        // The answer to a history: the job was never posted, or its events are gone.
        case .failed(let error) where error.code == .notFound:
            if let asked = watchers[watcher].asked, asked.hasEvents, hasAllEvents(for: watcher) {
                throw Violation("job \(asked.job) has no history, and the journal has all events")
            }
            watchers[watcher].asked = nil
        case .failed(let error) where error.code == .compacted && hasAllEvents(for: watcher):
            throw Violation("a watch is refused, and the journal has all events: \(error)")
        case .failed(let error)
        where error.code == .compacted && setup.settings.rememberedEvents < checker.reference.events.count:
            report.coverage.add(.watchesCompacted)
            watchers[watcher].next = nil
            watchers[watcher].connection = 0
        case .failed(let error) where error.code == .unavailable || error.code == .overloaded:
            // This may be the answer to a history, and a watch that stayed open would use up the node's budget.
            queue.plan(.disconnect(node: watchers[watcher].node, connection: connection), at: time + 1)
            watchers[watcher].connection = 0
        default:
            throw Violation("a watch from event \(watchers[watcher].next ?? 0) on was answered \(response)")
        }
    }

    private mutating func hear(_ event: JobEvent, _ watcher: Int) throws {
        guard let next = watchers[watcher].next, watchers[watcher].isConfirmed, event.position == next else {
            throw Violation("a watcher waits for event \(watchers[watcher].next ?? 0) but gets \(event.position)")
        }
        guard next <= UInt64(checker.reference.events.count), checker.reference.events[Int(next) - 1] == event else {
            throw Violation("a watcher gets another event \(next) than the log holds: \(event)")
        }
        report.coverage.add(.eventsWatched)
        watchers[watcher].next = next + 1
    }

    /// Whether every watcher has received all events.
    var watchersAreDone: Bool {
        watchers.all.allSatisfy { $0.next == UInt64(checker.reference.events.count) + 1 }
    }
}
