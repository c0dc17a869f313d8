/// What a test clock needs to jump from one timer to the next.
extension BoardMachine {
    /// The next time at which a job may become claimable, expire or be posted.
    package var nextWake: JobTimestamp? {
        let timer = timers.elements().first { timer in
            switch timer.owner {
            case .job(_, .delay), .job(_, .expiry), .job(_, .step), .board(_, .pause), .board(_, .sharedRate), .group: true
            case .job(_, .lease), .job(_, .run), .board, .session: false
            }
        }
        return [timer.map { JobTimestamp(milliseconds: $0.deadline) }, nextScheduleTime].compactMap(\.self).min()
    }

    /// It changes whenever workers may have something new to do. The end of a delay has no event, so claimable jobs count too.
    package var activity: UInt64 {
        boards.indexes.unorderedIndexes.reduce(lastPosition << 24) { sum, board in
            sum &+ UInt64(max(0, boards[board].ready - limitedCount(on: board)))
        }
    }

    mutating func prolongClaims(by milliseconds: Int64) {
        for old in timers.all {
            guard case .job(let slot, let kind) = old.owner, kind == .lease || kind == .run else { continue }
            let end = JobTimestamp(milliseconds: old.deadline).adding(milliseconds: milliseconds)
            timers.remove(old)
            if kind == .lease { slots[slot].extendLease(until: end) } else { changeExtras(of: slot) { $0.runUntil = end } }
            timers.insert(timer(kind, end, of: slot))
        }
    }
}
