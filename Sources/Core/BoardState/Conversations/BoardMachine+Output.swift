/// Emitting values, and deciding which of them are final or void. See `Docs/Design/Conversations.md`.
extension BoardMachine {
    /// What a batch costs of its job's rate, beside its values.
    private static var batchBytes: Int { 1024 }

    @inline(__always)
    func hasOutput(_ slot: Slot) -> Bool {
        !conversations.outputs.isEmpty && conversations.outputs[slots[slot].position] != nil
    }

    // MARK: Emitting

    func plan(_ want: EmitRequest) throws(JobboardError) -> Plan {
        let slot = try held(want.claim)
        let output = conversations.outputs[slots[slot].position] ?? JobOutput(of: link(to: slot))
        let known = output.fence == slots[slot].fence ? output.count : 0
        let isOutdated = want.first + UInt64(want.values.count) < known
        let new = want.values.dropFirst(Int(clamping: known - min(known, want.first)))
        let opensGap = want.first > known && !output.entries.endsWithGap
        let isSkipped = want.values.isEmpty && want.first > known
        guard !isOutdated, !new.isEmpty || opensGap || want.isFinal || isSkipped && want.counts != nil else {
            return .noOp(.done)
        }
        guard output.drafts.count + new.count <= limits.outputDrafts || draftCount(of: output, with: new) <= limits.outputDrafts
        else { throw StoredRefusal(.tooManyTopics, ["\(want.claim.job)", "\(limits.outputDrafts)"]).error }
        var rest = want
        rest.values = Array(new)
        return .emit(slot, rest, total: want.first + UInt64(want.values.count), opensGap: opensGap)
    }

    /// Whether the job has used up its rate. The leader asks, since the log's time stands still while nothing is logged.
    package func emitsTooFast(_ want: EmitRequest, at time: JobTimestamp) -> Bool {
        guard let slot = try? held(want.claim), let paidAt = conversations.outputs[slots[slot].position]?.paidAt else {
            return false
        }
        return !want.values.isEmpty
            && paidAt > max(now, time).milliseconds * 1000 + microseconds(forOutputOf: limits.jobOutputBytes)
    }

    private func microseconds(forOutputOf bytes: Int) -> Int64 { Int64(bytes) * 1_000_000 / Int64(limits.outputBytesPerSecond) }

    private func draftCount(of output: JobOutput, with values: ArraySlice<EmitRequest.Value>) -> Int {
        var drafts = Set(output.drafts.map { Self.scope($0.topic, $0.step) })
        for value in values where value.topic.utf8.first != UInt8(ascii: "$") {
            drafts.insert(Self.scope(value.topic, value.step))
        }
        return drafts.count
    }

    private static func scope(_ topic: String, _ step: String?) -> [UInt8] { Array(topic.utf8) + [0] + (step ?? "").utf8 }

    /// `want`: only the values that are new. `total`: the number of the claim's values with them.
    mutating func append(_ want: EmitRequest, to slot: Slot, total: UInt64, opensGap: Bool) {
        var output = conversations.takeOutput(at: slots[slot].position) ?? JobOutput(of: link(to: slot))
        output.fence = slots[slot].fence ?? 0
        output.count = total
        output.paidAt = max(output.paidAt, now.milliseconds * 1000) + microseconds(forOutputOf: want.byteCount + Self.batchBytes)
        if let counts = want.counts {
            if output.counts.isEmpty { output.countedFrom = conversations.nextPosition() }
            output.counts = counts
        }
        if opensGap { output.entries.append(OutputEntry(.dropped, position: conversations.nextPosition())) }
        let failures = failedAttempts(in: slot)
        let ofJob = Int(slots[slot].failureCount) + Int(slots[slot].lostClaimCount)
        var previous: OutputEntry?
        for value in want.values {
            guard value.topic != EmitRequest.voidTopic else {
                voidDrafts(of: value.step, in: &output)
                previous = nil
                continue
            }
            var entry = OutputEntry(.value, position: conversations.nextPosition())
            entry.time = now
            entry.topic = value.topic
            entry.step = value.step
            entry.value = value.json
            let isSameStep = previous.map { ($0.step ?? "").hasSameBytes(as: value.step ?? "") } ?? false
            entry.attempt = UInt32(
                clamping: 1 + (value.step.map { failures.isEmpty ? 0 : failures[Array($0.utf8)] ?? 0 } ?? ofJob))
            output.entries.append(entry)
            if !isSameStep || previous?.topic.hasSameBytes(as: value.topic) != true { output.noteDraft(entry) }
            previous = entry
        }
        if want.isFinal {
            output.finishValuesOutsideSteps()
            clearMarksOfOutput(in: slot)
        }
        store(&output)
        if let memory = want.memoryLimit { fitConversations(into: memory) }
    }

