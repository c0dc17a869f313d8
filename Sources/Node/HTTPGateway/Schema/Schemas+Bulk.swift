import BoardRules

/// The schemas of bulk operations.
extension Schemas {
    private static let rate = Schema.number(UInt64(limits.bulkRate.lowerBound)...UInt64(limits.bulkRate.upperBound))
    private static let action = Schema.word(BulkAction.plain.map(\.name) + ["set"])
    private static let filterOfAll = Schema.text(bytes: 0...limits.filterBytes)

    static let bulk = Schema.object([
        .required("action", action),
        .required(
            "filter", filterOfAll, "Conditions that must all hold. If empty, selects every job that the action applies to."),
        .optional("changes", set, "The changes to make, if the action is set."),
        .optional("limit", .number(1...largestNumber), "The maximum number of jobs to change, oldest first."),
        .optional("rate", rate, "The maximum number of jobs to change per second."),
        .optional("reason", .free(bytes: limits.reasonBytes)),
        .optional("who", name, "Who started the operation; informational."),
        .optional("with_dependants", .bool, "With restore or retry: also restores the jobs that were trashed because of these."),
        .optional("dry_run", .bool, "Count the matching jobs without changing them."),
        .optional("cursor", .text(bytes: 1...64), "Continues an incomplete dry run."),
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
            .required("examined", anyNumber, "The number of jobs examined so far."),
            .required("expected", anyNumber, "The estimated number of jobs to examine."),
            .required("matched", anyNumber), .required("changed", anyNumber),
            .required("skipped", anyNumber, "Jobs that matched but could not be changed."),
            .required("limit", .nullable(anyNumber)), .required("rate", .nullable(anyNumber)),
            .required("who", .nullable(name)), .required("reason", .nullable(anyText)), .required("started_on", moment),
            .required("ended_on", .nullable(moment)), .optional("with_dependants", .bool, "Omitted unless true."),
        ]))

    static let bulkOperations = Schema.object([
        .required("operations", .array(bulkOperation, count: 0...(limits.bulkOperations + limits.endedBulkOperations))),
        .required("position", anyNumber),
    ])

    static let bulkPreview = Schema.object([
        .required("examined", anyNumber), .required("expected", anyNumber), .required("matched", anyNumber),
        .required("skipped", anyNumber), .required("complete", .bool, "If false, repeat with the cursor and add up the counts."),
        .required("cursor", .nullable(anyText)),
        .required("position", anyNumber, "Jobs posted after this position were not examined."),
        .required("sample", .array(job, count: 0...BulkPreview.mostSamples), "The first jobs that would be changed."),
    ])
}
