package import BoardRules

extension JobEvent: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("position") { $0.position },
        .key("event", as: Schemas.eventKind) { $0.kind.name },
        .key("at") { $0.time },
        .key("board", as: Schemas.board) { $0.board },
        .key("uuid", "Null for an event of the whole board.") { $0.job },
        .key("job", "The same as uuid.") { $0.job },
        .key("name", as: Schemas.name) { $0.name },
        .key("owner", as: Schemas.name) { $0.owner },
        .key("fence") { $0.fence },
        .key("failure") { $0.failure },
        .ifSet("group", as: Schemas.group, "The job's group, or the group that was paused or resumed.") { $0.group },
        .ifSet("tags", "The job's tags.") { $0.tags.isEmpty ? nil : $0.tags },
        .ifSet("step", "The steps that were recorded, waited for or settled.") { $0.step },
        .ifSet("in", "For a pause or resume: whether it affects posts.") { $0.flow?.contains(.posts) },
        .ifSet("out", "For a pause or resume: whether it affects claims.") { $0.flow?.contains(.claims) },
        .ifSet("bulk", "The bulk operation that caused the event, or that started or ended.") { $0.bulk },
        .key("cursor", "Pass it to continue after this event.") { $0.cursor.text },
    ]).named("Event")
}
