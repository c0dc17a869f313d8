import BoardRules

/// The schemas of bulk operations.
extension Schemas {
    private static let rate = Schema.number(UInt64(limits.bulkRate.lowerBound)...UInt64(limits.bulkRate.upperBound))
    private static let action = Schema.word(BulkAction.plain.map(\.name) + ["set"])
    private static let filterOfAll = Schema.text(bytes: 0...limits.filterBytes)

    static let bulk = Schema.object([
        .required("action", action),
        .required("filter", filterOfAll, "Conditions that all must hold. Empty: all jobs that the action can change."),
        .optional("changes", set, "What to change; for the action set."),
        .optional("limit", .number(1...largestNumber), "The most jobs to change, the oldest first."),
        .optional("rate", rate, "The most jobs to change in a second."),
        .optional("reason", .free(bytes: limits.reasonBytes)), .optional("who", name, "Who asks, for people."),
        .optional("dry_run", .bool, "Only count what matches."),
        .optional("cursor", .text(bytes: 1...64), "Where a dry run goes on that was not complete."),
    ])

    static let bulkOperation = Schema.named(
        "BulkOperation",
        .object([
            .required("id", anyNumber), .required("board", board), .required("action", action),
            .required("filter", filterOfAll),
            .required(
                "changes",
                .nullable(
                    .object([
                        .required("priority", .nullable(priority)), .required("not_before", .nullable(moment)),
                        .required("tags", .nullable(tags)), .required("max_failures", .nullable(anyNumber)),
                    ]))),
            .required("state", .word(BulkOperation.State.allCases.map(\.name))),
            .required("examined", anyNumber, "How many jobs it has looked at."),
            .required("expected", anyNumber, "About how many it has to look at."),
            .required("matched", anyNumber), .required("changed", anyNumber),
            .required("skipped", anyNumber, "These match and could not be changed."),
            .required("limit", .nullable(anyNumber)), .required("rate", .nullable(anyNumber)),
            .required("who", .nullable(name)), .required("reason", .nullable(anyText)), .required("started_on", moment),
            .required("ended_on", .nullable(moment)),
        ]))

    static let bulkOperations = Schema.object([
        .required("operations", .array(bulkOperation, count: 0...(limits.bulkOperations + limits.endedBulkOperations))),
        .required("position", anyNumber),
    ])

    static let bulkPreview = Schema.object([
        .required("examined", anyNumber), .required("expected", anyNumber), .required("matched", anyNumber),
        .required("skipped", anyNumber), .required("complete", .bool, "False: ask again with the cursor, and add up the counts."),
        .required("cursor", .nullable(anyText)),
        .required("position", anyNumber, "Jobs that were posted after it were not looked at."),
        .required("sample", .array(job, count: 0...BulkPreview.mostSamples), "The first jobs that would be changed."),
    ])
}
