import EventLog
import Testing

@testable import JobboardCLI

@Suite struct GenerationClockTests {
    private static let now: UInt64 = 1_800_000_000
    /// A fence of a cluster that was restored with a clock nine hours ahead.
    private static let fence = (now + 32_400) << 20 + 7

    @Test func `a generation follows the clock if nothing is ahead of it`() {
        let clock = GenerationClock(highest: (Self.now - 5) << 20, takenAt: Self.now - 4)
        #expect(clock.generation(at: Self.now, mark: 9) == Generation(now: Self.now * 1000, mark: 9))
    }

    @Test func `each restore of a backup that is ahead is above the last, also once the clock has caught up`() {
        let clock = GenerationClock(highest: Self.fence, takenAt: Self.now)
        let numbers = [0, 2, 32_399, 32_402, 100_000].map { clock.generation(at: Self.now + $0, mark: 0).number }
        #expect(numbers[0] > Self.fence + 1_000_000_000 && zip(numbers, numbers.dropFirst()).allSatisfy { $0 < $1 })
    }

    @Test(arguments: [(fence, now, 0), (fence, now + 32_400, 0), (1, now, fence)] as [(UInt64, UInt64, UInt64)])
    func `the other nodes accept a generation that is ahead for an hour`(highest: UInt64, takenAt: UInt64, above: UInt64) {
        let clock = GenerationClock(highest: highest, takenAt: takenAt, above: above)
        let made = clock.generation(at: Self.now, mark: 5)
        #expect(made.number > Self.fence && clock.generation(at: Self.now + 2, mark: 5).number > made.number)
        let verdicts = [Self.now - 100, Self.now, Self.now + 3600, Self.now + 3602].map {
            clock.isRecent(made, start: $0, now: $0)
        }
        #expect(verdicts == [false, true, true, false])
    }
}
