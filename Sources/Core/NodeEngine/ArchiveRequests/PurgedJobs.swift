package import BoardRules

/// The jobs whose events lose their texts. A purge covers all earlier events of its id on its board, and no later run. The
/// reasons of bulk operations go too, since one may name the customer whose jobs were purged.
package struct PurgedJobs: Sendable {
    private struct Key: Sendable, Hashable {
        let board: String
        let job: JobID
    }

    /// The position of each job's last purge. Only looked up.
    private var purges: [Key: UInt64] = [:]
    /// The positions at which bulk operations with a reason began. Only looked up.
    private var reasons: Set<UInt64> = []

    package init() {}

    package var count: Int { purges.count + reasons.count }

    /// Takes the purges among these events, as far as they are at these positions. Precondition: calls come in order.
    package mutating func add(_ events: some Sequence<JobEvent>, in positions: Range<UInt64>) {
        for event in events where positions.contains(event.position) {
            if event.kind == .purged, let job = event.job { purges[Key(board: event.board, job: job)] = event.position }
            if event.kind == .bulkStarted, event.text != nil { reasons.insert(event.position) }
        }
    }

    /// The same events without the names, owners and texts of purged jobs; nil if they have none. The rest stays, so that
    /// watches and histories go on across them.
    package func erasing(_ events: some Collection<JobEvent>) -> EventPage? {
        guard events.contains(where: hasText) else { return nil }
        return EventPage(
            events.map { event in
                guard hasText(event) else { return event }
                return JobEvent(
                    position: event.position, kind: event.kind, time: event.time, board: event.board, job: event.job, name: nil,
                    owner: event.job == nil ? event.owner : nil, fence: event.fence, previous: event.previous, bulk: event.bulk)
            })
    }

    private func hasText(_ event: JobEvent) -> Bool {
        guard let job = event.job else { return event.text != nil && reasons.contains(event.position) }
        return event.textBytes > 0 && event.position <= purges[Key(board: event.board, job: job)] ?? 0
    }
}
