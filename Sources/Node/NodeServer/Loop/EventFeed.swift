import BoardRules
import NodeEngine

/// Passes a node's new events to an observer in the same process, which saves it the encoding and decoding of a watch.
struct EventFeed {
    private let observer: any EventObserver
    private var next: UInt64

    init(_ observer: any EventObserver, _ recentEvents: RecentEvents) {
        self.observer = observer
        next = recentEvents.nextPosition
        observer.begin(after: next - 1)
    }

    mutating func pass(_ recentEvents: RecentEvents) {
        // A node that catches up can skip events, or apply more in one turn than it keeps.
        if next < recentEvents.oldest {
            next = recentEvents.oldest
            observer.begin(after: next - 1)
        }
        while next < recentEvents.nextPosition {
            let events = recentEvents.run(from: next)
            observer.add(events)
            next += UInt64(events.count)
        }
    }
}
