/// What clients that take backups can use of a node.
extension Budget {
    static let backups = [openBackups, backupIdleTime]

    package static let openBackups = Budget(
        "open_backups", per: .node, 4, .count,
        meaning: "Backups being read from the node. Each holds the log's files open, and about 2 MiB of its own data.",
        whenExceeded: "One that has been idle for 10 s is closed; otherwise the request is refused as `overloaded`.")

    package static let backupIdleTime = Budget(
        "backup_idle_time", per: .request, 600_000, .milliseconds,
        meaning: "Time between two requests for pieces of a backup.", whenExceeded: "The backup is closed.")
}
