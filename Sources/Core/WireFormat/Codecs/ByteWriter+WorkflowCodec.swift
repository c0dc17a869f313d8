import BoardRules

// The encoding of what workflows add to jobs. See `Docs/Formats/Workflows.md`.

extension ByteWriter {
    mutating func workflow(_ workflow: JobWorkflow) {
        let values = workflow.values
        varint(
            flag(values.hook != nil, 0) | flag(values.hookJob != nil, 1) | flag(!values.steps.isEmpty, 2)
                | flag(!values.inbox.isEmpty, 3) | flag(values.suspension != nil, 4) | flag(values.caller != nil, 5)
                | flag(values.hasWaited, 6) | flag(values.omitted > 0, 7))
        if let hook = values.hook { newJob(hook) }
        if let id = values.hookJob { jobID(id) }
        if !values.steps.isEmpty { varint(UInt64(values.steps.count)) }
        for value in values.steps { step(value) }
        if !values.inbox.isEmpty { varint(UInt64(values.inbox.count)) }
        for signal in values.inbox {
            string(signal.name)
            byteString(signal.value)
            timestamp(signal.sentOn)
        }
        if let value = values.suspension { suspension(value) }
        if let caller = values.caller {
            link(caller.link)
            bool(caller.isDetached)
            u8(caller.lead)
        }
        if values.omitted > 0 { varint(UInt64(values.omitted)) }
    }

    private mutating func step(_ step: JobStep) {
        varint(
            flag(step.endedOn != nil, 0) | flag(step.until != nil, 1) | flag(step.signal != nil, 2) | flag(step.child != nil, 3)
                | flag(step.isReferenced, 4))
        u8(step.kind.rawValue)
        u8(step.state.rawValue)
        string(step.name)
        byteString(step.value)
        for case let time? in [step.startedOn, step.endedOn, step.until] { timestamp(time) }
        if let name = step.signal { string(name) }
        if let child = step.child { link(child) }
    }

    private mutating func suspension(_ suspension: JobSuspension) {
        timestamp(suspension.since)
        step(suspension.step)
        varint(UInt64(suspension.count))
        bool(suspension.needsAll)
        varint(UInt64(suspension.awaited.count))
        for offset in suspension.awaited { varint(UInt64(offset)) }
    }

    private mutating func link(_ link: JobLink) {
        string(link.board)
        jobID(link.id)
        varint(link.position)
    }
}

extension ByteReader {
    /// `isPosted`: it belongs to a post, which can only have a hook.
    mutating func workflow(isPosted: Bool) throws(WireError) -> JobWorkflow? {
        let flags = try flags(known: isPosted ? 0b11 : 0b1111_1111)
        var values = JobWorkflow.Values()
        if flags.has(0) { values.hook = try newJob(mayHaveHook: false) }
        if flags.has(1) { values.hookJob = try jobID() }
        for _ in 0..<(flags.has(2) ? try count(minimumSize: 6, maximum: AnswerBounds.steps) : 0) {
            values.steps.append(try step())
        }
        for _ in 0..<(flags.has(3) ? try count(minimumSize: 3, maximum: AnswerBounds.steps) : 0) {
            values.inbox.append(JobSignal(try name(), value: try byteString(), sentOn: try timestamp()))
        }
        if flags.has(4) { values.suspension = try suspension() }
        if flags.has(5) { values.caller = JobCaller(try link(), isDetached: try bool(), lead: try u8()) }
        values.hasWaited = flags.has(6)
        if flags.has(7) { values.omitted = try number() }
        guard flags != 0, flags.has(2) != values.steps.isEmpty, flags.has(3) != values.inbox.isEmpty,
            flags.has(7) == (values.omitted > 0)
        else {
            throw WireError("a field for no steps or no signals")
        }
        return JobWorkflow(values)
    }

    private mutating func step() throws(WireError) -> JobStep {
        let flags = try flags(known: 0b1_1111)
        guard !flags.has(2) || !flags.has(3) else { throw WireError("a step with a signal and a child") }
        let (kind, state): (JobStep.Kind, JobStep.State) = (try tag("kind of step"), try tag("state of a step"))
        let (name, value) = (try name(), try byteString())
        var step = JobStep(name, kind, startedOn: try timestamp())
        (step.state, step.value, step.isReferenced) = (state, value, flags.has(4))
        if flags.has(0) { step.endedOn = try timestamp() }
        if flags.has(1) { step.until = try timestamp() }
        guard flags.has(0) == (step.endedOn != nil), flags.has(1) == (step.until != nil) else {
            throw WireError("a step with a time before 1970")
        }
        if flags.has(2) { step.subject = .signal(try self.name()) }
        if flags.has(3) { step.subject = .child(try link()) }
        return step
    }

    private mutating func suspension() throws(WireError) -> JobSuspension {
        var suspension = JobSuspension(since: try timestamp(), step: try step(), count: try number(), needsAll: try bool())
        for _ in 0..<(try count(minimumSize: 1, maximum: AnswerBounds.steps)) { suspension.awaited.append(try number()) }
        return suspension
    }

    private mutating func link() throws(WireError) -> JobLink {
        JobLink(board: try name(), id: try jobID(), position: try varint())
    }
}
