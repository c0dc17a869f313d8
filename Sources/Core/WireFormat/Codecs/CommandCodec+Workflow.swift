import BoardRules

// The commands about steps and signals. See `Docs/Formats/Workflows.md`.
extension CommandCodec {
    private enum ActionTag: UInt8 {
        case value = 0
        case error = 1
        case unstored = 2
        case sleep = 3
        case signal = 4
        case child = 5
        case attempt = 6
    }

    static func tag(_ command: WorkflowCommand) -> Tag {
        switch command {
        case .record: .record
        case .signal: .signal
        case .restore: .restoreSteps
        case .continueWith: .continueWith
        case .windUp: .windUp
        case .atMostOnce: .extend
        case .send: .send
        case .emit: .emit
        }
    }

    static func append(_ command: WorkflowCommand, to writer: inout ByteWriter) {
        switch command {
        case .send(let want): append(want, to: &writer)
        case .emit(let want): append(want, to: &writer)
        case .record(let want):
            let hasAnswers = want.steps.contains { $0.answer != nil }
            let hasDigests = want.steps.contains { $0.digest != 0 }
            let hasDurations = want.steps.contains { $0.runMilliseconds != 0 }
            let attemptFlags =
                flag(want.recordsErrors, 7) | flag(hasDurations, 8) | flag(!want.handled.isEmpty, 9) | flag(want.hold != nil, 10)
            let flags =
                flag(want.childBoard != nil, 1) | flag(want.wait != nil, 2) | flag(want.wait?.needsAll == true, 3)
                | flag(want.isRace, 4) | flag(hasDigests, 5) | flag(!want.unhandled.isEmpty, 6)
            append(want.claim, flags | attemptFlags | flag(hasAnswers, 11) | flag(!want.unread.isEmpty, 12), to: &writer)
            if let board = want.childBoard { writer.string(board) }
            append(want.steps, to: &writer)
            if let wait = want.wait { append(names: wait.names, to: &writer) }
            if hasDigests { for step in want.steps { writer.varint(step.digest) } }
            if !want.unhandled.isEmpty { append(names: want.unhandled, to: &writer) }
            if hasDurations { for step in want.steps { writer.varint(UInt64(step.runMilliseconds)) } }
            if !want.handled.isEmpty { append(names: want.handled, to: &writer) }
            if let reason = want.hold { writer.string(reason) }
            if hasAnswers { for step in want.steps { writer.answer(step.answer) } }
            if !want.unread.isEmpty { append(names: want.unread, to: &writer) }
        case .continueWith(let claim, let details, let unread, let recordsErrors):
            append(claim, flag(recordsErrors, 1), to: &writer)
            writer.byteString(details)
            append(names: unread, to: &writer)
        case .atMostOnce(let claim, let lease, let progress, let checkpoint):
            append(
                claim, flag(lease != nil, 1) | flag(progress != nil, 2) | flag(checkpoint != nil, 3) | flag(true, 4), to: &writer)
            if let lease { writer.varint(UInt64(lease)) }
            if let progress { writer.byteString(progress) }
            if let checkpoint { writer.byteString(checkpoint) }
        case .windUp(let claim, let steps, let hasEnded, let result):
            append(claim, flag(hasEnded, 1) | flag(result != nil, 2), to: &writer)
            append(steps, to: &writer)
            if let result { writer.byteString(result) }
        case .signal(let board, let target, let name, let value):
            if case .key = target { writer.varint(1) } else { writer.varint(0) }
            writer.string(board)
            switch target {
            case .job(let id): writer.jobID(id)
            case .key(let key): writer.string(key)
            }
            writer.string(name)
            writer.byteString(value)
        case .restore(let board, let job, let reset, let revives):
            let step = reset.step
            writer.varint(flag(revives, 0) | flag(reset == .afresh, 1) | flag(step != nil, 2))
            writer.string(board)
            writer.jobID(job)
            if let step { writer.string(step) }
        }
    }

    private static func append(names: [String], to writer: inout ByteWriter) {
        writer.varint(UInt64(names.count))
        for name in names { writer.string(name) }
    }

    private static func append(_ steps: [NewStep], to writer: inout ByteWriter) {
        writer.varint(UInt64(steps.count))
        for step in steps { append(step, to: &writer) }
    }

    private static func append(_ step: NewStep, to writer: inout ByteWriter) {
        writer.string(step.name)
        switch step.action {
        case .value(let json):
            writer.u8(ActionTag.value.rawValue)
            writer.byteString(json)
        case .error(let json):
            writer.u8(ActionTag.error.rawValue)
            writer.byteString(json)
        case .unstored: writer.u8(ActionTag.unstored.rawValue)
        case .sleep(let end):
            writer.u8(ActionTag.sleep.rawValue)
            append(end, to: &writer)
        case .signal(let name, let timeout):
            writer.u8(ActionTag.signal.rawValue)
            writer.string(name)
            writer.bool(timeout != nil)
            if let timeout { append(timeout, to: &writer) }
        case .child(let job, let isDetached):
            writer.u8(ActionTag.child.rawValue)
            writer.newJob(job)
            writer.varint(flag(isDetached, 0) | flag(job.namesNormalPriority, 1))
        case .attempt(let name, let error, let delay):
            writer.u8(ActionTag.attempt.rawValue)
            writer.string(name)
            writer.byteString(error)
            writer.bool(delay != nil)
            if let delay { writer.varint(delay) }
        }
    }

    private static func append(_ deadline: StepDeadline, to writer: inout ByteWriter) {
        switch deadline {
        case .after(let milliseconds):
            writer.bool(false)
            writer.varint(milliseconds)
        case .at(let time):
            writer.bool(true)
            writer.timestamp(time)
        }
    }

