import BoardRules
import NodeEngine
import Synchronization
import Testing

@testable import NodeServer

@Suite struct EventFeedTests {
    private final class Observer: EventObserver {
        let heard = Mutex((beginnings: [UInt64](), positions: [UInt64]()))

        func begin(after position: UInt64) { heard.withLock { $0.beginnings.append(position) } }
        func add(_ events: Slice<EventPage>) { heard.withLock { $0.positions += events.map(\.position) } }
    }

    @Test func `each event is passed once, and a gap is announced`() {
        var history = RecentEvents(capacity: 1000, nextPosition: 8)
        let observer = Observer()
        var feed = EventFeed(observer, history)
        for count: UInt64 in [1, 0, 600, 1001, 2] {
            let time = JobTimestamp(milliseconds: 0)
            let positions = history.nextPosition..<history.nextPosition + count
            history.append(positions.map { JobEvent(position: $0, kind: .posted, time: time, board: "b", job: nil, name: nil) })
            feed.pass(history)
        }
        let heard = observer.heard.withLock { $0 }
        #expect(heard.beginnings == [7, 609])
        #expect(heard.positions == Array(8...608) + Array(610...1611))
    }
}
