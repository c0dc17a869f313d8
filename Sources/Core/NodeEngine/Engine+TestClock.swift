import BoardState
import Consensus
import WireFormat

/// The clock of a single node that was started for tests. It runs like the machine's, and jumps ahead on request.
struct TestClock: Sendable {
    /// How far it is ahead of the machine's clock, in milliseconds.
    var lead: UInt64 = 0
    /// `BoardMachine.activity` at the last request to advance.
    var activity: UInt64?
}

extension Engine {
    /// A clock that has jumped doesn't go back when its node is restarted.
    mutating func resumeTestClock() {
        jumpClock(by: replica.log.lastTime - min(replica.log.lastTime, turn.now.wall))
    }

    /// Answers only once all timers that are due have fired. A target in the past just reads the clock.
    mutating func advanceClock(toward target: UInt64) -> Response {
        guard settings.hasTestClock else {
            return .failed(
                JobboardError(.unsupported, "this node has no test clock; start one with 'jobboard serve --test-clock'"))
        }
        guard !isDriving, mayPropose(for: .testClock), leader.writes.isEmpty, state.index == replica.log.lastIndex else {
            return .ready(false)
        }
        let now = replica.stamp()
        let deadlines: [JobTimestamp?] = [state.machine.nextDeadline, state.machine.nextScheduleTime]
        guard deadlines.allSatisfy({ $0?.milliseconds ?? .max > Int64(clamping: now) }) else {
            proposeTickWhenDue()
            return .ready(false)
        }
        guard target > now else { return .count(now) }
        // A timer may have fired just after the workers were idle. They get a turn before its job's time is skipped.
        let activity = state.machine.activity
        guard exchange(&turn.testClock.activity, with: activity) == activity else { return .count(now) }
        let stop = min(target, state.machine.nextWake.map { UInt64(clamping: $0.milliseconds) } ?? .max)
        let leap = min(stop - now, settings.limits.delayMilliseconds)
        propose([.prolongClaims(milliseconds: leap)], for: .testClock)
        jumpClock(by: now + leap - min(now + leap, turn.now.wall))
        // Otherwise a restart would lose the jump, if no timer is due.
        drive(.propose(kind: .tick, payload: [], commandCount: 0))
        return .count(now + leap)
    }

    private mutating func jumpClock(by milliseconds: UInt64) {
        turn.jump(by: milliseconds)
        replica.jumpClock(to: turn.now.wall)
    }
}
