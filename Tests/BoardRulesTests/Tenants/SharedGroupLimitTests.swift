import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

/// Limits that bind groups together, policies by the thousand, and pauses.
@Suite struct SharedGroupLimitTests {
    private var board = BoardFixture()

    private mutating func share(_ pattern: String, running: Int? = nil, _ rates: GroupPolicy.Rate...) {
        board.setPolicy(pattern, GroupPolicy(running: running, rates: rates, together: true))
    }

    @Test(arguments: [nil, "n"]) mutating func `groups take turns under it, and others pass it`(name: String?) throws {
        share("c:*", running: 3)
        board.setPolicy("c:*", GroupPolicy(running: 2))
        board.post(1...5, group: "c:1")
        board.post(6...10, group: "c:2")
        board.post(11...12, group: "other")
        #expect(board.take(name: name).sorted() == [1, 2, 6, 11, 12])
        #expect(board.reasons(7).map(\.kind) == [.sharedLimit] && board.reasons(7).first?.text == "c:*")
        #expect(board.claim(jobID(7)).error?.reason == .limited && board.machine.claimableCount(board: "default") == 0)
        try board.restart()
        board.finish(1)
        #expect(board.machine.newlyReady.count > 0 && board.take(name: name) == [7])
        board.flow(.deleteSharedLimit(pattern: "c:*"))
        #expect(board.take(name: name) == [3])
    }

    @Test mutating func `a star binds jobs without a group, and counts the claims that are there`() {
        board.post(1...3, group: nil)
        board.post(4...6, group: "a")
        #expect(board.take(2).count == 2)
        share("*", running: 3)
        share("a", running: 1)
        #expect(board.take() == [2] && board.reasons(3).map(\.kind) == [.sharedLimit])
    }

    @Test(arguments: [nil, 10]) mutating func `no period has more claims than the rate, and it is used up`(burst: Int?) throws {
        share("c:*", .init(20, per: .seconds(1), burst: burst))
        for group in 0..<10 as Range<UInt64> { board.post(group * 20 + 1...group * 20 + 20, group: "c:\(group)") }
        var times: [Int64] = []
        for step in 0..<500 {
            times += board.next(100).map { _ in board.time }
            board.wait(10)
            if step == 250 { try board.restart() }
        }
        #expect(zip(times, times.dropFirst(20)).allSatisfy { $1 - $0 >= 1000 })
        #expect(times.count == 100)
    }

    @Test mutating func `weights count under it`() {
        share("c:*", running: 1)
        board.setPolicy("c:heavy", GroupPolicy(weight: 3))
        board.post(1...40, group: "c:light")
        board.post(41...80, group: "c:heavy")
        board.post(81...280, group: "free")
        var served: [UInt64] = []
        for _ in 0..<40 {
            let bound = board.take(4).filter { $0 <= 80 }
            for number in bound { board.finish(number) }
            served += bound
        }
        #expect(served.count == 40 && (29...31).contains(served.count { $0 > 40 }))
    }

    @Test mutating func `a board takes thousands of policies, and a page lists only the one asked for`() throws {
        for number in 0..<2000 {
            _ = board.run(.flow(board: "default", .setGroup(pattern: "c:\(number)", GroupPolicy(running: 1), resets: true)))
        }
        try board.restart()
        let page = board.machine.groups(on: "default", matching: "c:1999", from: "", limit: 1)
        #expect(page.ruleCount == 2000 && page.rules.map(\.pattern) == ["c:1999"] && page.groups[0].rule == page.rules.first)
    }

    @Test(arguments: [false, true]) mutating func `no policy takes fifo away without saying so`(isInnerFirst: Bool) {
        let inner = FlowCommand.setGroup(pattern: "e:7", GroupPolicy(running: 1), resets: false)
        let outer = FlowCommand.setGroup(pattern: "e:*", GroupPolicy(order: .fifo), resets: false)
        #expect(board.flow(isInnerFirst ? inner : outer) == .done)
        #expect(board.flow(isInnerFirst ? outer : inner).code == .invalidArgument)
        board.setPolicy("e:7", GroupPolicy(running: 1, order: .ready))
        #expect(board.flow(outer) == .done)
    }

    @Test mutating func `a policy under one that states its order needs none`() {
        board.setPolicy("e:free:*", GroupPolicy(order: .ready))
        board.setPolicy("e:free:7", GroupPolicy(running: 1))
        board.setPolicy("e:*", GroupPolicy(order: .fifo))
    }

    @Test mutating func `a pause stops one group, keeps its limits, and ends by itself`() throws {
        board.setPolicy("c:*", GroupPolicy(running: 1))
        board.flow(.pauseGroup("c:1", reason: "down", until: nil, milliseconds: 5000))
        board.post(1...2, group: "c:1")
        board.post(3...3, group: "c:2")
        try board.restart()
        #expect(board.take() == [3] && board.claim(jobID(1)).error?.reason == .paused)
        #expect(board.reasons(1).map(\.kind) == [.groupPaused] && board.reasons(1).first?.text == "down")
        board.wait(5000)
        #expect(board.machine.newlyReady.count > 0 && board.take() == [1])
        board.finish(1)
        #expect(board.machine.groups(on: "default", matching: "c:1", from: "", limit: 1).groups.map(\.complete) == [1])
    }
}