    /// The next run won't pass the code that these marks count, so it would skip new values for them.
    private mutating func clearMarksOfOutput(in slot: Slot) {
        let none = Array("{}".utf8)
        let steps = slots[slot].steps
        let marks = steps.indices.filter { steps[$0].value.count > none.count && steps[$0].emittedFrom != nil }
        if !marks.isEmpty { changeWorkflow(of: slot) { values in for offset in marks { values.steps[offset].value = none } } }
    }

    /// On small machines, output takes a quarter of the memory limit beside it, and answers an eighth.
    mutating func fitConversations(into memoryLimit: UInt64) {
        conversations.trimOutput(to: Int(memoryLimit / 4))
        conversations.trimAnswers(to: Int(memoryLimit / 8))
    }

    /// By the step's name. They are counted once for a batch, whose values may all be of different steps.
    private func failedAttempts(in slot: Slot) -> [[UInt8]: Int] {
        guard slots[slot].errorRecording.isRequired else { return [:] }
        let names = slots[slot].steps.lazy.filter { $0.state != .withdrawn }.compactMap(\.attemptOf)
        return Dictionary(names.map { (Array($0.utf8), 1) }, uniquingKeysWith: +)
    }

    /// In place, since trimming a copy would copy all its entries.
    private mutating func store(_ output: inout JobOutput) {
        output.stamp = conversations.nextPosition()
        output.trim(to: limits.jobOutputBytes)
        conversations.newOutput.append(output.job.key)
        conversations.insert(output)
        conversations.trimOutput(to: limits.outputBytes)
    }

    // MARK: Final or void

    /// To be called before a request's steps are added. Returns the mark that goes before them.
    mutating func settleOutput(by recording: Recording) -> JobStep? {
        let slot = recording.slot
        guard var output = conversations.takeOutput(at: slots[slot].position) else { return nil }
        var hasProgress = recording.want.wait != nil || recording.want.hold != nil
        for (new, _) in recording.steps {
            let step = JobStep(new, at: now)
            hasProgress = hasProgress || !step.isInternal || step.attemptOf != nil
            guard step.kind == .value || step.attemptOf != nil else { continue }
            let name = step.attemptOf ?? step.name
            if new.isFailure { voidDrafts(of: name, in: &output) } else { output.drafts.removeAll { $0.isOf(name) } }
        }
        var mark: JobStep?
        if hasProgress {
            mark = self.mark(of: output, before: recording)
            // Without room for the mark, the next run emits the values again, so they must become void.
            if mark != nil || output.counts.isEmpty { output.finishValuesOutsideSteps() }
        }
        store(&output)
        return mark
    }

    private func mark(of output: JobOutput, before recording: Recording) -> JobStep? {
        guard !output.counts.isEmpty else { return nil }
        let new = NewStep(JobStep.emittedPrefix + "\(output.countedFrom)", .value(output.counts))
        let values = slots[recording.slot].workflow?.values ?? JobWorkflow.Values()
        var larger = recording
        larger.steps.append((new, nil))
        let isTaken = values.steps.offset(of: new.name) != nil || recording.steps.contains { $0.new.name == new.name }
        guard !isTaken, (try? checkRoom(for: larger, in: values)) != nil else { return nil }
        return JobStep(new, at: now)
    }

