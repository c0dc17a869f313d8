/// What happened to one job, as far as the node that was asked still knows.
public struct JobHistory: Sendable, Equatable {
    /// The job's events, oldest first.
    public package(set) var events: [JobEvent]
    /// Whether all nodes have lost later events, among which may be another run of the job, or its purge.
    public package(set) var mayBeOutdated: Bool

    package init(events: [JobEvent], mayBeOutdated: Bool = false) {
        self.events = events
        self.mayBeOutdated = mayBeOutdated
    }

    /// Whether the events begin with the job's first one. False if earlier ones are no longer kept, or if there are more than
    /// were asked for.
    public var isComplete: Bool { events.first.map { $0.previous == nil } ?? false }
}
