import BoardRules

/// What one request or one turn may look at of what other clients have stored.
extension Budget {
    static let scans = [listScan, claimedJobs, nameRecords, heldClaims, bulkOperations, bulkChanges]

    package static let bulkOperations = Budget(
        "bulk_operations", per: .cluster, BoardLimits().bulkOperations, .count,
        meaning: "Bulk operations that run; the last 64 that have ended are remembered.",
        whenExceeded: "A new one is refused as `overloaded`.")

    package static let bulkChanges = Budget(
        "bulk_changes", per: .turn, BoardLimits().bulkChanges, .count,
        meaning:
            "Jobs that one step of a bulk operation changes. It looks at no more than `list_records`, and changes 200 while the "
            + "leader has other work.",
        whenExceeded: "The next step goes on.")

    package static let listScan = Budget(
        "list_records", per: .request, BoardLimits().pageScan, .count, meaning: "Records that one page of a listing looks at.",
        whenExceeded: "The page ends, perhaps short or empty, with a cursor from which the next one goes on.")

    package static let claimedJobs = Budget(
        "claimed_jobs_per_turn", per: .turn, 4096, .count,
        meaning: "Jobs that commands may take or look at in blocks that are on their way together; the last may lead past it.",
        whenExceeded: "Further commands wait for the blocks after them.")

    package static let nameRecords = Budget(
        "name_index_records", per: .turn, 2000, .count,
        meaning: "Records that are looked at to build the index that claims by name need.",
        whenExceeded: "The next turn goes on; claims by name on the board wait.")

    package static let heldClaims = Budget(
        "held_claims", per: .node, 10_000, .count,
        meaning: "Claims that wait for an index of names: those by name, and those on boards with paused names.",
        whenExceeded: "The claim is refused as `overloaded`.")
}
