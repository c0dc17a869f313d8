import Consensus
import BoardState
import WireFormat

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
            report.reading(.journalReads, used: archiveRequests.runningCount, limit: settings.journalReads),
            report.reading(.journalHistories, used: archiveRequests.historyCount, limit: settings.journalHistories),
            report.reading(.heldClaims, used: leader.claims.awaitingIndex.count, limit: settings.heldClaims),
            report.reading(.noOpAnswers, used: leader.noOpAnswers.count, limit: settings.noOpAnswers),
            report.reading(.clusterSessions, used: state.machine.sessionCount, limit: state.machine.limits.sessions),
            report.reading(
                .owningSessions, used: state.machine.owningSessionCount, limit: state.machine.limits.owningSessions),
            report.reading(.entities, used: state.machine.entityCount, limit: state.machine.limits.entities),
            report.reading(.entityBytes, used: state.machine.entityBytes, limit: state.machine.limits.entityBytes),
            report.reading(.retainedBytes, used: state.machine.retainedBytes, limit: state.machine.limits.retainedBytes),
            report.reading(
                .idempotencyKeys, used: state.machine.fullestKeyTable.count, limit: state.machine.limits.idempotencyKeys),
            report.reading(
                .idempotencyBytes, used: state.machine.fullestKeyTable.bytes, limit: state.machine.limits.idempotencyBytes),
            report.reading(.jobs, used: state.machine.jobCount, limit: state.machine.limits.jobs),
            report.reading(.boards, used: state.machine.boardCount, limit: state.machine.limits.boards),
            report.reading(
                .boardsWithSettings, used: state.machine.policyCount, limit: state.machine.limits.boardsWithPolicy),
            report.reading(
                .rememberedJobs, used: state.machine.ownMemoryJobs, limit: state.machine.limits.ownCompletedJobs),
            report.reading(
                .bulkOperations, used: state.machine.runningBulkOperations, limit: state.machine.limits.bulkOperations),
            report.reading(.pinnedJobs, used: state.machine.maxPinnedJobs, limit: state.machine.limits.pinnedJobs),
            report.reading(.groups, used: state.machine.groupCount, limit: state.machine.limits.groups),
            report.reading(.schedules, used: state.machine.scheduleCount, limit: state.machine.limits.schedules),
            report.reading(.timedKeys, used: state.machine.timedKeyCount, limit: state.machine.limits.timedKeys),
            report.reading(
                .memory, used: countedBytes,
                limit: Int(clamping: replica.clusterMemory ?? settings.replica.memoryBytes)),
        ]
    }

    var detailsReadings: [BudgetReading] {
        let limit = settings.details.limit > 0 ? Int(clamping: settings.details.limit) : Budget.backlog.limit
        return [
            report.reading(.backlog, used: state.machine.largeDetailsBytes, limit: limit),
            report.reading(.unwrittenDetails, used: details.cache.unwrittenBytes, limit: settings.details.unwrittenBytes),
            report.reading(.unreadDetails, used: unreadDetailsBytes, limit: settings.details.unreadBytes),
        ]
    }
}
