import Consensus

/// The features that the clients and nodes of a run use. Each is drawn from the seed independently.
struct Workload {
    /// Groups, schedules and dependencies.
    let hasFlow: Bool
    /// Claims by name.
    let hasNames: Bool
    /// Pauses, settings of boards, keys of jobs and follow-up jobs.
    let hasSettings: Bool
    let hasBulk: Bool
    let hasIdempotencyKeys: Bool
    /// Sessions that own claims.
    let hasSessions: Bool
    /// Not 0: each node has a memory limit of its own, this many times 9 to 20 KiB. Under the smallest, few jobs are posted.
    let memoryScale: UInt64
    let hasJournals: Bool
    /// Most nodes' archives have small limits, each its own.
    let hasUnequalRetention: Bool
    /// The disks of the archives run short of space.
    let hasShortArchives: Bool
    /// Cancel, time limits, checkpoints, parents and jobs that leave the memory.
    let hasResults: Bool
    /// Exchanges beside single commands, callers' sessions and unstarted abandons.
    let hasExchanges: Bool
    /// Steps, sleeps, signals, children and hooks, beside a worker that knows none of them.
    let hasWorkflows: Bool
    /// Posts with a signal, requests and output, with followers and askers.
    let hasConversations: Bool
    /// Most details count as large, and their cache and files are tiny.
    let hasSmallDetailsFiles: Bool

    /// For a trial that brings its own client and limits.
    static let archiveOnly = Workload(
        hasFlow: false, hasNames: false, hasSettings: false, hasBulk: false, hasIdempotencyKeys: false, hasSessions: false,
        memoryScale: 0, hasJournals: true, hasUnequalRetention: false, hasShortArchives: false, hasResults: false,
        hasExchanges: false, hasWorkflows: false, hasConversations: false, hasSmallDetailsFiles: false)
}

extension Workload {
    init(seed: UInt64, plan: FaultPlan) {
        func has(_ feature: String, percent: UInt64) -> Bool { SplitMix64(seed: seed, for: feature, percent: percent) != nil }
        hasFlow = has("flow", percent: 30)
        hasNames = has("names", percent: 33)
        hasSettings = has("settings", percent: 33)
        hasBulk = has("bulk", percent: 33)
        hasIdempotencyKeys = has("idempotency keys", percent: 50)
        hasSessions = has("sessions", percent: 33)
        var memory = SplitMix64(seed: seed, for: "memory limits", percent: 33)
        // An engine that is short of memory logs what old formats lack.
        memoryScale = plan.hasOldData ? 0 : (memory?.below(4)).map { [1, 1, 2, 4][Int($0)] } ?? 0
        hasJournals = has("journals", percent: 50)
        hasUnequalRetention = has("retention", percent: 30) && hasJournals && plan.firstFormat >= .four
        hasShortArchives = has("short archives", percent: 40) && hasJournals && plan.firstFormat >= .four
        hasResults = has("results", percent: hasUnequalRetention || hasShortArchives ? 60 : 25)
        hasExchanges = has("exchanges", percent: 60)
        hasWorkflows = has("workflows", percent: 30)
        hasConversations = has("conversations", percent: 25) && plan.lastFormat >= .seven
        hasSmallDetailsFiles = has("details files", percent: 65)
    }
}
