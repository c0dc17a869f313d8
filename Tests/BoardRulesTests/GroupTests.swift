import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct GroupTests {
    @Test func `a group at its limit holds up no other, and the end of a claim frees its slot`() {
        var board = BoardFixture()
        board.setPolicy("c:*", GroupPolicy(running: 2))
        board.post(1...5, group: "c:1")
        board.post(6...6, group: "c:2")
        board.post(7...8, group: nil)
        #expect(board.take().sorted() == [1, 2, 6, 7, 8])
        #expect(board.claim(jobID(5)).error?.reason == .limited)
        #expect(board.reasons(5).map(\.waitsFor) == [[jobID(1), jobID(2)]])
        #expect(board.machine.claimableCount(board: "default") == 0)
        board.wait(0)
        board.finish(1)
        #expect(board.machine.newlyReady.count > 0 && board.take() == [3])
        board.setPolicy("c:1", GroupPolicy(running: 1))
        board.finish(2)
        #expect(board.take().isEmpty)
        board.wait(60_000)
        board.wait(2000)
        #expect(board.take().sorted() == [3, 6, 7, 8])
    }

    @Test func `an exact name wins over prefixes, and omitted limits stay`() {
        var board = BoardFixture()
        for (pattern, running) in [("*", 1), ("ab*", 2), ("a*", 3), ("ab", 4)] {
            board.setPolicy(pattern, GroupPolicy(running: running))
        }
        board.flow(.setGroup(pattern: "ab", GroupPolicy(weight: 2), resets: false))
        let found = ["x", "abc", "ax", "ab"].map {
            board.machine.groups(on: "default", matching: $0, from: "", limit: 1).groups[0].rule
        }
        #expect(found.map(\.?.policy.running) == [1, 2, 3, 4] && found[3]?.policy.weight == 2)
        for pattern in ["*", "ab*", "a*", "ab"] { #expect(board.flow(.deleteGroup(pattern: pattern)) == .done) }
        #expect(board.flow(.deleteGroup(pattern: "ab")).code == .notFound && board.machine.boardCount == 0)
    }

    @Test func `two spellings of a name are two groups, and two patterns`() {
        var board = BoardFixture()
        board.setPolicy("\u{e9}*", GroupPolicy(running: 1))
        board.post(1...2, group: "e\u{301}1")
        board.post(3...4, group: "\u{e9}1")
        board.setPolicy("e\u{301}*", GroupPolicy(running: 2))
        #expect(board.take().sorted() == [1, 2, 3] && board.flow(.deleteGroup(pattern: "e\u{301}*")) == .done)
        #expect(board.take().isEmpty)
    }

    @Test(arguments: [nil, "n"])
    func `busy groups get their share within one job, and a new one is served at once`(name: String?) {
        var board = BoardFixture()
        board.setPolicy("heavy", GroupPolicy(weight: 3))
        board.post(1...200, group: "light")
        board.post(201...400, group: "heavy")
        board.post(401...600, group: nil)
        var counts = [0, 0, 0]
        for taken in 1...100 {
            counts[Int(board.next(name: name)[0].id.low - 1) / 200] += 1
            #expect(zip(counts, [1, 3, 1]).allSatisfy { abs(5 * $0 - taken * $1) <= 5 }, "\(counts)")
        }
        board.post(601...601, group: "new")
        #expect(board.take(6, name: name).contains(601))
    }

    @Test(arguments: [nil, "n"]) func `the explanation of a claim names the job whose turn it is`(name: String?) {
        var board = BoardFixture()
        board.post(1...3, group: "a")
        board.post(4...6, group: "b")
        board.post(7...9, group: nil)
        for _ in 1...9 {
            let explained = Explainer(board.machine).explain(ClaimNext(board: "default", who: "w1", name: name)).job
            #expect(board.take(1, name: name) == [explained?.id.low])
        }
    }

    @Test func `a series of new groups does not starve a busy one`() {
        var board = BoardFixture()
        board.post(1...50, group: "busy")
        var served = 0
        for number in 100...139 as ClosedRange<UInt64> {
            board.post(number...number, group: "g\(number)")
            if board.take(1)[0] < 100 { served += 1 }
        }
        #expect(served >= 5)
    }

    @Test(arguments: [DataFormat.four, .five]) func `an unstarted claim doesn't use up a rate, unless its interval is over`(
        format: DataFormat
    ) {
        var board = BoardFixture(format: format)
        board.setPolicy("*", GroupPolicy(rates: [.init(1, per: .seconds(10))]))
        board.post(1...3, group: "a")
        #expect(board.take() == [1])
        _ = board.runAndCheck(.abandonUnstarted(board.owner(1), delayMilliseconds: nil))
        #expect(board.take() == (format == .five ? [1] : []))
        guard format == .five else { return }
        board.wait(10_000)
        #expect(board.take() == [2] && board.runAndCheck(.abandonUnstarted(board.owner(1), delayMilliseconds: nil)).error == nil)
        #expect(board.take().isEmpty)
    }

    @Test(arguments: [true, false]) func `a run that is only postponed counts against a rate`(hasStep: Bool) {
        var board = BoardFixture()
        board.setPolicy("*", GroupPolicy(rates: [.init(1, per: .seconds(10))]))
        board.post(1...2, group: "a")
        board.start(1)
        if hasStep { board.add(1, .value("charge")) }
        #expect(board.runAndCheck(.abandonUnstarted(board.owner(1), delayMilliseconds: hasStep ? nil : 100)).error == nil)
        #expect(board.resume().isEmpty)
    }

    @Test func `rates hold after a burst, and for a group that was empty in between`() {
        var board = BoardFixture()
        board.setPolicy("*", GroupPolicy(rates: [.init(10, per: .seconds(1), burst: 2), .init(3, per: .seconds(3), burst: 3)]))
        board.post(1...3, group: "a")
        #expect(board.take() == [1, 2] && board.reasons(3).map(\.kind) == [.groupRate])
        board.wait(99)
        #expect(board.take().isEmpty)
        board.wait(1)
        #expect(board.take() == [3])
        for number in 1...3 as ClosedRange<UInt64> { board.finish(number) }
        board.post(4...4, group: "a")
        board.wait(899)
        #expect(board.take().isEmpty)
        board.wait(1)
        board.finish(4)
        board.wait(3000)
        #expect(board.machine.groupCount == 0)
    }

    @Test func `a failed head blocks a fifo group until it is trashed`() {
        var board = BoardFixture()
        board.setPolicy("a", GroupPolicy(running: 1, order: .fifo))
        board.post(1...2, group: "a")
        board.post(
            newJob(3) {
                $0.group = "a"
                $0.priority = .high
            })
        #expect(board.take() == [1])
        _ = board.abandon(jobID(1), failure: "no")
        #expect(board.take().isEmpty && board.reasons(2).map(\.kind) == [.groupOrder])
        board.trash(1)
        #expect(board.take() == [2])
    }

    @Test func `claims by name and paused names work in a closed group with many names`() {
        var board = BoardFixture()
        board.setPolicy("a", GroupPolicy(running: 1))
        for number in 1...40 as ClosedRange<UInt64> { board.post(number...number, group: "a", name: "n\(number)") }
        board.post(41...41, group: "b", name: "n30")
        #expect(board.run(.pause(PauseRequest(board: "default", flow: .claims, name: "n1"))) == .done)
        #expect(board.take(name: "n35") == [35] && board.take(name: "n30") == [41] && board.take(name: "n30").isEmpty)
        board.finish(35)
        #expect(board.take() == [2])
    }

    @Test func `a quota refuses a whole post or consume, and names itself`() {
        var board = BoardFixture()
        board.setPolicy("a", GroupPolicy(maxJobs: 2))
        func jobs(_ numbers: UInt64...) -> [NewJob] { numbers.map { newJob($0) { $0.group = "a" } } }
        let refusal = board.run(.post(board: "default", jobs: jobs(1, 2, 3))).error
        #expect(refusal?.code == .quotaExceeded && refusal?.message.contains("group a") == true && board.job(1) == nil)
        board.post(1...2, group: "a")
        board.post(1...2, group: "a")
        #expect(board.take(1) == [1] && board.consume(jobID(1), followUps: jobs(3, 4)).code == .quotaExceeded)
        #expect(board.job(1)?.state == .claimed && board.consume(jobID(1), followUps: jobs(3)).error == nil)
        var settings = BoardSettings()
        settings.maxJobs = 2
        #expect(board.run(.configure(board: "default", settings, resets: false)) == .done)
        #expect(board.run(.post(board: "default", jobs: [newJob(9)])).code == .quotaExceeded)
    }

    @Test func `bad policies and groups change nothing, and format 1 logs none of it`() {
        var limits = BoardLimits()
        limits.groups = 1
        var board = BoardFixture(limits: limits)
        let policies = [
            GroupPolicy(running: -1), GroupPolicy(weight: 0), GroupPolicy(rates: [.init(0, per: .seconds(1))]),
            GroupPolicy(rates: [.init(1, per: .zero)]), GroupPolicy(rates: [.init(1, per: .seconds(86_400), burst: 1_000_000)]),
        ]
        for policy in policies { #expect(board.flow(.setGroup(pattern: "a", policy, resets: true)).code == .invalidArgument) }
        #expect(board.flow(.deleteGroup(pattern: "ab*c*")).error?.message.hasPrefix("pattern, column 3") == true)
        board.post(1...1, group: "a")
        #expect(board.run(.post(board: "default", jobs: [newJob(2) { $0.group = "b" }])).code == .overloaded)
    }
}
