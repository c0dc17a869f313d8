extension Mixer {
    mutating func combine(_ rule: GroupRule) {
        let policy = rule.policy
        combine(rule.pattern)
        for number in [policy.running, policy.weight, policy.maxJobs, policy.order.map { Int($0.rawValue) }] {
            combine(number: number)
        }
        for rate in policy.rates {
            for number in [rate.count, Int(rate.milliseconds), rate.burst] { combine(number: number) }
        }
    }

    mutating func combine(number: Int?) { combine(number.map { UInt64(truncatingIfNeeded: $0) }) }

    mutating func combine(_ part: SavedFlow) {
        switch part {
        case .group(let board, let name, let serial, let passes, let pace):
            combine(UInt64(board) << 1 | (pace.isBlocked ? 1 : 0))
            combine(name)
            combine(serial)
            combine(passes)
            for index in 0..<GroupPace.maxRates { combine(UInt64(bitPattern: pace.paidAt[index])) }
            combine(pace.due.map(JobTimestamp.init))
        case .sharedLimit(let board, let limit):
            combine(UInt64(board))
            combine(limit.rule)
            combine(limit.serial)
            combine(limit.clock)
            combine(limit.lag)
            for index in 0..<GroupPace.maxRates { combine(UInt64(bitPattern: limit.pace.spacing.paidAt[index])) }
            combine(limit.pace.spacing.due.map(JobTimestamp.init))
            for window in limit.pace.windows {
                combine(UInt64(window.claims.count))
                for claims in window.claims { combine(UInt64(bitPattern: claims.time) << 20 ^ UInt64(claims.count)) }
            }
        case .pause(let board, let group, let pause):
            combine(UInt64(board))
            combine(group)
            combine(pause.reason)
            combine(pause.until)
        case .clock(let board, let clock):
            combine(UInt64(board))
            combine(clock.now)
            combine(clock.ungrouped)
        case .schedule(let board, let status):
            combine(UInt64(board) << 2 | (status.isPaused ? 2 : 0) | (status.isPlanned ? 1 : 0))
            combine(status.schedule)
            for number in [status.revision, status.runs, status.missed, status.skipped] { combine(number) }
            combine(status.due)
            combine(status.lastRun)
            guard let outcome = status.lastOutcome else { return }
            combine(UInt64(outcome.kind.rawValue))
            combine(outcome.job)
            for time in [outcome.time, status.lastSuccess] { combine(time) }
        case .work(let board, let work):
            for number in [work.source.rawValue, UInt64(work.kind.rawValue), work.cursor] { combine(number) }
            guard let board else { return }
            for number in [UInt64(board), work.end, work.revives ? 1 : 0] { combine(number) }
            combine(work.name)
        case .result(let result): combine(result)
        }
    }

    private mutating func combine(_ passes: SIMD8<UInt64>) {
        for priority in JobPriority.allCases { combine(passes[Int(priority.rawValue)]) }
    }

    private mutating func combine(_ schedule: Schedule) {
        combine(schedule.job.content(on: schedule.name))
        combine(UInt64(schedule.overlap.rawValue) << 8 | UInt64(schedule.catchUp.rawValue))
        combine(schedule.jitterMilliseconds)
        switch schedule.timing {
        case .cron(let text, let zone):
            combine(text)
            combine(zone)
        case .every(let interval): combine(interval.clampedMilliseconds)
        }
    }
}
