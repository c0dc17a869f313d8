package import BoardRules

// The encoding of output, requests and posted signals in jobs and answers. See `Docs/Formats/Conversations.md`.

extension JobWorkflow.Values {
    /// A step or signal that is not plain. `index` counts the steps, then the inbox, then the steps to undo.
    typealias Origin = (index: Int, origin: SignalOrigin, post: NewJob?)

    var origins: [Origin] {
        var found: [Origin] = []
        for (index, step) in steps.enumerated() where !steps.arePlain && !step.origin.isPlain {
            found.append((index, step.origin, nil))
        }
        for (index, signal) in zip(steps.count..., inbox) where !signal.origin.isPlain {
            found.append((index, signal.origin, signal.post))
        }
        for (index, step) in zip(entryCount..., undone ?? []) where !step.origin.isPlain {
            found.append((index, step.origin, nil))
        }
        return found
    }

    func flagsOfFormatSeven(hasOrigins: Bool) -> UInt64 {
        flag(stepFailures > 0, 19) | flag(startingSignals > 0, 20) | flag(lastPost != nil, 21) | flag(hasOrigins, 22)
    }
}

extension ByteWriter {
    mutating func fieldsOfFormatSeven(_ values: JobWorkflow.Values, _ origins: [JobWorkflow.Values.Origin]) {
        for count in [values.stepFailures, values.startingSignals] where count > 0 { varint(UInt64(count)) }
        if let post = values.lastPost { newJob(post) }
        if !origins.isEmpty { varint(UInt64(origins.count)) }
        for (index, origin, post) in origins {
            varint(UInt64(index))
            varint(
                flag(origin.request != nil, 0) | flag(origin.isPosted, 1) | flag(origin.hasStartedJob, 2) | flag(post != nil, 3))
            if let id = origin.request { string(id) }
            if let post { newJob(post) }
        }
    }

    mutating func answer(_ answer: StepAnswer?) {
        u8(answer.map { $0.refuses ? 2 : 1 } ?? 0)
        if let answer { string(answer.request) }
    }

    mutating func outputQuery(_ query: OutputQuery) {
        string(query.board)
        jobID(query.job)
        optionalString(query.topic)
        varint(query.after)
        varint(UInt64(query.limit))
    }

    mutating func outputPage(_ page: OutputPage) {
        varint(page.cursor)
        bool(page.unknownJobsDroppedThrough != nil)
        if let time = page.unknownJobsDroppedThrough { timestamp(time) }
        outputEntries(page.entries)
    }

    package mutating func outputEntries(_ entries: some Collection<OutputEntry>) {
        varint(UInt64(entries.count))
        for entry in entries {
            u8(entry.kind.rawValue)
            varint(entry.position)
            if entry.kind == .value || entry.kind == .void {
                timestamp(entry.time ?? JobTimestamp(milliseconds: 0))
                string(entry.topic)
                string(entry.step ?? "")
                varint(entry.kind == .value ? UInt64(entry.attempt) : entry.from)
            }
            if entry.kind == .value { byteString(entry.value) }
            guard entry.kind == .end else { continue }
            varint(flag(entry.state == .trashed, 0) | flag(entry.successor != nil, 1))
            if let id = entry.successor { jobID(id) }
        }
    }

    mutating func requestStatus(_ status: RequestStatus) {
        u8(status.state.rawValue)
        jobID(status.job)
        byteString(status.value)
    }
}

extension ByteReader {
    mutating func fieldsOfFormatSeven(_ flags: UInt64, _ values: inout JobWorkflow.Values) throws(WireError) {
        guard flags >> 19 & 0b1111 != 0 else { return }
        if flags.has(19) { values.stepFailures = try varint32() }
        if flags.has(20) { values.startingSignals = try varint32() }
        if flags.has(21) { values.lastPost = try newJob() }
        var next = 0
        for _ in 0..<(flags.has(22) ? try count(minimumSize: 2, maximum: 2 * AnswerBounds.steps) : 0) {
            let index: Int = try number()
            guard index >= next else { throw WireError("signals out of order") }
            next = index + 1
            try readOrigin(at: index, of: &values)
        }
        guard values.flagsOfFormatSeven(hasOrigins: next > 0) == flags & 0b1111 << 19 else {
            throw WireError("a field for no failed steps or no signals")
        }
    }

    private mutating func readOrigin(at index: Int, of values: inout JobWorkflow.Values) throws(WireError) {
        let flags = try flags(known: 0b1111)
        let origin = SignalOrigin(request: try flags.has(0) ? name() : nil, isPosted: flags.has(1), hasStartedJob: flags.has(2))
        let post = try flags.has(3) ? newJob() : nil
        let undone = index - values.entryCount
        guard !origin.isPlain else { throw WireError("a field for a plain signal") }
        if index < values.steps.count, post == nil, values.steps[index].signal != nil {
            values.steps[index].origin = origin
        } else if values.inbox.indices.contains(index - values.steps.count) {
            values.inbox[index - values.steps.count].origin = origin
            values.inbox[index - values.steps.count].post = post
        } else if post == nil, values.undone?.indices.contains(undone) == true, values.undone?[undone].signal != nil {
            values.undone?[undone].origin = origin
        } else {
            throw WireError("a field for a signal that the job lacks")
        }
    }

    mutating func answer() throws(WireError) -> StepAnswer? {
        let kind = try u8()
        guard kind <= 2 else { throw .newer("an answer of kind \(kind)") }
        return kind == 0 ? nil : StepAnswer(to: try name(), refuses: kind == 2)
    }

    mutating func outputQuery() throws(WireError) -> OutputQuery {
        OutputQuery(
            board: try name(), job: try jobID(), topic: try bool() ? name() : nil, after: try varint(), limit: try varint32())
    }

    mutating func outputPage() throws(WireError) -> OutputPage {
        let cursor = try varint()
        let dropped = try bool() ? timestamp() : nil
        var page = OutputPage(entries: try outputEntries(), cursor: cursor)
        page.unknownJobsDroppedThrough = dropped
        return page
    }

    package mutating func outputEntries() throws(WireError) -> [OutputEntry] {
        var entries: [OutputEntry] = []
        for _ in 0..<(try count(minimumSize: 2, maximum: AnswerBounds.outputEntries)) {
            var entry = OutputEntry(try tag("kind of output"), position: try varint())
            if entry.kind == .value || entry.kind == .void {
                entry.time = try timestamp()
                entry.topic = try string(maximum: Int(UInt8.max))
                let step = try string(maximum: Int(UInt8.max))
                entry.step = step.isEmpty ? nil : step
                if entry.kind == .value { entry.attempt = try varint32() } else { entry.from = try varint() }
            }
            if entry.kind == .value { entry.value = try byteString() }
            if entry.kind == .end {
                let flags = try flags(known: 0b11)
                entry.state = flags.has(0) ? .trashed : .complete
                entry.successor = try flags.has(1) ? jobID() : nil
            }
            entries.append(entry)
        }
        return entries
    }

    mutating func requestStatus() throws(WireError) -> RequestStatus {
        RequestStatus(try tag("state of a request"), job: try jobID(), value: try byteString())
    }
}
