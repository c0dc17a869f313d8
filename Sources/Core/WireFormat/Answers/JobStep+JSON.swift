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
    ]).named("Step")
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
    ]).named("Signal")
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
