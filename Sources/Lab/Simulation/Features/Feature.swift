import Consensus

/// A part of the product that only some runs reach. It counts as reached by what happened, not by what was drawn.
package enum Feature: String, Sendable, CaseIterable {
    /// Commands were applied, and the cluster never had the newest format.
    case olderFormat = "older_format"
    /// Commands were applied under an older format, and then under the newest.
    case upgrade
    /// All commands were applied under the newest format.
    case newestFormat = "newest_format"
    case members, groups, schedules, dependencies
    case claimsByName = "claims_by_name"
    case settings, bulk
    case idempotencyKeys = "idempotency_keys"
    case sessions
    case smallBudgets = "small_budgets"
    case memoryLimits = "memory_limits"
    case journals, results, exchanges, workflows, conversations
    case detailsFiles = "details_files"

    /// Whether the run of this seed tries to reach it.
    package func isDrawn(by seed: UInt64) -> Bool {
        let plan = FaultPlan(seed: seed)
        let workload = Workload(seed: seed, plan: plan)
        return switch self {
        case .olderFormat: plan.lastFormat < .newest
        case .upgrade: plan.firstFormat < plan.lastFormat
        case .newestFormat: plan.firstFormat == .newest
        case .members: plan.memberChangeEvery > 0
        case .groups, .schedules, .dependencies: workload.hasFlow
        case .claimsByName: workload.hasNames
        case .settings: workload.hasSettings
        case .bulk: workload.hasBulk
        case .idempotencyKeys: workload.hasIdempotencyKeys
        case .sessions: workload.hasSessions
        case .smallBudgets: plan.smallBudgets > 0
        case .memoryLimits: workload.memoryScale > 0
        case .journals: workload.hasJournals
        case .results: workload.hasResults
        case .exchanges: workload.hasExchanges
        case .workflows: workload.hasWorkflows
        case .conversations: workload.hasConversations
        case .detailsFiles: workload.hasSmallDetailsFiles
        }
    }

    func isReached(in run: Coverage) -> Bool {
        func met(_ points: CoveragePoint...) -> Bool { points.contains { run[$0] > 0 } }
        return switch self {
        case .olderFormat: met(.commandsInOlderFormats) && !met(.configurationsInNewestFormat)
        case .upgrade: met(.commandsInOlderFormats) && met(.commandsInNewestFormat)
        case .newestFormat: !met(.commandsInOlderFormats) && met(.commandsInNewestFormat)
        case .members: met(.jointConfigurations)
        case .groups: met(.groupsAtLimit)
        case .schedules: met(.scheduledRuns)
        case .dependencies: met(.dependantsClaimed, .dependantsTrashed)
        case .claimsByName: met(.claimsByName)
        case .settings: met(.settingsChanged)
        case .bulk: met(.bulkChanges)
        case .idempotencyKeys: met(.commandsWithKeys)
        case .sessions: met(.heartbeats)
        case .smallBudgets: met(.smallBudgets) && met(.requestsShed, .workDeferred)
        case .memoryLimits: met(.memoryShort)
        case .journals: met(.journalReads)
        case .results: met(.jobsCancelled, .runsTooLong, .checkpointsClaimed, .parentsRead, .finishedJobsRead)
        case .exchanges: met(.exchanges)
        case .workflows: met(.suspensions)
        case .conversations: met(.postsWithSignals)
        case .detailsFiles: met(.detailsRead)
        }
    }

    private func excludes(_ other: Feature) -> Bool {
        self == .olderFormat && [.upgrade, .newestFormat, .conversations].contains(other)
            || self == .upgrade && other == .newestFormat
    }

    /// Whether one run can reach both.
    package func canCombine(with other: Feature) -> Bool { !excludes(other) && !other.excludes(self) }
}
