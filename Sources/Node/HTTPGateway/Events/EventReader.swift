import Jobboard
import WireFormat
import BoardRules

/// A reader's way through the events of all boards: from the shared tail, or while it is further behind from the node.
///
/// A reader that is behind catches up in rounds, each with a permit. A round opens a watch, collects some events and closes it
/// before any of them is written, so a client that does not read holds neither a permit nor a connection to the node.
struct EventReader: Sendable {
    /// Events that one round looks at.
    private static let maxInRound = 8192

    /// The last position that was looked at.
    private(set) var position: UInt64
    /// How many events were looked at.
    private(set) var examined = 0
    private let filter: EventFilter
    private let services: Services
    /// The first event wanted is the oldest that the node keeps, whatever its position is.
    private let beginsWithOldest: Bool

    init(after position: UInt64, beginsWithOldest: Bool = false, _ filter: EventFilter, _ services: Services) {
        self.position = position
        self.beginsWithOldest = beginsWithOldest
        self.filter = filter
        self.services = services
    }

    /// The next events, whatever board they are of; empty when there are none in time. Some that the filter does not take may be
    /// left out.
    /// - Parameter limitBehind: the limit while the reader is further behind than the tail.
    /// - Throws: `compacted` when they are no longer kept.
    mutating func next(limit: Int, limitBehind: Int, wait: Duration) async throws(Problem) -> [JobEvent] {
        let tail = services.tail
        var slice = tail.events(after: position, limit: limit)
        if case .caughtUp = slice, wait > .zero {
            await tail.wait(after: position, upTo: wait)
            slice = tail.events(after: position, limit: limit)
        }
        switch slice {
        case .caughtUp: return []
        case .events(let events):
            position = events.last?.position ?? position
            examined += events.count
            return events
        case .tooOld:
            // Positions jump at a restore, so the newest event can be far behind the tail.
            var newest: UInt64?
            if tail.isEmpty, let status = try? await services.client.near.status(timeout: BoardClient.statusTimeout),
                status.archive.lastBeforeRestore > 0
            {
                newest = status.archive.lastBeforeRestore
                if position == newest, tail.last == status.position {
                    position = status.position
                    return try await next(limit: limit, limitBehind: limitBehind, wait: wait)
                }
            }
            // There is one, so a round is in vain only while the node does not answer.
            while await services.catchUps.acquire() {
                let round = await collectRound(limit: limitBehind, newest: newest)
                services.catchUps.release()
                if round.examined > 0 {
                    // What went wrong after some events goes wrong again in the next round.
                    position = round.position
                    examined += round.examined
                    return round.events
                }
                if let problem = round.problem { throw problem }
            }
            return []
        }
    }

    private struct Collected: Sendable {
        var events: [JobEvent] = []
        var position: UInt64 = 0
        var examined = 0
        var problem: Problem?
    }

    /// Collects for no longer than the cluster has to answer.
    private func collectRound(limit: Int, newest: UInt64?) async -> Collected {
        await withTaskGroup(of: Collected?.self) { tasks in
            tasks.addTask { await collect(limit: limit, newest: newest) }
            tasks.addTask {
                try? await Task.sleep(for: services.settings.limits.answerTime)
                return nil
            }
            var collected = Collected()
            for await result in tasks {
                tasks.cancelAll()
                collected = result ?? collected
            }
            return collected
        }
    }

    private func collect(limit: Int, newest: UInt64?) async -> Collected {
        let start = beginsWithOldest && position == 0 ? 0 : position + 1
        var watch = services.client.near.watchAllBoards(from: start).makeAsyncIterator()
        var collected = Collected()
        var bytes = 0
        do {
            while collected.events.count < limit, collected.examined < Self.maxInRound, bytes < EventTail.sliceBytes {
                guard let event = try await watch.next() else { break }
                collected.position = event.position
                collected.examined += 1
                if filter.takes(event) {
                    collected.events.append(event)
                    bytes += event.textBytes
                }
                guard event.position != newest, case .tooOld = services.tail.events(after: event.position, limit: 0) else {
                    break
                }
            }
        } catch {
            collected.problem = Problem(error)
        }
        return collected
    }
}
