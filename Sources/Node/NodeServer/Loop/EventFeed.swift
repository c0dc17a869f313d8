import BoardRules
import NodeEngine

/// Passes a node's new events to an observer in the same process, which saves it the encoding and decoding of a watch.
struct EventFeed {
    private let observer: any EventObserver
    private var next: UInt64

    init(_ observer: any EventObserver, _ history: EventHistory) {
        self.observer = observer
        next = history.nextPosition
        observer.begin(after: next - 1)
    }

    mutating func pass(_ history: EventHistory) {
        // A node that catches up can skip events, or apply more in one turn than it keeps.
        if next < history.oldest {
            next = history.oldest
            observer.begin(after: next - 1)
        }
        while next < history.nextPosition {
            let events = history.run(from: next)
            observer.add(events)
            next += UInt64(events.count)
        }
    }
}
