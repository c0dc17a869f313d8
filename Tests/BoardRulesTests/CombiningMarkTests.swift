import Foundation
import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct CombiningMarkTests {
    private static let marks = String(repeating: "\u{301}\u{316}", count: 62)

    /// The processor time of this thread, in nanoseconds.
    private static func time(of work: () -> Void) -> Int {
        var start = timespec()
        var end = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &start)
        work()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &end)
        return (end.tv_sec - start.tv_sec) * 1_000_000_000 + end.tv_nsec - start.tv_nsec
    }

    /// The unit is the time to normalise each name once, so the machine's speed does not matter.
    @Test func `a post to a group normalises each name only a few times`() {
        func post(_ suffix: String) -> Int {
            var board = BoardFixture()
            let jobs = (1...512).map { number in newJob(UInt64(number), "\(number)\(suffix)") { $0.group = "g" } }
            return Self.time { #expect(board.run(.post(board: "default", jobs: jobs)).error == nil) }
        }
        let unit = Self.time { #expect((1...512).map { "\($0)\(Self.marks)".hashValue }.count == 512) }
        #expect(post(Self.marks) < 2 * post(String(repeating: "a", count: 248)) + 10 * unit)
    }

    @Test(arguments: [nil, "g"] as [String?], [("\u{e9}", "e\u{301}"), ("K", "\u{212a}")])
    func `equivalent spellings are the same name and the same key`(group: String?, spellings: (String, String)) {
        var board = BoardFixture()
        let jobs = [spellings.0, spellings.1].enumerated().map { number, text in
            newJob(UInt64(number + 1), text) {
                $0.group = group
                $0.key = text
            }
        }
        #expect(board.post(jobs[0], jobs[1]).map(\.id.low) == [1, 1] && board.post(jobs[1]).map(\.id.low) == [1])
        #expect(board.take(name: spellings.1) == [1])
    }
}
