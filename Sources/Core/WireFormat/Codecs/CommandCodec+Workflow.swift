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
    }

    static func tag(_ command: WorkflowCommand) -> Tag {
        switch command {
        case .record: .record
        case .signal: .signal
        case .restore: .restoreSteps
        }
    }

    static func append(_ command: WorkflowCommand, to writer: inout ByteWriter) {
        switch command {
        case .record(let want):
            let flags = flag(want.childBoard != nil, 1) | flag(want.wait != nil, 2) | flag(want.wait?.needsAll == true, 3)
            append(want.claim, flags, to: &writer)
            if let board = want.childBoard { writer.string(board) }
            writer.varint(UInt64(want.steps.count))
            for step in want.steps { append(step, to: &writer) }
            guard let wait = want.wait else { return }
            writer.varint(UInt64(wait.names.count))
            for name in wait.names { writer.string(name) }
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
            let step: String? = if case .fromStep(let name) = reset { name } else { nil }
            writer.varint(flag(revives, 0) | flag(reset == .afresh, 1) | flag(step != nil, 2))
            writer.string(board)
            writer.jobID(job)
            if let step { writer.string(step) }
        }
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
            writer.bool(isDetached)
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
        let flags = try reader.flags(known: 0b1111)
        let claim = try decodeCredential(flags, &reader)
        var want = StepRequest(claim, steps: [], childBoard: try flags.has(1) ? reader.name() : nil)
        guard flags.has(1) == (want.childBoard != nil), flags.has(2) || !flags.has(3) else {
            throw WireError("a field for the job's own board, or for no wait")
        }
        for _ in 0..<(try reader.count(minimumSize: 2, maximum: RequestBounds.steps)) {
            want.steps.append(NewStep(try reader.name(), try decodeAction(&reader)))
        }
        guard flags.has(2) else { return .record(want) }
        var names: [String] = []
        for _ in 0..<(try reader.count(minimumSize: 1, maximum: RequestBounds.steps)) { names.append(try reader.name()) }
        want.wait = StepWait(names, needsAll: flags.has(3))
        return .record(want)
    }

    private static func decodeAction(_ reader: inout ByteReader) throws(WireError) -> NewStep.Action {
        switch try reader.tag("kind of step") as ActionTag {
        case .value: .value(try reader.byteString())
        case .error: .error(try reader.byteString())
        case .unstored: .unstored
        case .sleep: .sleep(try decodeDeadline(&reader))
        case .signal: .signal(try reader.name(), timeout: try reader.bool() ? decodeDeadline(&reader) : nil)
        case .child: .child(try reader.newJob(), isDetached: try reader.bool())
        }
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
        let (board, job) = (try reader.name(), try reader.jobID())
        let reset: StepReset = try flags.has(2) ? .fromStep(reader.name()) : flags.has(1) ? .afresh : .keepSteps
        return .restore(board: board, job: job, reset, revives: flags.has(0))
    }
}
