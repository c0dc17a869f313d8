/// The limits of log lines while the reader of standard error is slow, or while strangers cause them.
extension Budget {
    static let logs = [logLines, logBytes, strangerLines, strangerField]

    package static let logLines = Budget(
        "log_lines", per: .node, 4096, .count, meaning: "Log lines waiting to be written to standard error.",
        whenExceeded: "The line is dropped; a later line reports the count.")

    package static let logBytes = Budget(
        "log_bytes", per: .node, 1 << 20, .bytes, meaning: "Size of the log lines waiting to be written.",
        whenExceeded: "The line is dropped; a later line reports the count.")

    package static let strangerLines = Budget(
        "stranger_log_lines", per: .node, 5, .count,
        meaning: "Burst of log lines about one kind of client or unknown-peer error; then one per second.",
        whenExceeded: "The line is dropped; the next one reports the count.")

    package static let strangerField = Budget(
        "stranger_field_bytes", per: .node, 200, .bytes,
        meaning: "Length of a log field that contains untrusted input.", whenExceeded: "The field is truncated.")
}
