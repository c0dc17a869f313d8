package import Consensus
package import BoardRules
import WireFormat

/// The configuration of one node.
package struct EngineSettings: Sendable {
    package var replica = ReplicaSettings()
    package var limits = BoardLimits()
    /// Requests can move the node's clock ahead. It then never has a peer.
    package var hasTestClock = false
    /// A block is sealed at this many bytes even while the disk is busy.
    package var batchBytes = 256 << 10
    /// A block is sealed at this many commands.
    package var batchCommands = 4096
    /// A block is sealed when its claims can take this many jobs. Also the limit for all proposed blocks together.
    package var claimedJobs = Budget.claimedJobs.limit
    /// Blocks that are proposed and not yet committed, at most.
    package var uncommittedBlocks: UInt64 = 64
    /// Bytes of commands that wait to be proposed, at most; then writes are refused as `overloaded`. See `waitingLimit`.
    package var waitingBytes = Budget.waitingBytes.limit
    /// The largest command in the log's encoding. A request's frame can't hold a larger one.
    package var largestCommand = Framing.maximumClientFrame
    /// Writes that await the first committed entry of a leader's term, at most; then `overloaded`.
    package var writesAwaitingTermStart = Budget.writesAwaitingTermStart.limit
    /// Copies of claims that wait for the outcome of the original, at most.
    package var claimCopies = Budget.claimCopies.limit
    /// Requests parked at this node (claims, waits, watches), at most; then `overloaded`.
    package var parkedRequests = Budget.parkedRequests.limit
    package var parkedBytes = Budget.parkedBytes.limit
    /// Reads that have arrived and are not answered, at most.
    package var pendingReads = Budget.pendingReads.limit
    package var pendingReadBytes = Budget.pendingReadBytes.limit
    /// Listings among them, for each connection.
    package var listingsPerConnection = Budget.listingsPerConnection.limit
    /// Bytes of the answers made in one turn; further answers are made in the following turns.
    package var answerBytesPerTurn = Budget.answerBytesPerTurn.limit
    package var scannedRecordsPerTurn = Budget.scannedRecordsPerTurn.limit
    package var parkedAnswersPerTurn = Budget.parkedAnswersPerTurn.limit
    /// Requests that wait for a digest of the state, at most.
    package var digestRequests = Budget.digestRequests.limit
    /// Reads of the archive at the same time.
    package var journalReads = Budget.journalReads.limit
    /// Histories that wait for the archive, at most; then `overloaded`.
    package var journalHistories = Budget.journalHistories.limit
    /// How often a node tends its archive and tells its peers what it holds, in milliseconds.
    package var archiveInterval: UInt64 = 500
    /// The pages of each part that the disk gets at a time. Half as much is a backlog.
    package var archiveQueueBytes = Budget.journalQueueBytes.limit
    /// Beyond this many bytes of events, or of finished jobs in addition to the memory limit, only the log keeps further pages.
    package var archiveOverflowBytes = 8 * Budget.journalQueueBytes.limit
    /// Purges rewrite a file at most once in this many milliseconds, unless an operator asks for it.
    package var erasurePause: UInt64 = 600_000
    /// Smaller results stay in memory, since moving them to the archive would free next to nothing.
    package var leastMovedResult = 64
    /// Claims that wait while an index of names is built, at most; then `overloaded`.
    package var heldClaims = Budget.heldClaims.limit
    /// Sessions that one tick examines for their silence.
    package var watchedSessions = Budget.watchedSessions.limit
    /// Records that one turn examines to build indexes of names.
    package var nameRecords = Budget.nameRecords.limit
    /// Candidates that are tried to combine corrupt copies of a block.
    package var combinedCandidates = Budget.combinedCandidates.limit
    /// A snapshot is taken when the log has grown by this many bytes since the last one, or by the size of that one if it is
    /// larger.
    package var snapshotBytes: UInt64 = 64 << 20
    package var backlog = Backlog()
    package var details = DetailsSettings()
    /// Without the sizes that depend on the state.
    package var disk = DiskBudget(segmentBytes: 64 << 20)
    /// Events remembered so that a watch can resume.
    package var rememberedEvents = 100_000
    /// Requests that a leader remembers to have answered without an effect, at most.
    package var noOpAnswers = Budget.noOpAnswers.limit
    /// Sessions that one connection may present, at most; then `overloaded`.
    package var presentedSessions = Budget.presentedSessions.limit
    /// Snapshots of a larger state are refused.
    package var loadableBytes = UInt64.max
    /// Called with the state's size when the replay at a start takes it beyond the node's memory limit.
    package var replayExceedsMemory: @Sendable (Int) -> Void = { _ in }
    /// The one-way hash of session tokens. It must be the same on all nodes of a cluster.
    package var sessionKey: @Sendable (SessionToken) -> SessionKey = { SessionKey(mixing: $0) }
    /// Returns the TZif file of a time zone, such as `Europe/Berlin`; nil if there is none.
    package var timeZoneFile: @Sendable (String) -> [UInt8]? = { _ in nil }
    /// The newest format that the node offers. The cluster's format rises only to one that all nodes offer.
    package var newestFormat = DataFormat.newest
    /// The oldest one in which it serves clients. Only tests and the simulator lower it, to write the data of earlier releases.
    package var oldestFormat = DataFormat.oldestServed
    /// As the leader of a cluster with a still older format, the node raises that instead of stopping.
    package var upgrades = false
    /// The folder has finished jobs from before they were turned off. Nothing reads or erases them.
    package var hasUnusedFinishedFiles = false
    package var cluster: String
    /// "host:port" for clients, by node, when the node starts.
    package var clientAddresses: [NodeID: String]

    package init(cluster: String, clientAddresses: [NodeID: String]) {
        self.cluster = cluster
        self.clientAddresses = clientAddresses
    }
}

extension EngineSettings {
    /// The bytes that can wait to be proposed: at least the largest command fits into an empty queue.
    var waitingLimit: Int { max(waitingBytes, largestCommand) }

    /// Ticks cause a turn every 10 ms, so a process that has had none for this many milliseconds has stalled.
    package var stallTime: UInt64 { replica.electionTimeout / 2 }

    /// The largest size of a parked claim, since its texts were checked before. One with many `names` may find no room.
    var largestParkedClaim: Int { min(limits.boardNameBytes + 2 * limits.nameBytes + 64, waitingLimit) }

    var pendingReadLimits: PendingReads.Limits {
        PendingReads.Limits(count: pendingReads, bytes: pendingReadBytes, largePerConnection: listingsPerConnection)
    }
}

extension EngineSettings {
    /// Which jobs are not copied into snapshots while they only pile up.
    package struct Backlog: Sendable {
        /// Their least accounted size.
        package var bytes = 64 << 20
        /// A smaller block may take a page of the disk, most of which a snapshot frees.
        package var minBlockBytes = 2048
    }
}
