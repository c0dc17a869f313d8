import BoardRules

/// What one request or one turn may look at of what other clients have stored.
extension Budget {
    static let scans = [listScan, claimedJobs, nameRecords, heldClaims, bulkOperations, bulkChanges]

    package static let bulkOperations = Budget(
        "bulk_operations", per: .cluster, BoardLimits().bulkOperations, .count,
        meaning: "Running bulk operations; the last 64 finished ones are also kept.",
        whenExceeded: "A new one is refused as `overloaded` once its board has used its share of a reserve.")

    package static let bulkChanges = Budget(
        "bulk_changes", per: .turn, BoardLimits().bulkChanges, .count,
        meaning:
            "Jobs changed by one step of a bulk operation; 200 while the leader is busy. A step scans at most "
            + "`list_records` jobs.",
        whenExceeded: "The operation continues in the next step.")

    package static let listScan = Budget(
        "list_records", per: .request, BoardLimits().pageScan, .count, meaning: "Records scanned for one page of a list.",
        whenExceeded: "The page ends early, possibly empty, with a cursor for the next page.")

    package static let claimedJobs = Budget(
        "claimed_jobs_per_turn", per: .turn, 4096, .count,
        meaning: "Jobs that the commands in all blocks in flight may claim or scan; the last command may cross the limit.",
        whenExceeded: "Further commands wait for a later block.")

    package static let nameRecords = Budget(
        "name_index_records", per: .turn, 2000, .count,
        meaning: "Records scanned to build the index for claims by name.",
        whenExceeded: "Indexing continues in the next turn; claims by name on that board wait.")

    package static let heldClaims = Budget(
        "held_claims", per: .node, 10_000, .count,
        meaning: "Claims waiting for a name index: claims by name, and claims on boards with paused names.",
        whenExceeded: "The claim is refused as `overloaded`.")
}
