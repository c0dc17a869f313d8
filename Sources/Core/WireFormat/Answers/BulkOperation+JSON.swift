package import BoardRules

extension BulkOperation: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("id") { $0.id },
        .key("board", as: Schemas.board) { $0.request.board },
        .key("action", as: Schemas.bulkAction) { $0.request.action.name },
        .key("filter", as: Schemas.filterOfAll) { $0.request.filter.description },
        .key("changes") { if case .set(let changes) = $0.request.action { changes } else { JobChanges?.none } },
        .key("state", as: .word(State.allCases.map(\.name))) { $0.state.name },
        .key("examined", "The number of jobs examined so far.") { $0.examined },
        .key("expected", "The estimated number of jobs to examine.") { $0.expected },
        .key("matched") { $0.matched },
        .key("changed") { $0.changed },
        .key("skipped", "Jobs that matched but could not be changed.") { $0.skipped },
        .key("limit") { $0.request.maxJobs },
        .key("rate") { $0.request.perSecond },
        .key("who", as: Schemas.name) { $0.request.worker },
        .key("reason") { $0.request.reason },
        .key("started_on") { $0.startedOn },
        .key("ended_on") { $0.endedOn },
        .ifSet("with_dependants", "Omitted unless true.") { $0.request.includesDependants ? true : nil },
        .lostRanges { $0.lostRanges },
        .keys(of: BulkNotices.jsonTable) { $0.notices },
        .ifSet("partly_checked", "True if the check before the start has not seen all jobs. A dry run does.") {
            $0.notices.isPartial ? true : nil
        },
    ]).named("BulkOperation")
}

extension JobChanges: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("priority", as: Schemas.priority) { $0.priority?.name },
        .key("not_before") { $0.notBefore },
        .key("tags", as: Schemas.tags) { $0.tags },
        .key("max_failures") { $0.failureLimit },
    ])
}

extension BulkPreview: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("examined") { $0.examined },
        .key("expected") { $0.expected },
        .key("matched") { $0.matched },
        .key("skipped") { $0.skipped },
        .key("complete", "If false, repeat with the cursor and add up the counts.") { $0.cursor == nil },
        .key("cursor") { $0.cursor?.text },
        .key("position", "Jobs posted after this position were not examined.") { $0.position },
        .key("sample", as: .array(Schemas.job, count: 0...maxSamples), "The first jobs that would be changed.") { $0.sample },
        .lostRanges { $0.lostRanges },
        .keys(of: BulkNotices.jsonTable) { $0.notices },
    ])
}

extension BulkNotices: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .ifSet("warnings", "In a dry run and at the start: the first ten of each kind that single jobs would get.") {
            $0.warnings.unlessEmpty
        },
        .ifSet("refusals", "The same for the reasons why jobs are skipped.") { $0.refusals.unlessEmpty },
    ])
}

extension BulkNotice: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("uuid", as: Schemas.uuid) { $0.job },
        .key("kind", "An error's code, or compensated, called_again, replaced, step, key, needed or copy. More may be added.") {
            $0.kind
        },
        .key("text") { $0.text },
        .key("more", "The number of notices of this kind that were left out after this one.") { $0.more },
    ]).named("BulkNotice")
}
