import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct CallIndexTests {
    private struct Family {
        var slots = JobSlots()
        var calls = CallIndex()

        mutating func post(_ number: UInt64, by poster: UInt64? = nil, isDetached: Bool = false, steps: [JobStep] = []) -> Slot {
            let slot = slots.add(
                number,
                workflow: { values in
                    values.caller = poster.map { JobCaller(JobLink($0), isDetached: isDetached, lead: 0) }
                    values.steps = StepList(steps)
                })
            calls.move(slots[slot], in: slot, from: nil, to: .unclaimed)
            return slot
        }

        mutating func move(_ slot: Slot, to state: JobState) {
            calls.move(slots[slot], in: slot, from: slots[slot].state, to: state)
            slots.release(slot, to: state, at: .sample)
        }
    }

    @Test func `the steps that wait for a child are found in the order of their jobs`() {
        var family = Family()
        let late = family.post(2, steps: [.calling(5)])
        let early = family.post(1, steps: [.calling(6), .calling(5, .done), .calling(5)])
        let posted = family.post(5)
        let child = family.slots[posted]
        let found = family.calls.pendingCalls(of: child)
        #expect(found.map(\.caller) == [early, late] && found.map(\.step) == [2, 0])
        #expect(family.calls.pendingCount(of: child) == 2 && family.calls.isAwaited(child))
        #expect(!family.calls.isAwaited(family.slots[early]))
    }

    @Test func `a caller in the trash still waits, but not on a board`() {
        var family = Family()
        let caller = family.post(1, steps: [.calling(2)])
        let child = family.post(2, by: 1)
        #expect(family.calls.isAwaitedOnBoard(child, in: family.slots))
        family.move(caller, to: .trashed)
        #expect(family.calls.isAwaited(family.slots[child]) && !family.calls.isAwaitedOnBoard(child, in: family.slots))
    }

    @Test(arguments: [DataFormat.four, .newest])
    func `a child outlives its poster for a restore, and from format 5 on for another caller`(format: DataFormat) {
        var family = Family()
        let poster = family.post(1, steps: [.calling(2)])
        let child = family.post(2, by: 1)
        func outlives() -> Bool { family.calls.outlives(child, poster: 1, in: family.slots, format: format) }
        family.move(poster, to: .trashed)
        #expect(!outlives())
        _ = family.post(3, steps: [.calling(2)])
        #expect(outlives() == (format != .four))
        family.move(poster, to: .unclaimed)
        #expect(outlives())
    }

    @Test func `a child belongs to its poster alone unless it is detached or shared`() {
        var family = Family()
        let poster = family.post(1, steps: [.calling(2), .calling(3), .calling(4)])
        let children = [family.post(2, by: 1), family.post(3, by: 1, isDetached: true), family.post(4, by: 1)]
        let other = family.post(5, steps: [.calling(4)])
        func own(of caller: Slot) -> [Bool] { children.map { family.calls.isOnlyCalled($0, by: caller, in: family.slots) } }
        #expect(own(of: poster) == [true, false, false] && own(of: other) == [false, false, false])
        family.move(other, to: .trashed)
        #expect(own(of: poster) == [true, false, true])
    }

    @Test func `a job's children are those on a board that it has not detached`() {
        var family = Family()
        let first = family.post(2, by: 1)
        _ = family.post(3, by: 1, isDetached: true)
        let last = family.post(4, by: 1)
        _ = family.post(5, by: 2)
        #expect([0, 2, 4].map { family.calls.child(of: 1, after: $0) } == [first, last, nil])
        family.move(first, to: .complete)
        #expect(family.calls.child(of: 1, after: 0) == last)
    }

    @Test(arguments: [DataFormat.four, .newest])
    func `a step keeps its child while it refers to the result, and from format 5 on while it may call again`(format: DataFormat)
    {
        let cases: [(step: JobStep, keeps: Bool)] = [
            (.calling(2, .done), false), (.calling(2, .done, isReferenced: true), true), (.calling(2, .failed), format != .four),
        ]
        for (step, keeps) in cases {
            var family = Family()
            let caller = family.post(1, steps: [.calling(2)])
            family.calls.replace(.calling(2), with: step, at: 0, of: family.slots[caller], in: caller)
            #expect(!family.calls.hasPending)
            #expect(family.calls.caller(thatNeeds: 2, format: format) == (keeps ? caller : nil))
            let released = family.calls.forget(step, at: 0, of: family.slots[caller], in: caller, format: format)
            #expect(released == (keeps ? JobLink(2) : nil))
            #expect(family.calls.caller(thatNeeds: 2, format: format) == nil)
        }
    }

    @Test func `the check finds a call that the records don't have`() throws {
        var family = Family()
        let jobs = [family.post(1, steps: [.calling(2)]), family.post(2, by: 1)]
        try family.calls.check(against: jobs, in: family.slots)
        family.calls.add(.calling(3), at: 1, of: family.slots[jobs[0]], in: jobs[0])
        #expect(throws: BrokenInvariant.self) { try family.calls.check(against: jobs, in: family.slots) }
    }
}
