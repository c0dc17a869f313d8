import Consensus
import DequeModule
package import BoardRules

/// The most recent events, so that a watch can resume after its connection broke. Stored in pages, so that the first write
/// after a copy (for a snapshot) copies one page.
///
/// A node with a journal gives it each page that is full. Until then the page stays in memory, so that every event is in
/// one of the two.
package struct RecentEvents: Sendable {
    private static let pageEvents: UInt64 = 256
    /// A limit besides `capacity`, since the texts of failures can be long.
    private static let capacityInBytes = 64 << 20

    /// The full pages. The first can begin with events that are no longer available.
    private var full: Deque<EventPage> = []
    /// The page after them.
    private var open = EventPage()
    /// The position of the first event of the first page.
    package private(set) var firstPosition: UInt64
    private let capacity: Int
    /// The size of its events: at least as many bytes as they take in a snapshot.
    package private(set) var bytes = 0
    /// The oldest position that is still available.
    package private(set) var oldest: UInt64
    /// The position that the next event will have.
    package private(set) var nextPosition: UInt64
    /// The first position that the journal was not given; nil without a journal.
    private(set) var unrecorded: UInt64?

    package init(capacity: Int, nextPosition: UInt64 = 1) {
        invariant(capacity > 0, "a history remembers something")
        self.capacity = capacity
        self.nextPosition = nextPosition
        oldest = nextPosition
        firstPosition = nextPosition
    }

    /// The number of available events.
    package var count: Int { Int(nextPosition - oldest) }

    /// The oldest position in memory: `oldest`, or an earlier one that the journal was not given yet.
    package var oldestInMemory: UInt64 { min(oldest, unrecorded ?? oldest) }
    package var hasJournal: Bool { unrecorded != nil }

    /// The event at a position from `oldestInMemory` on.
    package subscript(position: UInt64) -> JobEvent {
        let (page, offset) = place(of: position)
        return page[offset]
    }

    private func place(of position: UInt64) -> (page: EventPage, offset: Int) {
        let (number, offset) = (position - firstPosition).quotientAndRemainder(dividingBy: Self.pageEvents)
        return (number == full.count ? open : full[Int(number)], Int(offset))
    }

    package mutating func append(_ new: [JobEvent]) {
        new.lendEach { event in
            invariant(event.position == nextPosition, "event \(event.position) came in place of \(nextPosition)")
            bytes += open.append(event)
            nextPosition += 1
            guard (nextPosition - firstPosition) % Self.pageEvents == 0 else { return }
            full.append(open)
            open = EventPage(expecting: Int(Self.pageEvents))
        }
        forgetOldest()
    }

    private var isOverfull: Bool { count > capacity || bytes > Self.capacityInBytes }

    private mutating func forgetOldest() {
        while isOverfull {
            let (page, first) = place(of: oldest)
            for offset in first..<page.count {
                guard isOverfull else { break }
                bytes -= page.byteCount(at: offset)
                oldest += 1
            }
        }
        while oldestInMemory - firstPosition >= Self.pageEvents {
            full.removeFirst()
            firstPosition += Self.pageEvents
        }
    }

    /// Erases the texts of the jobs that were purged before a position.
    mutating func erasePurged(before end: UInt64) {
        var purged = PurgedJobs()
        for page in full + [open] { purged.add(page, in: 0..<end) }
        guard purged.count > 0 else { return }
        func erase(_ page: EventPage, _ bytes: inout Int, from oldest: UInt64) -> EventPage {
            guard let erased = purged.erasing(page) else { return page }
            for offset in page.indices where page.position(at: offset) >= oldest {
                bytes -= page.byteCount(at: offset) - erased.byteCount(at: offset)
            }
            return erased
        }
        for number in full.indices { full[number] = erase(full[number], &bytes, from: oldest) }
        open = erase(open, &bytes, from: oldest)
    }

    /// From now on `takePage` returns the events from `position` on, or from the first one in memory.
    mutating func beginRecording(at position: UInt64) { unrecorded = max(position, firstPosition) }

    /// These events replace those of another state, and continue its journal.
    mutating func continueRecording(of former: RecentEvents) {
        if let position = former.unrecorded { beginRecording(at: position) }
    }

    /// The events from here on may not have reached a journal yet, here or on a peer.
    var firstRecent: UInt64 { max(oldestInMemory, nextPosition - min(nextPosition, 2 * Self.pageEvents)) }

    /// The position of a job's last event from `firstRecent` on; nil if it has none there.
    func lastRecent(of job: JobID, on board: String) -> UInt64? {
        (firstRecent..<nextPosition).last { self[$0].job == job && self[$0].board == board }
    }

    /// The next events for the journal: the rest of a full page. Nil if there is none.
    mutating func takePage(onlyFull: Bool = true) -> EventPage? {
        guard let position = unrecorded, position < nextPosition else { return nil }
        let (page, skipped) = place(of: position)
        guard page.count == Self.pageEvents || !onlyFull else { return nil }
        unrecorded = position + UInt64(page.count - skipped)
        return skipped == 0 ? page : EventPage(page[skipped...])
    }

    /// The events from an available position to the end of its page, without a copy.
    package func run(from position: UInt64) -> Slice<EventPage> {
        let (page, skipped) = place(of: position)
        return page[skipped...]
    }

    /// The events from `position` on; nil if some of them are no longer available.
    package func events(from position: UInt64) -> [JobEvent]? {
        guard position >= oldest else { return nil }
        guard position < nextPosition else { return [] }
        return (position..<nextPosition).map { self[$0] }
    }
}
