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

extension Engine {
    /// How much of the budgets that the engine keeps is in use. Those of sockets and threads are added by the caller that runs
    /// it.
    var budgetReadings: [BudgetReading] {
        [
            report.reading(.waitingBytes, used: leader.writes.waitingBytes, limit: settings.waitingLimit),
            report.reading(
                .writesAwaitingTermStart, used: leader.writes.awaitingTermStart.count, limit: settings.writesAwaitingTermStart),
            report.reading(.claimCopies, used: leader.claims.copies.copyCount, limit: settings.claimCopies),
            report.reading(.parkedRequests, used: parkedCount, limit: settings.parkedRequests),
            report.reading(.parkedBytes, used: parkedBytes, limit: settings.parkedBytes),
            report.reading(.pendingReads, used: reads.count, limit: settings.pendingReads),
            report.reading(.pendingReadBytes, used: reads.byteCount, limit: settings.pendingReadBytes),
            report.reading(.digestRequests, used: reads.digests.count, limit: settings.digestRequests),
            report.reading(.journalReads, used: parked.journal.runningCount, limit: settings.journalReads),
            report.reading(.journalHistories, used: parked.journal.historyCount, limit: settings.journalHistories),
            report.reading(.heldClaims, used: leader.claims.held.count, limit: settings.heldClaims),
            report.reading(.noOpAnswers, used: leader.noOpAnswers.count, limit: settings.noOpAnswers),
            report.reading(.clusterSessions, used: state.machine.sessionCount, limit: state.machine.limits.sessions),
            report.reading(
                .owningSessions, used: state.machine.owningSessionCount, limit: state.machine.limits.owningSessions),
            report.reading(.entities, used: state.machine.entityCount, limit: state.machine.limits.entities),
            report.reading(.entityBytes, used: state.machine.entityBytes, limit: state.machine.limits.entityBytes),
            report.reading(.retainedBytes, used: state.machine.retainedBytes, limit: state.machine.limits.retainedBytes),
            report.reading(
                .idempotencyKeys, used: state.machine.idempotencyKeyCount, limit: state.machine.limits.idempotencyKeys),
            report.reading(.idempotencyBytes, used: state.machine.idempotencyBytes, limit: state.machine.limits.idempotencyBytes),
            report.reading(.jobs, used: state.machine.jobCount, limit: state.machine.limits.jobs),
            report.reading(.boards, used: state.machine.boardCount, limit: state.machine.limits.boards),
            report.reading(
                .boardsWithSettings, used: state.machine.policyCount, limit: state.machine.limits.boardsWithPolicy),
            report.reading(
                .rememberedJobs, used: state.machine.ownMemoryJobs, limit: state.machine.limits.ownCompletedJobs),
            report.reading(
                .bulkOperations, used: state.machine.runningBulkOperations, limit: state.machine.limits.bulkOperations),
            report.reading(.timedKeys, used: state.machine.timedKeyCount, limit: state.machine.limits.timedKeys),
            report.reading(
                .memory, used: state.machine.accountedBytes,
                limit: Int(clamping: replica.clusterMemory ?? settings.replica.memoryBytes)),
        ]
    }
}
