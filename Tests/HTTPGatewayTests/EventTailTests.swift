import BoardRules
import Testing

@testable import HTTPGateway

@Suite struct EventTailTests {
    private func events(_ positions: ClosedRange<UInt64>) -> Slice<EventPage> {
        let events = positions.map {
            JobEvent(
                position: $0, kind: $0 % 2 == 0 ? .posted : .claimed, time: JobTimestamp(milliseconds: 0),
                board: $0 % 10 < 7 ? "a" : "b", job: nil, name: nil)
        }
        return EventPage(events)[...]
    }

    @Test func `without readers events are counted but not kept`() {
        let tail = EventTail()
        tail.begin(after: 0)
        tail.add(events(1...10_000))
        guard case .tooOld = tail.events(after: 9999, limit: 10) else { return #expect(Bool(false), "the event was kept") }
        tail.add(events(10_001...10_010))
        guard case .events(let found) = tail.events(after: 10_000, limit: 100) else { return #expect(Bool(false), "not kept") }
        #expect(found.elementsEqual(events(10_001...10_010)))
        let lines = tail.counts.lines.map { "\($0.board) \($0.kind.name) \($0.count)" }
        #expect(lines == ["a POSTED 4004", "a CLAIMED 3003", "a TRASHED 0", "b POSTED 1001", "b CLAIMED 2002", "b TRASHED 0"])
    }

    @Test func `readers are woken a few at a time, and none twice before all others`() {
        var readers = WaitingReaders<Int>()
        for reader in 0..<40 { readers.add(reader, as: readers.newTicket()) }
        #expect(readers.announce() == true)
        var woken = readers.takeSome()
        #expect(woken.count == 16)
        readers.add(woken[0], as: readers.newTicket())
        #expect(readers.announce() == false)
        while readers.isWaking { woken += readers.takeSome() }
        #expect(woken.prefix(40).sorted() == Array(0..<40) && woken[40...] == [woken[0]])
        #expect(readers.announce() == false)
    }

    @Test func `a request that waits for a position does not wait for a round`() {
        var readers = WaitingReaders<Int>()
        for reader in 0..<100 { readers.add(reader, as: readers.newTicket()) }
        _ = readers.announce()
        _ = readers.takeSome()
        readers.add(-1, as: readers.newTicket(), isUrgent: true)
        _ = readers.announce()
        let woken = readers.takeSome()
        #expect(woken.first == -1)
    }
}
