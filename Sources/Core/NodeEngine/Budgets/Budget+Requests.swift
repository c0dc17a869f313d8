import Consensus
import BoardRules
import WireFormat

/// What requests may take between their arrival and their answer.
extension Budget {
    static let requests = [
        waitingBytes, writesAwaitingTermStart, claimCopies, parkedRequests, parkedBytes, pendingReads, pendingReadBytes,
        listingsPerConnection,
        answerBytesPerTurn, scannedRecordsPerTurn, parkedAnswersPerTurn, digestRequests,
    ]

    package static let waitingBytes = Budget(
        "waiting_bytes", per: .node, 16 << 20, .bytes, meaning: "Commands that wait at the leader to be proposed.",
        whenExceeded: "Writes are refused as `overloaded`.")

    package static let writesAwaitingTermStart = Budget(
        "writes_awaiting_term_start", per: .node, 10_000, .count,
        meaning: "Writes that came before a new leader's first entry was committed.",
        whenExceeded: "Writes are refused as `overloaded`.")

    package static let claimCopies = Budget(
        "claim_copies", per: .node, 10_000, .count,
        meaning: "Copies of claims that wait for the outcome of the one that is in flight; at most 16 of one claim.",
        whenExceeded: "The copy is refused as `overloaded`.")

    package static let parkedRequests = Budget(
        "parked_requests", per: .node, 100_000, .count, meaning: "Parked claims, waits and watches.",
        whenExceeded: "The request is refused as `overloaded`.")

    package static let parkedBytes = Budget(
        "parked_bytes", per: .node, 64 << 20, .bytes, meaning: "What parked claims, waits and watches take.",
        whenExceeded: "The request is refused as `overloaded`.")

    package static let pendingReads = Budget(
        "pending_reads", per: .node, 100_000, .count,
        meaning: "Reads, and writes that change nothing, from their arrival to their answer.",
        whenExceeded: "Those of the client that leaves most answers unread are refused as `overloaded`, else the request is.")

    package static let pendingReadBytes = Budget(
        "pending_read_bytes", per: .node, 64 << 20, .bytes, meaning: "What those requests take, without their answers.",
        whenExceeded: "The request is refused as `overloaded`.")

    package static let listingsPerConnection = Budget(
        "listings_per_connection", per: .connection, 64, .count, meaning: "Listings that are not answered yet.",
        whenExceeded: "The listing is refused as `overloaded`.")

    package static let answerBytesPerTurn = Budget(
        "answer_bytes_per_turn", per: .turn, 1 << 20, .bytes,
        meaning: "Answers to reads and events for watches; what is in flight when it is used up is finished.",
        whenExceeded: "The rest is answered in following turns, one connection after another.")

    package static let scannedRecordsPerTurn = Budget(
        "scan_records_per_turn", per: .turn, 8192, .count, meaning: "Jobs and events that are looked at for such answers.",
        whenExceeded: "The rest is answered in following turns, one connection after another.")

    package static let parkedAnswersPerTurn = Budget(
        "parked_answers_per_turn", per: .turn, 4096, .count,
        meaning: "Parked requests that are answered, or whose time is up, or whose connection was closed.",
        whenExceeded: "The rest is answered in following turns.")

    package static let digestRequests = Budget(
        "digest_requests", per: .node, 256, .count,
        meaning: "Requests that wait for the digest of the whole state, which is computed once a second at most.",
        whenExceeded: "The request is refused as `overloaded`.")
}
