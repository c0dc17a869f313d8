import BoardRules
import Primitives
import Testing

@Suite struct EventPageTests {
    /// Short and long ones, and two spellings of each of two texts.
    private static let texts = ["", "a", "\u{e9}", "e\u{301}", "a name of some length \u{e9}", "a name of some length e\u{301}"]

    private static func events(_ count: Int, seed: UInt64) -> [JobEvent] {
        var random = SplitMix64(seed: seed)
        func maybe<Value>(_ make: (UInt64) -> Value, oneIn: UInt64 = 2) -> Value? {
            random.next() % oneIn == 0 ? make(random.next() % 3 == 0 ? 0 : random.next()) : nil
        }
        func text(_ number: UInt64) -> String { texts[Int(number % UInt64(texts.count))] }
        return (0..<UInt64(count)).map { offset in
            let number = random.next()
            return JobEvent(
                position: seed + offset, kind: JobEvent.Kind(rawValue: UInt8(number >> 56)),
                time: JobTimestamp(milliseconds: Int64(bitPattern: number)), board: text(number),
                job: maybe { JobID(high: $0, low: $0 &* 3) }, name: maybe(text), owner: maybe(text), fence: maybe { $0 },
                failure: maybe(text, oneIn: 9), flow: maybe({ _ in BoardFlow.all }, oneIn: 9), previous: maybe { $0 },
                bulk: maybe({ $0 }, oneIn: 9))
        }
    }

    private static func spellings(_ event: JobEvent) -> [[UInt8]?] {
        [event.board, event.name, event.owner, event.failure].map { $0.map { Array($0.utf8) } }
    }

    @Test(arguments: [1, 256, EventPage.capacity]) func `events come back as they were spelled`(count: Int) {
        let events = Self.events(count, seed: UInt64(count))
        let page = EventPage(events)
        #expect(page.elementsEqual(events))
        #expect(page.map(Self.spellings) == events.map(Self.spellings))
        #expect(page.indices.map(page.byteCount(at:)) == events.map(\.byteCount))
        #expect(page.byteCount == events.reduce(0) { $0 + $1.byteCount })
    }

    @Test func `a full page can number three new texts for each event`() {
        let events = (0..<UInt64(EventPage.capacity)).map {
            JobEvent(
                position: $0, kind: .claimed, time: JobTimestamp(milliseconds: 0), board: "b\($0)", job: nil, name: "n\($0)",
                owner: "o\($0)")
        }
        #expect(EventPage(events).elementsEqual(events))
    }
}
