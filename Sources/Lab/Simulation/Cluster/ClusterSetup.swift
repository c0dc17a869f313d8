import BoardRules
import Consensus
import NodeEngine

/// How a simulated cluster is configured; fixed for a whole run.
struct ClusterSetup {
    let voters: [NodeID]
    let workload: Workload
    var settings: EngineSettings
    var segmentBytes: UInt64
    let sessionTTL: UInt32

    init(nodes count: Int, workload: Workload, plan: FaultPlan, _ random: inout SplitMix64) {
        self.workload = workload
        voters = (1...UInt64(count)).map { NodeID($0) }
        var settings = EngineSettings(
            cluster: "simulated", clientAddresses: Dictionary(uniqueKeysWithValues: voters.map { ($0, "\($0)") }))
        // Tiny limits, so that every run has full blocks, evicted cache entries and reads from disk.
        settings.batchCommands = 4
        settings.replica.cacheBytes = 4 << 10
        settings.replica.appendBytes = 2 << 10
        settings.rememberedEvents = random.below(2) == 0 ? 64 : 100_000
        if workload.hasJournals { settings.rememberedEvents = SimulatedArchive.rememberedEvents }
        settings.snapshotBytes = (1 << 10) << random.below(5)
        settings.archiveInterval = 100
        settings.erasurePause = 3000
        if workload.hasJournals, random.below(2) == 0 { settings.archiveQueueBytes = 256 << Int(random.below(8)) }
        // In format 3, a floor would take the place of a tombstone, and delete other jobs too.
        if plan.firstFormat >= .four {
            settings.limits.tombstones = 1
            settings.limits.listedPurges = 1 << Int(random.below(8))
        }
        settings.leastMovedResult = 1
        settings.limits.timersPerBlock = 4
        settings.limits.dependantsPerBlock = 2
        settings.limits.windUpMilliseconds = 800
        // Dead clients leave sessions behind and hostile clients open more. A full table would refuse new sessions.
        settings.limits.sessions = 200
        settings.limits.namesAtOnce = Int(random.below(4))
        settings.nameRecords = 1 + Int(random.below(3))
        // A third of the runs put off snapshots. A draw of its own would change the run of every seed.
        if settings.nameRecords == 1 {
            settings.backlog.bytes = 2 << 10
            settings.backlog.minBlockBytes = 0
        }
        // No key gets old enough in a run to be forgotten.
        settings.limits.idempotencyKeys = 8 << Int(random.below(7))
        settings.limits.bulkChanges = 1 + Int(random.below(4))
        // They take memory, of which some nodes have little.
        settings.limits.bulkOperations = 6
        settings.limits.endedBulkOperations = 2
        if workload.hasExchanges, random.below(3) == 0 {
            settings.limits.exchangeBytes = 300 << Int(random.below(4))
            settings.limits.exchangeKeptBytes = 400
        }
        // Half of the children's results are referenced.
        if workload.hasWorkflows { settings.limits.copiedResultBytes = 3 }
        if workload.hasConversations, random.below(3) == 0 {
            settings.limits.jobOutputBytes = 600
            settings.limits.outputBytes = 1000 << Int(random.below(3))
            settings.limits.outputBytesPerSecond = 60_000
        }
        if plan.smallBudgets > 0 { settings.drawSmallBudgets(from: plan.smallBudgets) }
        self.settings = settings
        segmentBytes = random.below(2) == 0 ? 16 << 10 : 64 << 10
        sessionTTL = random.below(4) == 0 ? 4000 : 60_000
    }
}
