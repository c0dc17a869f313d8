package import BoardRules

extension JobStep: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("name", as: Schemas.name) { $0.name },
        .key("kind", as: .word(Kind.allCases.map(\.name))) { $0.kind.name },
        .key("state", as: .word(State.allCases.map(\.name)), "A reopened step must be recorded again.") { $0.state.name },
        .key("value", "The result, the kept error, the signal's value, or the child's result or failure.") {
            RawJSON(bytes: $0.value)
        },
        .key("started_on") { $0.startedOn },
        .key("ended_on") { $0.endedOn },
        .ifSet("until", "When the sleep ends, or the wait times out.") { $0.until },
        .ifSet("signal", as: Schemas.name) { $0.signal },
        .ifSet("child") { $0.child },
        .ifSet("referenced", "True if the child's result is not in value. The job's steps route has it.") {
            $0.isReferenced ? true : nil
        },
        .ifSet("order", "Its place in the order in which the steps were settled.") { $0.order == 0 ? nil : Int($0.order) },
        .ifSet("digest", as: Schemas.stepDigest, "As it was recorded.") {
            $0.digest == 0 ? nil : Schemas.text(ofDigest: $0.digest)
        },
        .ifSet("race", "The same for all steps that were recorded together with first.") { $0.race == 0 ? nil : Int($0.race) },
        .ifSet("unhandled", "True if the job is known not to have handled its error.") { $0.isUnhandled ? true : nil },
        .ifSet("late", "True if it ended after its run was cancelled. The next run repeats it.") { $0.isLate ? true : nil },
        .ifSet("handled", "True if the job has begun another step after it got this error.") { $0.isHandled ? true : nil },
        .ifSet("duration_ms", "How long its function ran, if the worker has recorded it.") {
            $0.runMilliseconds == 0 ? nil : Int($0.runMilliseconds)
        },
        .ifSet("attempt_of", as: Schemas.name, "In the sleep after a failed attempt: that step. value is the error.") {
            $0.attemptOf
        },
        .ifSet("request", "The id of the request that the wait has taken, if its signal wants an answer.") { $0.request },
    ]).named("Step")
}

extension Schemas {
    package static let stepDigest = Schema.pattern("^[0-9a-f]{16}$", example: "9f86d081884c7d65") { text in
        UInt64(text, radix: 16).map { Schemas.text(ofDigest: $0) == text } ?? false
    }

    fileprivate static func text(ofDigest digest: UInt64) -> String {
        let digits = String(digest, radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }
}

extension JobLink: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("uuid") { $0.id },
        .key("board", as: Schemas.board) { $0.board },
    ]).named("JobLink")
}

extension JobSignal: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("name", as: Schemas.name) { $0.name },
        .key("value") { RawJSON(bytes: $0.value) },
        .key("sent_on") { $0.sentOn },
        .ifSet("request", "Its id, if it wants an answer.") { $0.request },
    ]).named("Signal")
}

extension WorkflowHold: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("reason") { $0.reason },
        .key("since") { $0.since },
        .key("count", "How often in a row the job was held.") { Int($0.count) },
    ]).named("Hold")
}

extension JobSuspension: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("since") { $0.since },
        .key("step", "The first of the pending steps that the job waits for.") { $0.step },
        .key("count", "How many steps it still waits for.") { $0.count },
        .key("all", "If false, any one of them wakes the job.") { $0.needsAll },
    ]).named("Suspension")
}

extension JSONWritable {
    var jsonText: [UInt8] {
        var writer = JSONWriter()
        writer.write(self)
        return writer.bytes
    }
}
