extension BulkOperation {
    var isRunning: Bool { state == .running }

    /// The posting position of the last job that it may touch.
    var last: UInt64 { min(id - 1, request.filter.lastPosition) }

    /// How many jobs the next step may change. `wanted`: by the leader's choice.
    func stepLimit(_ wanted: UInt32, _ limits: BoardLimits) -> Int {
        var most = min(max(1, Int(wanted)), limits.bulkChanges)
        // About ten steps a second, so that the changes are spread over the time.
        if let rate = request.perSecond { most = min(most, max(1, Int(rate) / 10)) }
        if let all = request.maxJobs { most = min(most, Int(clamping: all) - changed) }
        return most
    }

    /// A step at `time` has looked at these jobs.
    mutating func advance(_ search: BulkSearch, changed count: Int, at time: JobTimestamp) {
        cursor = search.cursor
        examined += search.examined
        skipped += search.skipped + max(0, search.slots.count - count)
        changed += count
        if let rate = request.perSecond {
            resumesOn = time.adding(milliseconds: (Int64(count) * 1000 + Int64(rate) - 1) / Int64(rate))
        }
        if search.isComplete || request.maxJobs.map({ changed >= Int(clamping: $0) }) ?? false { end(.done, at: time) }
    }

    mutating func end(_ state: State, at time: JobTimestamp) {
        self.state = state
        endedOn = time
    }
}
