import BoardRules

/// A job can't be suspended while a step works, but a branch that sleeps for a second beside an hour's work should not wait an
/// hour. So the waits beside working steps are recorded at once, and go on when the run learns that they are settled.
extension Replay {
    /// The waits to record and to poll now.
    var watchedWaits: [SuspensionPlan.Wait] {
        guard gate.working > 0 else { return [] }
        if case .hold = ending { return gate.waits.filter(\.new.isEmpty) }
        // A new wait may have replaced one that the job is in, and would then take its signal.
        guard unaskedWait != nil else { return gate.waits }
        return gate.waits.filter { wait in !wait.new.contains { wait.isRace || $0.signal != nil } }
    }

    /// The plan for the waits, without the steps that this run has recorded.
    func plan(for waits: [SuspensionPlan.Wait]) -> SuspensionPlan {
        var waits = waits
        for index in waits.indices { waits[index].new.removeAll { news.steps[Array($0.name.utf8)] != nil } }
        guard waits.contains(where: { !$0.new.isEmpty }) else { return SuspensionPlan(waits) }
        var work = (count: 0, bytes: 0)
        for wait in waits {
            let (count, bytes) = size(of: wait.new + [wait.partsMark].compactMap { $0 }, on: wait.board)
            work = (work.count + count, work.bytes + bytes)
        }
        return SuspensionPlan(waits, marks: marks(and: markOfCalls(in: waits), besides: work))
    }

    /// The cluster has accepted waits before the suspension.
    mutating func recorded(_ request: SuspensionPlan.Request, at now: JobTimestamp) {
        recorded(marks: request.steps.filter { $0.stepKind == .value })
        let (count, bytes) = size(of: request.steps.filter { $0.stepKind != .value }, on: request.childBoard)
        space.add(count: count, bytes: bytes)
        progress.hasRecorded = true
        reported(handled: request.handled)
        for new in request.steps { news.learn(JobStep(pending: new, at: now)) }
    }

    func hasNewFailure(among steps: [JobStep]) -> Bool {
        steps.contains { $0.kind == .child && $0.state == .failed && step(named: $0.name)?.state != .failed }
    }

    /// The run has read a page of the job's steps, in the order in which they were settled.
    mutating func learn(_ steps: [JobStep]) {
        for step in steps {
            guard let taken = news.learn(step) else { continue }
            space.add(count: -1, bytes: taken.value.count - taken.byteCount)
        }
        if let last = steps.last { news.lastOrder = max(news.lastOrder, last.order) }
    }

    /// Lets the halted waits that are settled go on, and returns their tickets.
    /// - Parameter time: how long the run has lasted, and may last; nil if it has no limit.
    mutating func releaseSettledWaits(time: (elapsed: Duration, limit: Duration)?) -> [Int] {
        var settled = gate.halts.filter { $0.value.wait.map(isSettled) ?? false }.keys.sorted()
        if let time { settled.removeAll { gate.keepsHalted($0, after: time.elapsed, of: time.limit) } }
        return settled.filter { gate.release($0) }
    }
}

extension JobStep {
    init(pending new: NewStep, at now: JobTimestamp) {
        self.init(new.name, new.stepKind, startedOn: now)
        if case .after(let length) = new.deadline { until = now.adding(milliseconds: Int64(clamping: length)) }
        if case .at(let time) = new.deadline { until = time }
    }
}
