import BoardRules
import WireFormat

/// A value in the JSON of a printed job.
struct ListedFields {
    /// For the times that a file lacks. Copies get their own.
    static let anyTime = JobTimestamp(milliseconds: 0)

    let value: JSONValue
    let text: [UInt8]

    var json: [UInt8] { Array(text[value.range]) }

    var id: JobID? { value.string.flatMap { JobID(spelled: $0) } }

    func without(_ keys: Set<String>) -> ListedFields {
        guard let members = value.members, members.contains(where: { keys.contains($0.name) }) else { return self }
        let rest = RowRules.object(members.filter { !keys.contains($0.name) }, of: text)
        return (try? JSONReader.read(rest, deepest: JSONSyntax.maxEnclosingDepth)).map { ListedFields(value: $0, text: rest) }
            ?? self
    }

    subscript(key: String) -> ListedFields? {
        value.members?.first { $0.name == key && !$0.value.isNull }.map { ListedFields(value: $0.value, text: text) }
    }

    func list(_ key: String) throws(JobboardError) -> [ListedFields] {
        guard let member = self[key] else { return [] }
        guard let items = member.value.items else { throw JobboardError(.invalidArgument, "\"\(key)\" must be an array") }
        return items.map { ListedFields(value: $0, text: text) }
    }

    func string(_ key: String) throws(JobboardError) -> String {
        guard let text = self[key]?.value.string else { throw Self.invalid(key) }
        return text
    }

    func number(_ key: String) -> UInt32 { UInt32(clamping: self[key]?.value.unsigned ?? 0) }
    func isTrue(_ key: String) -> Bool { self[key]?.json == Array("true".utf8) }
    func time(_ key: String) -> JobTimestamp? { self[key]?.value.string.flatMap { RFC3339.parse($0) } }

    func step() throws(JobboardError) -> JobStep {
        let kindName = try string("kind")
        let stateName = try string("state")
        guard let kind = JobStep.Kind.allCases.first(where: { $0.name == kindName }) else { throw Self.invalid("kind") }
        guard let state = JobStep.State.allCases.first(where: { $0.name == stateName }) else { throw Self.invalid("state") }
        var step = JobStep(try string("name"), kind, startedOn: time("started_on") ?? Self.anyTime)
        step.state = state
        step.value = self["value"]?.json ?? []
        step.endedOn = time("ended_on")
        step.order = number("order")
        step.race = UInt16(clamping: number("race"))
        step.runMilliseconds = number("duration_ms")
        step.digest = self["digest"]?.value.string.flatMap { UInt64($0, radix: 16) } ?? 0
        step.isUnhandled = isTrue("unhandled")
        step.isHandled = isTrue("handled")
        step.isLate = isTrue("late")
        if kind == .signal { step.subject = .signal(try string("signal")) }
        step.origin.request = self["request"]?.value.string
        if let name = self["attempt_of"]?.value.string { step.subject = .attempt(name) }
        guard self["until"] != nil || kind == .sleep else { return step }
        guard let until = time("until") else { throw Self.invalid("until") }
        step.until = until
        return step
    }

    /// Of a job.
    func signals() throws(JobboardError) -> [JobSignal] {
        try list("signals").map { (signal: ListedFields) throws(JobboardError) -> JobSignal in
            var read = JobSignal(try signal.string("name"), value: signal["value"]?.json ?? [], sentOn: Self.anyTime)
            read.origin.request = signal["request"]?.value.string
            return read
        }
    }

    /// Of a job.
    var errorRecording: ErrorRecording {
        if let reason = self["held"]?["reason"]?.value.string {
            return .held(WorkflowHold(reason: reason, since: Self.anyTime, count: 1))
        }
        return self["strict"].map { $0.value.string == "required" ? .required : .begun } ?? .off
    }

    private static func invalid(_ key: String) -> JobboardError {
        JobboardError(.invalidArgument, "a step or signal has no valid \"\(key)\"")
    }
}

extension Job {
    var printedJSON: [UInt8] {
        var writer = JSONWriter()
        writer.write(self, duplicate: false)
        writer.endLine()
        return writer.bytes
    }

    /// Reads as much of a printed job as a script can see in a check.
    init(listed text: [UInt8]) throws(JobboardError) {
        guard let value = try? JSONReader.read(text, deepest: JSONReader.maximumDepth + 8) else {
            throw JobboardError(.invalidArgument, "this is not JSON")
        }
        let job = ListedFields(value: value, text: text)
        guard let id = job["uuid"]?.value.string.flatMap({ JobID(spelled: $0) }), let name = job["name"]?.value.string,
            let state = job["state"]?.value.string.flatMap({ JobState(spelled: $0) })
        else { throw JobboardError(.invalidArgument, "this is no job that 'jobboard list' has printed") }
        let steps = try job.list("steps")
        guard job["omitted_steps"] == nil, !steps.contains(where: { $0.isTrue("referenced") }) else {
            throw JobboardError(.invalidArgument, "job \(id) has steps that the file lacks; list it with --with-steps")
        }
        var workflow = JobWorkflow.Values()
        for step in steps where !step.isTrue("late") { workflow.steps.append(try step.step()) }
        workflow.inbox = try job.signals()
        workflow.errorRecording = job.errorRecording
        let rare = RareFields.changing(nil) { fields in
            fields.lastProgress = job["last_progress"]?.json
            fields.traceparent = job["traceparent"]?.value.string
            fields.extras = JobExtras.changing(nil) { extras in
                extras.group = job["group"]?.value.string
                extras.scheduledFor = job.time("scheduled_for")
                extras.checkpoint = job["checkpoint"]?.json
            }
        }
        self.init(
            id: id, board: job["board"]?.value.string ?? "default", name: name, details: job["details"]?.json ?? [],
            priority: .normal, createdOn: ListedFields.anyTime, position: 0, state: state, lastModified: ListedFields.anyTime,
            claims: job.number("claims"), failures: job.number("failures"), rare: rare)
        changeWorkflow { $0 = workflow }
    }
}
