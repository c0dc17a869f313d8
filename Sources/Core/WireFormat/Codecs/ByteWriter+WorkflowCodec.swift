package import BoardRules

// The encoding of what workflows add to jobs. See `Docs/Formats/Workflows.md`.

extension ByteWriter {
    mutating func workflow(_ workflow: JobWorkflow) {
        let values = workflow.values
        let origins = values.origins
        varint(
            flag(values.hook != nil, 0) | flag(values.hookJob != nil, 1) | flag(!values.steps.isEmpty, 2)
                | flag(!values.inbox.isEmpty, 3) | flag(values.suspension != nil, 4) | flag(values.caller != nil, 5)
                | flag(values.hasWaited, 6) | flag(values.omitted > 0, 7) | flag(values.rank > 0, 8)
                | flag(values.needsRaces, 9) | flag(values.countsAtLastStep != FailureCounts(), 10)
                | flag(values.cancelledRun != nil, 11)
                | flag(values.lostSignals > 0, 12) | flag(values.undone != nil, 13) | values.errorRecording.flags
                | flag(!values.hookJobs.earlier.isEmpty, 17) | flag(values.hookJobs.getLateResults, 18)
                | values.flagsOfFormatSeven(hasOrigins: !origins.isEmpty))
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
        // What format 5 adds comes last, also to steps, so that older clients can skip it.
        for value in values.steps { rest(of: value) }
        if values.rank > 0 { u8(values.rank) }
        if values.countsAtLastStep != FailureCounts() {
            for count in [values.countsAtLastStep.failures, values.countsAtLastStep.lostClaims] { varint(UInt64(count)) }
        }
        if let run = values.cancelledRun { cancelledRun(run) }
        if values.lostSignals > 0 { varint(UInt64(values.lostSignals)) }
        if let undone = values.undone {
            varint(UInt64(undone.count))
            for value in undone { step(value) }
            for value in undone { rest(of: value) }
        }
        // Likewise for format 6.
        for value in values.steps { attemptFields(of: value) }
        for value in values.undone ?? [] { attemptFields(of: value) }
        if !values.hookJobs.earlier.isEmpty { varint(UInt64(values.hookJobs.earlier.count)) }
        for id in values.hookJobs.earlier { jobID(id) }
        if let hold = values.errorRecording.hold {
            string(hold.reason)
            timestamp(hold.since)
            varint(UInt64(hold.count))
        }
        fieldsOfFormatSeven(values, origins)
    }

    private mutating func attemptFields(of step: JobStep) {
        if step.runMilliseconds != 0 { varint(UInt64(step.runMilliseconds)) }
        if let name = step.attemptOf { string(name) }
    }

    private mutating func cancelledRun(_ run: CancelledRun) {
        varint(flag(run.hookJob != nil, 0) | flag(run.delaysRestore, 1) | flag(run.isReset, 2))
        string(run.owner)
        varint(run.fence)
        timestamp(run.until)
        if let id = run.hookJob { jobID(id) }
    }

    private mutating func rest(of step: JobStep) {
        if step.order != 0 { varint(UInt64(step.order)) }
        if step.digest != 0 { u64(step.digest) }
        if step.race != 0 { u16(step.race) }
    }

    private mutating func step(_ step: JobStep) {
        varint(
            flag(step.endedOn != nil, 0) | flag(step.until != nil, 1) | flag(step.signal != nil, 2) | flag(step.child != nil, 3)
                | flag(step.isReferenced, 4) | flag(step.state == .withdrawn, 5) | flag(step.isUnhandled, 6)
                | flag(step.order != 0, 7) | flag(step.digest != 0, 8) | flag(step.race != 0, 9) | flag(step.isLate, 10)
                | step.attemptFlags)
        u8(step.kind.rawValue)
        // Older clients refuse a state that they don't know.
        u8((step.state == .withdrawn ? .timedOut : step.state).rawValue)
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

    package mutating func link(_ link: JobLink) {
        string(link.board)
        jobID(link.id)
        varint(link.position)
    }
}

extension ByteReader {
    /// `isPosted`: it belongs to a post, which can only have a hook.
    mutating func workflow(isPosted: Bool) throws(WireError) -> JobWorkflow? {
        let flags = try flags(known: isPosted ? 0b11 : 0x7f_ffff)
        var values = JobWorkflow.Values()
        if flags.has(0) { values.hook = try newJob(mayHaveHook: false) }
        if flags.has(1) { values.hookJob = try jobID() }
        var steps = flags.has(2) ? try self.steps() : []
        for _ in 0..<(flags.has(3) ? try count(minimumSize: 3, maximum: AnswerBounds.steps) : 0) {
            values.inbox.append(JobSignal(try name(), value: try byteString(), sentOn: try timestamp()))
        }
        if flags.has(4) { values.suspension = try suspension() }
        if flags.has(5) { values.caller = JobCaller(try link(), isDetached: try bool(), lead: try u8()) }
        values.hasWaited = flags.has(6)
        if flags.has(7) { values.omitted = try number() }
        try readRests(of: &steps)
        try fieldsOfFormatFive(flags, &values)
        var undone = flags.has(13) ? try self.steps() : []
        try readRests(of: &undone)
        values.steps = StepList(try withAttemptFields(steps))
        if flags.has(13) { values.undone = try withAttemptFields(undone) }
        for _ in 0..<(flags.has(17) ? try count(minimumSize: 16, maximum: HookJobs.maxEarlier) : 0) {
            values.hookJobs.earlier.append(try jobID())
        }
        values.hookJobs.getLateResults = flags.has(18)
        values.errorRecording = try errorRecording(flags)
        try fieldsOfFormatSeven(flags, &values)
        guard flags != 0, flags.has(2) != values.steps.isEmpty, flags.has(3) != values.inbox.isEmpty,
            flags.has(7) == (values.omitted > 0), flags.has(17) != values.hookJobs.earlier.isEmpty,
            flags.has(17) || !flags.has(18)
        else {
            throw WireError("a field for no steps or no signals")
        }
        return JobWorkflow(values)
    }