    private mutating func void(_ draft: JobOutput.Draft, in output: inout JobOutput) {
        var entry = OutputEntry(.void, position: conversations.nextPosition())
        entry.time = now
        entry.topic = draft.topic
        entry.step = draft.step
        entry.from = draft.from
        output.entries.append(entry)
    }

    private mutating func voidDrafts(of step: String?, in output: inout JobOutput) {
        for draft in output.drafts where draft.isOf(step) { void(draft, in: &output) }
        output.drafts.removeAll { $0.isOf(step) }
    }

    /// The job is claimed again, so it will repeat whatever has not become final.
    mutating func voidDrafts(of slot: Slot) {
        guard conversations.outputs[slots[slot].position].map({ !$0.drafts.isEmpty || !$0.counts.isEmpty }) == true,
            var output = conversations.takeOutput(at: slots[slot].position)
        else { return }
        for draft in output.drafts { void(draft, in: &output) }
        output.finishAll()
        store(&output)
    }

    /// The job loses these steps and will repeat them. `areAll`: it starts over, so nothing outside steps is final either.
    mutating func voidOutput(of dropped: some Sequence<JobStep>, areAll: Bool, in slot: Slot) {
        guard var output = conversations.takeOutput(at: slots[slot].position) else { return }
        let names = Set(dropped.map { Array($0.name.utf8) })
        let start = output.continuedAfter + 1
        let outside = areAll ? start : dropped.lazy.compactMap(\.emittedFrom).first
        var seen: Set<[UInt8]> = []
        var drafts: [JobOutput.Draft] = []
        for entry in output.entries[output.entries.offset(after: output.continuedAfter)...] where entry.kind == .value {
            let from: UInt64? = if let step = entry.step { names.contains(Array(step.utf8)) ? start : nil } else { outside }
            guard let from, from <= entry.position, entry.topic != OutputEntry.logTopic,
                seen.insert(Self.scope(entry.topic, entry.step)).inserted
            else { continue }
            drafts.append(JobOutput.Draft(topic: entry.topic, step: entry.step, from: from))
        }
        // A follower may hold values that have since made room, whose topics and steps are unknown here.
        if output.droppedThrough > output.continuedAfter, !output.entries.endsWithGap {
            output.entries.append(OutputEntry(.dropped, position: conversations.nextPosition()))
        }
        for draft in drafts { void(draft, in: &output) }
        // Otherwise each further replace would read and void the same values again.
        if areAll { output.continuedAfter = conversations.counters.last }
        store(&output)
    }

    // MARK: Ends

    mutating func continueOutput(of slot: Slot) {
        guard var output = conversations.takeOutput(at: slots[slot].position) else { return }
        output.finishAll()
        output.continuedAfter = conversations.counters.last
        store(&output)
    }

    /// The job is consumed.
    mutating func endOutput(of slot: Slot, successor: JobID?) {
        let old = conversations.takeOutput(at: slots[slot].position)
        var output = JobOutput(of: link(to: slot))
        output.entries = old?.entries ?? OutputEntries()
        output.droppedThrough = old?.droppedThrough ?? 0
        output.endedOn = now
        output.successor = successor
        output.endedAt = slots[slot].lastEvent
        store(&output)
    }
}

extension JobOutput {
    fileprivate mutating func noteDraft(_ entry: OutputEntry) {
        guard entry.topic != OutputEntry.logTopic,
            !drafts.reversed().contains(where: { $0.isOf(entry.step) && $0.topic.hasSameBytes(as: entry.topic) })
        else { return }
        drafts.append(Draft(topic: entry.topic, step: entry.step, from: entry.position))
    }

    fileprivate mutating func finishValuesOutsideSteps() {
        drafts.removeAll { $0.step == nil }
        counts = []
        countedFrom = 0
    }

    fileprivate mutating func finishAll() {
        drafts = []
        finishValuesOutsideSteps()
    }
}

extension JobStep {
    /// For a mark of emitted values: the first position that it covers.
    fileprivate var emittedFrom: UInt64? {
        guard name.utf8.starts(with: Self.emittedPrefix.utf8) else { return nil }
        return UInt64(String(decoding: name.utf8.dropFirst(Self.emittedPrefix.utf8.count), as: UTF8.self))
    }
}
