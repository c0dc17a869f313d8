import Testing

@testable import BoardRules
@testable import BoardState

/// A job has a wait with a timeout and a child. Whatever comes first, each is settled once and no wake-up is lost.
@Suite struct WakeUpOrderTests {
    enum Event: CaseIterable { case suspend, signal, childEnds, timeout, cancel, restart }

    /// The machine, and what should be true of it.
    private struct Trial {
        let needsAll: Bool
        var board = BoardFixture()
        var wait = "w pending"
        var call = "c2 pending"
        var isTrashed = false
        var hasSuspended = false
        var inbox = 0

        init(needsAll: Bool) {
            self.needsAll = needsAll
            board.start(1)
            board.add(1, .wait("w", timeout: 100), .call(2))
            board.start(2)
        }

        private var mayGoOn: Bool {
            let settled = [wait, call].count { !$0.hasSuffix("pending") }
            return settled >= (needsAll ? 2 : 1)
        }

        mutating func apply(_ event: Event) throws {
            let wasWoken = hasSuspended && mayGoOn
            board.events = []
            switch event {
            case .suspend:
                hasSuspended = !isTrashed
                _ = board.record(1, [], wait: StepWait(["w", "c2"], needsAll: needsAll))
            case .signal:
                #expect((board.signal(1, "go", "1").error == nil) == !isTrashed)
                if !isTrashed, wait == "w pending" { wait = "w done 1" } else if !isTrashed { inbox += 1 }
            case .childEnds:
                _ = board.consume(jobID(2), result: "2")
                if call == "c2 pending" { call = "c2 done 2" }
            case .timeout:
                board.wait(100)
                if !isTrashed, wait == "w pending" { wait = "w timed_out" }
            case .cancel:
                board.cancel(jobID(1))
                isTrashed = true
                if call == "c2 pending" { call = "c2 failed \"cancelled\"" }
            case .restart: try board.restart()
            }
            let isRunnable = hasSuspended && mayGoOn && !isTrashed
            try ModelDifference.check("the steps", board.steps(1), [wait, call])
            try ModelDifference.check("the inbox", board[1]?.signals.count, inbox)
            try ModelDifference.check("the wake-ups", board.kinds.count { $0 == .woken }, isRunnable && !wasWoken ? 1 : 0)
            try ModelDifference.check("the ready jobs", board.machine.claimableCount(board: "default"), isRunnable ? 1 : 0)
        }

        /// After a restore the job gets to its end.
        mutating func finish() throws {
            board.restore(1, nil)
            board.suspend(1, for: .wait("w", timeout: 100), .call(2))
            board.wait(0)
            if call != "c2 done 2" { board.complete(2, "2") }
            let steps = [wait == "w pending" ? "w timed_out" : wait, "c2 done 2"]
            try ModelDifference.check("the steps in the end", board.steps(1), steps)
            try ModelDifference.check("the jobs in the end", board.resume(), [1])
        }
    }

    /// Returns the number of orders that it has tried.
    private func explore(_ trial: Trial, after done: [Event]) -> Int {
        let rest = Event.allCases.filter { !done.contains($0) }
        return rest.reduce(0) { count, event in
            var next = trial
            do {
                try next.apply(event)
                if rest.count == 1 { try next.finish() }
            } catch {
                Issue.record("\(error), after \(done + [event])")
                return count
            }
            return count + (rest.count == 1 ? 1 : explore(next, after: done + [event]))
        }
    }

    @Test(arguments: [true, false])
    func `every order of suspension, signal, child's end, timeout, cancel and restart has one outcome`(needsAll: Bool) {
        #expect(explore(Trial(needsAll: needsAll), after: []) == 720)
    }
}
