import BoardRules
import Consensus
import NodeEngine
import NodeStorage

/// The details files of a simulated node. They are on the same disk as its log.
struct SimulatedDetails {
    /// The two threads of a real node. Each keeps its order.
    enum Lane: Int { case writing, reading }

    /// Nil while the node is down.
    var service: DetailsService?
    /// By lane.
    var queues: [[DetailsWork]] = [[], []]
    var random: SplitMix64
    /// A fault has taken records, which the node may not have fetched again.
    private(set) var mayLack = false
    /// Its disk has been full, so it may install a snapshot before it has the details, until it has fetched them.
    var wasFull = false
    private(set) var hasPutOffCopies = false
    /// The engine was last told that the disk is full.
    var isReportedFull = false
    /// A start would replay no entry up to this one, so its details count only if a file has them.
    var replaysAfter: LogIndex = 0
    /// The files that were corrupted, until the node has removed them.
    var corruptFiles: Set<String> = []
    /// It has fetched a snapshot or lost records, and can't get those whose jobs have ended on its peers.
    var mayLackEnded = false
    /// The keys that each of its snapshots needs.
    var promised: [LogIndex: [UInt64]] = [:]

    init(seed: UInt64, node: NodeID) { random = SplitMix64(seed: seed, for: "details \(node)") }

    mutating func lose() {
        mayLack = true
        mayLackEnded = true
        promised = [:]
    }

    /// Unlike a loss, this is no excuse for a job that too few disks have.
    mutating func putOffCopies() {
        hasPutOffCopies = true
        mayLackEnded = true
        promised = [:]
    }

    var isWhole: Bool { !mayLack && !hasPutOffCopies }

    /// The node knows of nothing that it lacks. `files`: those in its folder.
    mutating func settle(files: [String]) {
        corruptFiles.formIntersection(files)
        hasPutOffCopies = false
        if corruptFiles.isEmpty { mayLack = false }
    }
}

extension EngineSettings {
    /// Tiny sizes, so that a short run spills, reads, compacts and scrubs.
    mutating func drawSmallDetails(_ random: inout SplitMix64) {
        limits.largeDetailsBytes = [1, 12, 100][Int(random.below(3))]
        details.cacheBytes = [0, 300, 4 << 10][Int(random.below(3))]
        details.fileBytes = 512 << Int(random.below(5))
        details.batchBytes = 64 << Int(random.below(7))
        details.slackBytes = random.below(2) << 11
        details.scrubRate = 16
        details.countAsMemory = random.below(2) == 0
        if random.below(3) == 0 {
            details.unwrittenBytes = 4 << 10
            details.unreadBytes = 8 << 10
        }
    }
}
