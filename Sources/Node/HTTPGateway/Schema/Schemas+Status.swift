/// The schema of a node's status. What only operators' tools read is left open.
extension Schemas {
    private static func statusFields(_ names: String, _ schema: Schema) -> [Schema.Field] {
        names.split(separator: " ").map { Schema.Field.required(String($0), schema) }
    }

    private static let statusDetails: [[Schema.Field]] = [
        statusFields("cluster role headroom cluster_headroom", anyText),
        statusFields("node term last_index commit applied position snapshot_index", anyNumber),
        statusFields("raw_bytes stored_bytes disk_bytes syncs sync_p99_microseconds", anyNumber),
        statusFields("unclaimed claimed complete trashed", anyNumber), statusFields("read_only short_of_memory", .bool),
        statusFields("members repair budgets leader_changes", json),
        ["security", "member_change", "clocks"].map { Schema.Field.optional($0, json) },
    ]
    private static let statusFacts: [Schema.Field] = [
        .required("leader", .nullable(anyNumber)), .required("snapshot_digest", .nullable(anyText)),
        .optional("format", anyNumber, "Omitted for format 1."), .optional("voter", .bool, "Omitted unless false."),
        .optional("log_time_ahead_ms", anyNumber), .optional("generation", json), .optional("last_backup", moment),
        .required("history", .nullable(anyText), "The cluster's history, as in Jobboard-Cluster; null until the node knows it."),
        .required("rivals", .array(anyNumber, count: 0...(.max)), "Nodes of another history that this one has just met."),
        .optional("finished_since", moment, "The node has on disk all jobs that were consumed since then."),
    ]
    static let status = Schema.named("NodeStatus", .object(statusDetails.flatMap { $0 } + statusFacts))
}