    static func decodeRecord(_ reader: inout ByteReader) throws(WireError) -> WorkflowCommand {
        let flags = try reader.flags(known: 0x1fff)
        let claim = try decodeCredential(flags, &reader)
        var want = StepRequest(claim, steps: [], childBoard: try flags.has(1) ? reader.name() : nil)
        guard flags.has(1) == (want.childBoard != nil), flags.has(2) || !flags.has(3) else {
            throw WireError("a field for the job's own board, or for no wait")
        }
        want.steps = try decodeSteps(&reader)
        want.isRace = flags.has(4)
        if flags.has(2) { want.wait = StepWait(try decodeNames(&reader), needsAll: flags.has(3)) }
        for offset in want.steps.indices where flags.has(5) { want.steps[offset].digest = try reader.varint() }
        if flags.has(6) { want.unhandled = try decodeNames(&reader) }
        guard flags.has(5) == want.steps.contains(where: { $0.digest != 0 }), flags.has(6) != want.unhandled.isEmpty else {
            throw WireError("a field for no digests, or for no unhandled steps")
        }
        want.recordsErrors = flags.has(7)
        for offset in want.steps.indices where flags.has(8) { want.steps[offset].runMilliseconds = try reader.varint32() }
        if flags.has(9) { want.handled = try decodeNames(&reader) }
        if flags.has(10) { want.hold = try reader.string() }
        guard flags.has(8) == want.steps.contains(where: { $0.runMilliseconds != 0 }), flags.has(9) != want.handled.isEmpty else {
            throw WireError("a field for no durations, or for no handled steps")
        }
        for offset in want.steps.indices where flags.has(11) { want.steps[offset].answer = try reader.answer() }
        if flags.has(12) { want.unread = try decodeNames(&reader, atMost: RequestBounds.unreadSteps) }
        guard flags.has(11) == want.steps.contains(where: { $0.answer != nil }), flags.has(12) != want.unread.isEmpty else {
            throw WireError("a field for no answers, or for no unread signals")
        }
        return .record(want)
    }

    static func decodeContinue(_ reader: inout ByteReader) throws(WireError) -> WorkflowCommand {
        let flags = try reader.flags(known: 0b11)
        let claim = try decodeCredential(flags, &reader)
        return .continueWith(
            claim, details: try reader.byteString(), unread: try decodeNames(&reader, atMost: RequestBounds.unreadSteps),
            recordsErrors: flags.has(1))
    }

    static func decodeWindUp(_ reader: inout ByteReader) throws(WireError) -> WorkflowCommand {
        let flags = try reader.flags(known: 0b111)
        return .windUp(
            try decodeCredential(flags, &reader), steps: try decodeSteps(&reader), hasEnded: flags.has(1),
            result: try flags.has(2) ? reader.byteString() : nil)
    }

    private static func decodeSteps(_ reader: inout ByteReader) throws(WireError) -> [NewStep] {
        var steps: [NewStep] = []
        for _ in 0..<(try reader.count(minimumSize: 2, maximum: RequestBounds.steps)) {
            steps.append(NewStep(try reader.name(), try decodeAction(&reader)))
        }
        return steps
    }

    private static func decodeNames(_ reader: inout ByteReader, atMost: Int = RequestBounds.steps) throws(WireError) -> [String] {
        var names: [String] = []
        for _ in 0..<(try reader.count(minimumSize: 1, maximum: atMost)) { names.append(try reader.name()) }
        return names
    }

    private static func decodeAction(_ reader: inout ByteReader) throws(WireError) -> NewStep.Action {
        switch try reader.tag("kind of step") as ActionTag {
        case .value: .value(try reader.byteString())
        case .error: .error(try reader.byteString())
        case .unstored: .unstored
        case .sleep: .sleep(try decodeDeadline(&reader))
        case .signal: .signal(try reader.name(), timeout: try reader.bool() ? decodeDeadline(&reader) : nil)
        case .child: try decodeChild(&reader)
        case .attempt:
            .attempt(
                of: try reader.name(), error: try reader.byteString(),
                delayMilliseconds: try reader.bool() ? reader.varint() : nil)
        }
    }

    private static func decodeChild(_ reader: inout ByteReader) throws(WireError) -> NewStep.Action {
        var job = try reader.newJob()
        let flags = try reader.flags(known: job.priority == .normal ? 0b11 : 0b1)
        job.namesNormalPriority = flags.has(1)
        return .child(job, isDetached: flags.has(0))
    }

    private static func decodeDeadline(_ reader: inout ByteReader) throws(WireError) -> StepDeadline {
        try reader.bool() ? .at(reader.timestamp()) : .after(milliseconds: reader.varint())
    }

    static func decodeSignal(_ reader: inout ByteReader) throws(WireError) -> WorkflowCommand {
        let flags = try reader.flags(known: 0b1)
        return .signal(
            board: try reader.name(), to: try flags.has(0) ? .key(reader.name()) : .job(reader.jobID()), name: try reader.name(),
            value: try reader.byteString())
    }

    static func decodeRestore(_ reader: inout ByteReader) throws(WireError) -> WorkflowCommand {
        let flags = try reader.flags(known: 0b111)
        guard !flags.has(1) || !flags.has(2) else { throw WireError("a restore both afresh and from a step") }
        let board = try reader.name()
        let job = try reader.jobID()
        let reset: StepReset = try flags.has(2) ? .fromStep(reader.name()) : flags.has(1) ? .afresh : .keepSteps
        return .restore(board: board, job: job, reset, revives: flags.has(0))
    }
}
