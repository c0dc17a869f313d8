import BoardState
import DequeModule
import NodeEngine
import Primitives

extension OldBoards {
    /// The same jobs, counters and events as a state of format 2, after the entry `index`. Sessions are dropped: no client of
    /// 8e58e42 can talk to the new nodes.
    func converted(at index: UInt64, settings: EngineSettings) throws(BrokenInvariant) -> AppliedState {
        let (recentEvents, lastEvents) = try linkedEvents(settings)
        let used = Set(jobs.values.lazy.map(\.job.board))
        let boards = used.sorted()
        // Boards without jobs are no longer kept.
        let counters = SavedCounters(
            now: now, lastPosition: lastPosition, lastFence: lastFence, lastSession: sessions.lastID,
            completeElsewhere: consumed.reduce(0) { used.contains($1.key) ? $0 : $0 &+ $1.value }, accountedBytes: 1 << 62)
        var restorer = try BoardRestorer(limits: settings.limits, counters: counters, format: .two)
        for name in boards { try restorer.add(SavedBoard(name: name, complete: consumed[name] ?? 0, hasNames: false)) }
        let numbers = Dictionary(uniqueKeysWithValues: zip(boards, UInt32(0)...))
        func saved(_ record: Record, lastEvent: UInt64) -> SavedJob {
            SavedJob(
                board: numbers[record.job.board] ?? 0, job: record.job, content: record.content, isReady: record.isReady,
                expiryArmed: record.expiryArmed, lastEvent: lastEvent)
        }
        let order = jobs.values.lazy.map(\.job).filter { $0.state != .complete }
            .map { (key: (numbers[$0.board] ?? 0, $0.priority.rawValue, $0.state == .trashed ? 1 : 0, $0.position), id: $0.id) }
        for (key, id) in order.sorted(by: { $0.key < $1.key }) {
            try restorer.add(saved(self[id], lastEvent: lastEvents[id]?.position ?? key.3))
        }
        // Owners now count towards the memory for complete jobs, and must not push any job out.
        var spare = settings.limits.completedBytes - completed.bytes
        var previous = 0 as UInt64
        for id in completed.jobs {
            var record = self[id]
            if let event = lastEvents[id], let owner = event.owner, owner.utf8.count <= spare {
                record.job.owner = owner
                record.job.fence = event.fence
                spare -= owner.utf8.count
            }
            // Without its event, the lowest position that keeps the order is no later than the true one.
            previous = lastEvents[id]?.position ?? max(previous + 1, record.job.position)
            try restorer.addCompleted(saved(record, lastEvent: previous))
        }
        return AppliedState(machine: try restorer.finish(isCounted: false), recentEvents: recentEvents, index: index)
    }

    /// The events, each with the position of its job's previous one; and the last event of each job.
    private func linkedEvents(_ settings: EngineSettings) throws(BrokenInvariant) -> (RecentEvents, [JobID: JobEvent]) {
        var recentEvents = RecentEvents(
            capacity: settings.rememberedEvents, nextPosition: events.first?.position ?? lastPosition &+ 1)
        var last: [JobID: JobEvent] = [:]
        for event in events {
            guard let id = event.job, event.position == recentEvents.nextPosition else {
                throw BrokenInvariant("an event is missing")
            }
            // If earlier events are gone, the link to the job's posting says that its history is incomplete.
            let posted = jobs[id].map(\.job.position).flatMap { $0 < event.position ? $0 : nil }
            let previous = event.kind == .posted ? nil : last[id]?.position ?? posted
            recentEvents.append([
                JobEvent(
                    position: event.position, kind: event.kind, time: event.time, board: event.board, job: id, name: event.name,
                    owner: event.owner, fence: event.fence, failure: event.failure, previous: previous)
            ])
            last[id] = event
        }
        return (recentEvents, last)
    }
}
