import BoardRules
import WireFormat

/// The steps and the wait of a record, for both readers.
extension OperationReader {
    // MARK: From a tree that has been checked

    func recording(in item: RequestJSON) throws -> OperationFields.Recording {
        var recording = OperationFields.Recording(childBoard: item.string("child_board"))
        recording.isRace = item.flag("first") ?? false
        recording.unhandled = item.strings("unhandled")
        recording.recordsErrors = item.flag("strict") ?? false
        recording.handled = item.strings("handled")
        recording.unread = item.strings("unread")
        recording.hold = item.string("hold")
        for (index, value) in (item.items("steps") ?? []).enumerated() {
            recording.steps.append(try step(RequestJSON(text: item.text, value: value)).step(at: index))
        }
        guard let wait = item.object("suspend") else { return recording }
        guard wait.has("all") != wait.has("any") else {
            throw Problem.invalid("\"suspend\" must have either all or any", key: "suspend")
        }
        recording.wait = StepWait(wait.strings(wait.has("all") ? "all" : "any"), needsAll: wait.has("all"))
        return recording
    }

    private func step(_ item: RequestJSON) throws -> StepFields {
        var fields = StepFields(name: item.string("name") ?? "")
        fields.kind = item.string("kind").flatMap { StepFields.Kind(rawValue: Spelling.word($0)) } ?? .value
        fields.value = item.jsonUnlessNull("value")
        fields.delay = item.number("delay_ms")
        fields.timeout = item.number("timeout_ms")
        fields.until = item.string("until").flatMap { RFC3339.parse($0) }
        fields.signal = item.string("signal")
        fields.isDetached = item.flag("detach")
        fields.digest = item.string("digest")
        fields.duration = item.number("duration_ms")
        fields.attemptOf = item.string("attempt_of")
        fields.answers = item.string("answers")
        fields.refuses = item.flag("refuses")
        fields.job = try item.object("job").flatMap { try newJobs($0).first }
        return fields
    }

    // MARK: Straight from the bytes

    private enum StepKey: String, CaseIterable {
        case name, value, kind, job, detach, signal, until, digest
        case delay = "delay_ms"
        case timeout = "timeout_ms"
        case duration = "duration_ms"
        case attemptOf = "attempt_of"

        static let all = allCases
        static let words = Vocabulary(all.map(\.rawValue))
    }

    private static let stepKinds = StepFields.Kind.allCases
    private static let stepKindWords = Vocabulary(stepKinds.map(\.rawValue))
    private static let waitKeys = Vocabulary(["all", "any"])

    func steps(_ cursor: inout JSONCursor) throws -> [NewStep] {
        // The general reader words the refusal, with the step's index.
        try cursor.array(Schemas.newSteps) { try step(&$0).step(at: 0) }
    }

    func wait(_ cursor: inout JSONCursor) throws -> StepWait {
        var wait = StepWait([])
        let seen = try cursor.object(Self.waitKeys) { cursor, index in
            wait = StepWait(try cursor.array(Schemas.awaitedSteps) { try $0.text(Schemas.name) }, needsAll: index == 0)
        }
        guard seen.nonzeroBitCount == 1 else { throw JSONCursor.Unusual() }
        return wait
    }

    private func step(_ cursor: inout JSONCursor) throws -> StepFields {
        var fields = StepFields()
        _ = try cursor.object(StepKey.words) { cursor, index in
            if cursor.takeNull() { return }
            switch StepKey.all[index] {
            case .name: fields.name = try cursor.text(Schemas.name)
            case .value: fields.value = try cursor.json(atMost: Schemas.limits.jsonBytes)
            case .kind: fields.kind = Self.stepKinds[try cursor.word(Self.stepKindWords)]
            case .job: fields.job = try newJob(&cursor)
            case .detach: fields.isDetached = try cursor.flag()
            case .signal: fields.signal = try cursor.text(Schemas.name)
            case .digest: fields.digest = try cursor.text(Schemas.stepDigest)
            case .until: fields.until = RFC3339.parse(try cursor.text(Schemas.moment))
            case .delay: fields.delay = try cursor.number(Schemas.delay)
            case .duration: fields.duration = try cursor.number(Schemas.delay)
            case .attemptOf: fields.attemptOf = try cursor.text(Schemas.name)
            case .timeout: fields.timeout = try cursor.number(Schemas.delay)
            }
        }
        guard !fields.name.isEmpty else { throw JSONCursor.Unusual() }
        return fields
    }
}
