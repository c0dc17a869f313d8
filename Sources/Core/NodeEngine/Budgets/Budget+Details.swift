/// What large details take, from format 6 on.
extension Budget {
    static let details = [backlog, unwrittenDetails, unreadDetails]

    package static let backlog = Budget(
        "backlog_bytes", per: .cluster, 1 << 50, .bytes,
        meaning:
            "Details of 1 KiB or more, of unfinished and trashed jobs (`backlog_bytes` in the cluster file).",
        whenExceeded: "Posts with such details are refused as `read_only` from 90 %, and follow-ups from 100 %.")

    package static let unwrittenDetails = Budget(
        "unwritten_details", per: .node, 64 << 20, .bytes, meaning: "Large details that wait to be written to their files.",
        whenExceeded: "A leader refuses more as `overloaded`. At twice as much, a follower falls behind.")

    package static let unreadDetails = Budget(
        "unread_details", per: .node, 64 << 20, .bytes,
        meaning: "Answers and finished jobs that wait for large details to be read from their files.",
        whenExceeded: "Claims on boards with such jobs, and reads of them, are refused as `overloaded`.")
}
