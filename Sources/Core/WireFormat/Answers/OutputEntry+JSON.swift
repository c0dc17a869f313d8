package import BoardRules

extension OutputEntry: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key(
            "kind", as: .word(Kind.allCases.map(\.name)),
            "void: earlier values were a failed attempt's. dropped: some may be missing."
        ) {
            $0.kind.name
        },
        .key("position", "Rises with each entry. To resume, pass it as after.") { $0.position },
        .ifSet("time") { $0.time },
        .ifSet("topic", as: Schemas.name, "Of a value or a void.") { $0.topic.isEmpty ? nil : $0.topic },
        .ifSet("step", as: .nullable(Schemas.name), "Of a value or a void; null outside steps.") {
            (entry: Self) -> String?? in entry.topic.isEmpty ? .none : .some(entry.step)
        },
        .ifSet("attempt", "Of that step, or else of the job.") { $0.kind == .value ? $0.attempt : nil },
        .ifSet("value") { $0.kind == .value ? RawJSON(bytes: $0.value) : nil },
        .ifSet("from", "A void covers the values of its topic and step from this position on.") {
            $0.kind == .void ? $0.from : nil
        },
        .ifSet("state", as: Schemas.state, "In the end: COMPLETE or TRASHED.") { $0.state?.name },
        .ifSet("successor", "In the end: the job that has taken over its unread signals.") { $0.successor },
    ]).named("OutputEntry")
}

extension OutputPage: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("entries", "May be empty although more follow. The last page ends with the kind end.") { $0.entries },
        .key("cursor", "Pass it as after to get the next page.") { $0.cursor },
    ])
}

extension RequestStatus: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("state", as: .word(State.allCases.map(\.name)), "unanswered: the job has ended or started again without an answer.")
        {
            $0.state.name
        },
        .key("job", "The job that was asked, or its successor.") { $0.job },
        .key("value", "The answer, or the reason for a refusal.") { RawJSON(bytes: $0.value) },
    ])
}
