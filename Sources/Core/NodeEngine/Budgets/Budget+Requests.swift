import Consensus
import BoardRules
import WireFormat

/// What requests may take between their arrival and their answer.
extension Budget {
    static let requests = [
        waitingBytes, writesAwaitingTermStart, claimCopies, parkedRequests, parkedBytes, pendingReads, pendingReadBytes,
        listingsPerConnection,
        answerBytesPerTurn, scannedRecordsPerTurn, parkedAnswersPerTurn, digestRequests, outputRate,
    ]

    package static let waitingBytes = Budget(
        "waiting_bytes", per: .node, 16 << 20, .bytes, meaning: "Commands waiting to be proposed by the leader.",
        whenExceeded: "Writes are refused as `overloaded`.")

    package static let writesAwaitingTermStart = Budget(
        "writes_awaiting_term_start", per: .node, 10_000, .count,
        meaning: "Writes received before a new leader has committed its first entry.",
        whenExceeded: "Writes are refused as `overloaded`.")

    package static let claimCopies = Budget(
        "claim_copies", per: .node, 10_000, .count,
        meaning: "Retries waiting for the outcome of a claim in flight; at most 16 per claim.",
        whenExceeded: "The retry is refused as `overloaded`.")

    package static let parkedRequests = Budget(
        "parked_requests", per: .node, 100_000, .count, meaning: "Parked claims, waits and watches.",
        whenExceeded: "The request is refused as `overloaded`.")

    package static let parkedBytes = Budget(
        "parked_bytes", per: .node, 64 << 20, .bytes, meaning: "Memory used by parked claims, waits and watches.",
        whenExceeded: "The request is refused as `overloaded`; a claim with `names` already at half of it.")

    package static let pendingReads = Budget(
        "pending_reads", per: .node, 100_000, .count,
        meaning: "Reads and no-op writes in progress.",
        whenExceeded:
            "Requests from the client with the most unread responses are refused as `overloaded`; otherwise the new request is.")

    package static let pendingReadBytes = Budget(
        "pending_read_bytes", per: .node, 64 << 20, .bytes,
        meaning: "Memory used by reads and no-op writes in progress, excluding their responses.",
        whenExceeded: "The request is refused as `overloaded`.")

    package static let listingsPerConnection = Budget(
        "listings_per_connection", per: .connection, 64, .count, meaning: "List requests in progress.",
        whenExceeded: "The request is refused as `overloaded`.")

    package static let answerBytesPerTurn = Budget(
        "answer_bytes_per_turn", per: .turn, 1 << 20, .bytes,
        meaning: "Read responses and watch events; the response that crosses the limit is completed.",
        whenExceeded: "The rest is answered in later turns, round-robin by connection.")

    package static let scannedRecordsPerTurn = Budget(
        "scan_records_per_turn", per: .turn, 8192, .count, meaning: "Jobs and events scanned for read responses and watches.",
        whenExceeded: "The rest is answered in later turns, round-robin by connection.")

    package static let parkedAnswersPerTurn = Budget(
        "parked_answers_per_turn", per: .turn, 4096, .count,
        meaning: "Parked requests that are answered, time out, or are dropped with their connection.",
        whenExceeded: "The rest is answered in later turns.")

    package static let outputRate = Budget(
        "output_rate", per: .job, BoardLimits().outputBytesPerSecond, .bytes,
        meaning: "Output per second, after a burst of twice as much; a batch counts 1 KiB more.",
        whenExceeded: "The batch is refused as `overloaded`.")

    package static let digestRequests = Budget(
        "digest_requests", per: .node, 256, .count,
        meaning: "Requests waiting for the state digest, which is computed at most once per second.",
        whenExceeded: "The request is refused as `overloaded`.")
}
