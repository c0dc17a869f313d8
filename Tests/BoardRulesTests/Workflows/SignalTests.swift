import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct SignalTests {
    private var board = BoardFixture()

    @Test mutating func `a signal settles the oldest wait for its name, and wakes the job`() {
        board.suspend(1, for: .wait("a"), .wait("b"), needsAll: false)
        board.signal(1, "other", "1")
        #expect(board.kinds == [.signalled] && board.events.first?.failure == "other")
        board.signal(1, "go", "2")
        #expect(board.kinds == [.signalled, .woken] && board.steps(1) == ["a done 2", "b pending"])
        #expect(board[1]?.signals.map(\.name) == ["other"])
    }

    @Test mutating func `each signal in the inbox is received once, the oldest first`() {
        board.post(newJob(1))
        for value in ["1", "2"] { board.signal(1, "go", value) }
        board.start(1)
        board.add(1, .wait("a"))
        board.add(1, .wait("a"), .wait("b", timeout: 0), .wait("c"))
        #expect(board.steps(1) == ["a done 1", "b done 2", "c pending"] && board[1]?.signals == [])
    }

    @Test mutating func `a wait that has timed out stays so, and a later signal goes to the inbox`() {
        board.suspend(1, for: .wait("w", timeout: 100))
        #expect(board.reasons(1).map(\.text) == ["go"] && board.reasons(1).first?.until?.milliseconds == board.time + 100)
        board.wait(100)
        #expect(board.kinds == [.woken])
        board.signal(1, "go", "1")
        board.suspend(1, for: .wait("w", timeout: 100))
        #expect(board.steps(1) == ["w timed_out"] && board[1]?.signals.count == 1 && board[1]?.suspension == nil)
    }

    @Test mutating func `a signal ends the timeout`() {
        board.suspend(1, for: .wait("w", timeout: 100))
        board.signal(1, "go")
        #expect(board.machine.nextDeadline == nil)
    }

    @Test mutating func `a key names the job that holds it`() {
        let signal = Command.workflow(.signal(board: "default", to: .key("k"), name: "go", value: []))
        #expect(board.run(signal).code == .notFound)
        board.post(newJob(1) { $0.key = "k" })
        board.suspend(1, for: .wait("w"))
        #expect(board.run(signal).job?.id == jobID(1) && board.kinds == [.signalled, .woken])
        board.complete(1)
        #expect(board.run(signal).code == .notFound)
    }

    @Test mutating func `a job that has ended refuses signals`() {
        board.complete(1)
        board.suspend(2, for: .wait("w"))
        board.cancel(jobID(2))
        #expect(board.signal(1, "go").error?.reason == .complete)
        #expect(board.signal(2, "go").error?.reason == .trashed)
        #expect(board.signal(3, "go").code == .notFound)
    }

    @Test mutating func `a repeated request delivers its signal once`() {
        board.start(1)
        let key = IdempotencyKey(name: .init(text: ContentDigest(high: 1, low: 2)), content: ContentDigest(high: 3, low: 4))
        let signal = Command.workflow(.signal(board: "default", to: .job(jobID(1)), name: "go", value: []))
        let first = board.run(signal, key: key)
        let second = board.run(signal, key: key)
        #expect(first.job?.state == .claimed && first.job?.owner == nil && second.isSameAnswer(as: first))
        #expect(board[1]?.signals.count == 1)
    }

    @Test mutating func `signals that no wait has taken outlast a restore`() {
        board.suspend(1, for: .sleep("s", 10))
        board.signal(1, "go", "1")
        board.cancel(jobID(1))
        board.restore(1, .afresh)
        board.suspend(1, for: .wait("w"))
        #expect(board.steps(1) == ["w done 1"])
    }
}
