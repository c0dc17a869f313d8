import Consensus
import EventLog
import HeapModule
import NodeEngine

/// Future events by time; events at the same time are taken in the order in which they were planned.
struct EventQueue {
    private struct Planned: Comparable {
        var time: UInt64
        var order: UInt64
        var happening: ScheduledEvent

        static func < (left: Planned, right: Planned) -> Bool { (left.time, left.order) < (right.time, right.order) }
        static func == (left: Planned, right: Planned) -> Bool { left.order == right.order }
    }

    private var heap = Heap<Planned>()
    private var nextOrder: UInt64 = 0

    mutating func plan(_ happening: ScheduledEvent, at time: UInt64) {
        heap.insert(Planned(time: time, order: nextOrder, happening: happening))
        nextOrder += 1
    }

    mutating func next() -> (time: UInt64, happening: ScheduledEvent)? {
        heap.popMin().map { ($0.time, $0.happening) }
    }
}
