import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct ChildTests {
    private var board = BoardFixture()

    private func states(_ numbers: ClosedRange<UInt64>) -> [JobState?] { numbers.map { board[$0]?.state } }

    @Test(arguments: ["default", "other"]) mutating func `the end of a child settles its caller's step`(name: String) {
        board.suspend(1, for: .call(2), .call(3), on: name)
        #expect(board.kinds == [.posted, .posted, .suspended] && board[2]?.board == name && board[2]?.calledBy?.id == jobID(1))
        #expect(board.reasons(1).map(\.waitsFor) == [[jobID(2), jobID(3)]])
        board.complete(2, "[7]")
        board.start(3)
        _ = board.abandon(jobID(3), delay: 0, failure: "not yet the end")
        #expect(board.steps(1) == ["c2 done [7]", "c3 pending"])
        _ = board.run(.trash(board.owner(3), reason: "a \"b\"\n"))
        #expect(board.kinds == [.trashed, .woken] && board.steps(1) == ["c2 done [7]", #"c3 failed "a \"b\"\u000a""#])
    }

    @Test(arguments: [DataFormat.six, .seven])
    mutating func `a step has a KiB of a child's failure, in whole characters`(format: DataFormat) {
        board = BoardFixture(format: format)
        board.suspend(1, for: .call(2))
        _ = board.run(.trash(board.owner(2), reason: String(repeating: "é", count: 600) + "!"))
        let lines: [String] = (format == .six ? [511] : [255, 256]).map { String(repeating: "é", count: $0) }
        #expect(board.steps(1) == ["c2 failed \"" + lines.joined(separator: "\\u000a") + "!\""])
    }

    @Test mutating func `a repeated call posts no second child`() {
        board.start(1)
        board.add(1, .call(2))
        board.add(1, NewStep("c2", .child(newJob(3))))
        #expect(board[3] == nil && board[1]?.steps.first?.child?.id == jobID(2))
    }

    @Test mutating func `a call joins the holder of its key, which is not cancelled with the caller`() {
        board.post(newJob(9) { $0.key = "k" })
        for number in 1...2 as ClosedRange<UInt64> { board.suspend(number, for: .call(5) { $0.key = "k" }) }
        board.cancel(jobID(1))
        #expect(board[5] == nil && board[9]?.state == .unclaimed && board[9]?.calledBy == nil)
        board.complete(9, "1")
        #expect(board.steps(1) == ["c5 done 1"] && board.steps(2) == ["c5 done 1"])
        #expect(board.resume() == [2])
    }

    @Test mutating func `a call of a job that has ended is settled at once`() {
        board.complete(2, "7")
        board.post(
            newJob(3),
            newJob(9) {
                $0.key = "k"
                $0.keyMilliseconds = 60_000
            })
        for number in [3, 9] as [UInt64] { board.cancel(jobID(number)) }
        board.purge(9)
        board.suspend(1, for: .call(2), .call(3), .call(4) { $0.key = "k" })
        #expect(board.kinds == [.suspended, .woken])
        #expect(board.steps(1) == ["c2 done 7", "c3 failed \"cancelled\"", "c4 failed"])
    }

    @Test mutating func `a job can't call itself or an ancestor`() {
        board.post(newJob(1) { $0.key = "k" })
        board.suspend(1, for: .call(2))
        board.start(2)
        #expect(board.record(2, [.call(2)]).code == .invalidArgument)
        #expect(board.record(2, [.call(3) { $0.key = "k" }]).code == .invalidArgument)
    }

    @Test mutating func `children may wait for each other`() {
        board.suspend(1, for: .call(2), .call(3) { $0.after = [jobID(2)] })
        #expect(board.resume() == [2])
        board.trash(2)
        #expect(board.steps(1) == ["c2 failed", "c3 failed \"dependency failed\""])
    }

    @Test mutating func `a pause of posts refuses only children of another board`() {
        board.start(1)
        for name in ["default", "other"] { _ = board.run(.pause(PauseRequest(board: name, flow: .posts))) }
        #expect(board.record(1, [.call(2)], on: "other").code == .paused)
        #expect(board.record(1, [.call(2)]).error == nil)
    }

    // MARK: Cancelling and restoring

    @Test mutating func `trashing a job cancels its unfinished descendants, but no detached child`() {
        board.suspend(1, for: .call(2), .call(3), .call(4, isDetached: true), .call(5))
        board.complete(2)
        board.suspend(3, for: .call(6), on: "other")
        board.start(5)
        board.cancel(jobID(1))
        #expect(states(1...6) == [.trashed, .complete, .trashed, .unclaimed, .trashed, .trashed])
        #expect(board[6]?.lastFailure == "cancelled" && !board.kinds.contains(.woken))
    }

    @Test mutating func `children outlive a caller that completes`() {
        board.start(1)
        board.add(1, .call(2))
        board.complete(1)
        board.complete(2)
        #expect(board.kinds == [.consumed])
    }

    @Test mutating func `a long cascade goes on in later blocks, also after a purge and a restart`() throws {
        board = BoardFixture { $0.dependantsPerBlock = 2 }
        board.start(1)
        #expect(board.record(1, (2...8).map { NewStep.call($0) }, on: "other").error == nil)
        board.cancel(jobID(1))
        #expect(board.machine.count(board: "other", state: .trashed) == 2)
        board.purge(1)
        try board.restart()
        #expect(board.settle() == 3)
        #expect(board.machine.count(board: "other", state: .trashed) == 7)
    }

    @Test mutating func `a restore stops the cascade at the children that the job still waits for`() {
        board = BoardFixture { $0.dependantsPerBlock = 1 }
        board.suspend(1, for: .call(2), .call(3), .call(4))
        board.cancel(jobID(1))
        board.restore(1, .fromStep("c4"))
        board.settle()
        #expect(states(2...4) == [.trashed, .unclaimed, .trashed])
        #expect(board.steps(1) == ["c2 reopened \"cancelled\"", "c3 pending"])
    }

    @Test mutating func `a restored job calls its failed children again, and they keep their steps`() {
        board.suspend(1, for: .call(2), .call(3), .call(4))
        board.complete(2, "1")
        board.start(3)
        board.add(3, .value("a"))
        board.cancel(jobID(1))
        board.purge(4)
        board.restore(1, nil)
        #expect(board[1]?.steps.map(\.state) == [.done, .reopened, .reopened] && board[3]?.state == .trashed)
        board.start(1)
        #expect(board.record(1, [], wait: StepWait(["c3"])).code == .invalidArgument)
        board.suspend(1, for: NewStep("c4", .child(newJob(14))), NewStep("c3", .child(newJob(13))))
        #expect(board[1]?.steps.map { $0.child?.id.low } == [2, 3, 14] && board[13] == nil && board.steps(3) == ["a done 1"])
        for number in [3, 14] as [UInt64] { board.complete(number, "2") }
        #expect(board.kinds == [.consumed, .woken] && board.steps(1) == ["c2 done 1", "c3 done 2", "c4 done 2"])
    }

    @Test mutating func `a child whose hook has fired begins afresh when it is called again`() {
        board.suspend(1, for: .call(2) { $0.onTrash = newJob(0, "undo") })
        board.start(2)
        board.add(2, .value("a"))
        board.cancel(jobID(1))
        board.restore(1, nil)
        board.suspend(1, for: .call(2))
        #expect(board[2]?.state == .unclaimed && board.steps(2) == [] && board[2]?.onTrashJob == nil)
    }

    // MARK: Groups and quotas

    @Test mutating func `a job in a fifo group does not block its descendants`() {
        board.setPolicy("g", GroupPolicy(running: 1, order: .fifo))
        board.post(1...2, group: "g")
        board.suspend(1, for: .call(3) { $0.group = "g" })
        board.suspend(3, for: .call(4))
        board.suspend(4, for: .call(5) { $0.group = "g" })
        for number in [5, 4, 3, 1, 2] as [UInt64] {
            #expect(board.resume() == [number])
            board.complete(number)
        }
    }

    @Test mutating func `a child in a fifo group does not block its own children once its caller is gone`() {
        board.setPolicy("g", GroupPolicy(order: .fifo))
        board.post(1...1, group: "g")
        board.start(1)
        board.add(1, .call(2, isDetached: true) { $0.group = "g" })
        board.complete(1)
        board.purge(1)
        board.suspend(2, for: .call(3) { $0.group = "g" })
        #expect(board.resume() == [3])
    }

    @Test(arguments: [false, true]) mutating func `children may exceed their caller's max_jobs, within a bound`(isGroup: Bool) {
        board = BoardFixture { $0.stepsAtOnce = 4 }
        var settings = BoardSettings()
        settings.maxJobs = isGroup ? nil : 1
        if isGroup { board.setPolicy("g", GroupPolicy(maxJobs: 1)) }
        _ = board.run(.configure(board: "default", settings, resets: true))
        board.post(1...1, group: "g")
        board.start(1)
        #expect(board.run(.post(board: "default", jobs: [newJob(20) { $0.group = "g" }])).code == .quotaExceeded)
        for number in 2...6 as ClosedRange<UInt64> { board.add(1, .call(number) { $0.group = "g" }) }
        #expect(board.record(1, [.call(7) { $0.group = "g" }]).code == .quotaExceeded)
    }

    @Test mutating func `the quota of another board holds for children`() {
        var settings = BoardSettings()
        settings.maxJobs = 1
        _ = board.run(.configure(board: "other", settings, resets: true))
        board.start(1)
        #expect(board.record(1, [.call(2), .call(3)], on: "other").code == .quotaExceeded)
    }

    // MARK: Large results

    @Test(arguments: ["consume", "purge", "afresh"])
    mutating func `a large result stays in memory for as long as a step refers to it`(ending: String) throws {
        board = BoardFixture {
            $0.completedJobs = 1
            $0.copiedResultBytes = 10
        }
        board.suspend(1, for: .call(2), .call(3), .call(4), on: "other")
        board.complete(2, jsonText(bytes: 11))
        board.complete(3, jsonText(bytes: 10))
        board.complete(4)
        try board.restart()
        #expect(board[1]?.steps.map(\.isReferenced) == [true, false, false] && board[2] != nil && board[3] == nil)
        #expect(board.readSteps(1)?.first?.map(\.value.count) == [11, 10, 0])
        if ending == "consume" { board.complete(1) } else { board.cancel(jobID(1)) }
        #expect((board[2] == nil) == (ending == "consume"))
        if ending == "purge" { board.purge(1) }
        if ending == "afresh" { board.restore(1, .afresh) }
        #expect(board[2] == nil)
    }

    @Test mutating func `a full job still gets the ends of its children`() {
        board = BoardFixture { $0.stepBytes = 600 }
        board.start(1)
        board.add(1, .value("a", jsonText(bytes: 293)), .call(2), .call(3))
        #expect(board[1]?.workflow?.values.entryBytes == 600)
        board.complete(2, "1")
        board.cancel(jobID(3))
        #expect(board.steps(1).suffix(2) == ["c2 done", "c3 failed"])
        #expect(board.readSteps(1)?.first?.map(\.summary).suffix(2) == ["c2 done 1", "c3 failed"])
    }
}