    private mutating func fieldsOfFormatFive(_ flags: UInt64, _ values: inout JobWorkflow.Values) throws(WireError) {
        if flags.has(8) { values.rank = try u8() }
        values.needsRaces = flags.has(9)
        if flags.has(10) { values.countsAtLastStep = FailureCounts(failures: try varint32(), lostClaims: try varint32()) }
        if flags.has(11) { values.cancelledRun = try cancelledRun() }
        if flags.has(12) { values.lostSignals = try varint32() }
        guard flags.has(8) == (values.rank > 0), flags.has(10) == (values.countsAtLastStep != FailureCounts()),
            flags.has(12) == (values.lostSignals > 0)
        else { throw WireError("a field for no rank, no failures or no lost signals") }
    }

    private mutating func errorRecording(_ flags: UInt64) throws(WireError) -> ErrorRecording {
        switch flags >> 14 & 0b111 {
        case 0: .off
        case 0b001: .begun
        case 0b011: .required
        case 0b111: .held(WorkflowHold(reason: try string(), since: try timestamp(), count: try varint32()))
        default: throw WireError("a job that is held but records no errors")
        }
    }

    private mutating func cancelledRun() throws(WireError) -> CancelledRun {
        let flags = try flags(known: 0b111)
        var run = CancelledRun(owner: try name(), fence: try varint(), until: try timestamp())
        run.hookJob = try flags.has(0) ? jobID() : nil
        run.delaysRestore = flags.has(1)
        run.isReset = flags.has(2)
        return run
    }

    /// With their flags, which say what their rests have.
    private mutating func steps() throws(WireError) -> [(step: JobStep, flags: UInt64)] {
        var steps: [(step: JobStep, flags: UInt64)] = []
        for _ in 0..<(try count(minimumSize: 6, maximum: AnswerBounds.steps)) {
            let flags = try flags(known: 0x3fff)
            steps.append((try step(flags), flags))
        }
        return steps
    }

    private mutating func readRests(of steps: inout [(step: JobStep, flags: UInt64)]) throws(WireError) {
        for index in steps.indices {
            var step = steps[index].step
            let flags = steps[index].flags
            if flags.has(7) { step.order = try varint32() }
            if flags.has(8) { step.digest = try u64() }
            if flags.has(9) { step.race = try u16() }
            guard flags.has(7) == (step.order != 0), flags.has(8) == (step.digest != 0), flags.has(9) == (step.race != 0) else {
                throw WireError("a field for no order, no digest or no race")
            }
            steps[index].step = step
        }
    }

    private mutating func withAttemptFields(_ steps: [(step: JobStep, flags: UInt64)]) throws(WireError) -> [JobStep] {
        try steps.map { step, flags throws(WireError) in
            var step = step
            step.isHandled = flags.has(11)
            if flags.has(12) { step.runMilliseconds = try varint32() }
            guard flags.has(12) == (step.runMilliseconds != 0), !flags.has(13) || step.subject == nil else {
                throw WireError("a field for no duration, or an attempt with a signal or a child")
            }
            if flags.has(13) { step.subject = .attempt(try name()) }
            return step
        }
    }

    private mutating func step(_ flags: UInt64) throws(WireError) -> JobStep {
        guard !flags.has(2) || !flags.has(3) else { throw WireError("a step with a signal and a child") }
        let kind: JobStep.Kind = try tag("kind of step")
        let state: JobStep.State = try tag("state of a step")
        let name = try name()
        let value = try byteString()
        var step = JobStep(name, kind, startedOn: try timestamp())
        guard flags.has(5) ? state == .timedOut : state != .withdrawn else { throw WireError("a step with two states") }
        step.state = flags.has(5) ? .withdrawn : state
        step.value = value
        step.isReferenced = flags.has(4)
        step.isUnhandled = flags.has(6)
        step.isLate = flags.has(10)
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
        let since = try timestamp()
        let first = try step(flags(known: 0b1_1111))
        var suspension = JobSuspension(since: since, step: first, count: try number(), needsAll: try bool())
        for _ in 0..<(try count(minimumSize: 1, maximum: AnswerBounds.steps)) { suspension.awaited.append(try number()) }
        return suspension
    }

    package mutating func link() throws(WireError) -> JobLink {
        JobLink(board: try name(), id: try jobID(), position: try varint())
    }
}

extension ErrorRecording {
    fileprivate var flags: UInt64 { flag(self != .off, 14) | flag(isRequired, 15) | flag(hold != nil, 16) }
}

extension JobStep {
    fileprivate var attemptFlags: UInt64 { flag(isHandled, 11) | flag(runMilliseconds != 0, 12) | flag(attemptOf != nil, 13) }
}
