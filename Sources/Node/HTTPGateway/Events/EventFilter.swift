import BoardRules
import WireFormat

/// Which events a client wants.
struct EventFilter: Sendable {
    var board: String?
    var kinds: [JobEvent.Kind] = []
    var job: JobID?
    var matcher = FilterMatcher(JobFilter(), now: JobTimestamp(milliseconds: 0))

    func takes(_ event: JobEvent) -> Bool {
        (board == nil || event.board == board) && (kinds.isEmpty || kinds.contains(event.kind))
            && (job == nil || event.job == job) && matcher.takes(event)
    }
}
