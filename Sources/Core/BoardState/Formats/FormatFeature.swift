package import Primitives

/// What each format adds. A log is replayed with the features of its own time, and a cluster goes without the newer ones until it
/// is finalized.
package enum FormatFeature {
    /// Groups, schedules and dependencies.
    case flow
    /// The members are in the log, and can change.
    case memberChanges
    /// A board's name may begin with `_`, `.` or `-`.
    case freeBoardNames
    /// A board can be paused before it exists.
    case pausesOfNewBoards
    /// A second pause never ends the first one early.
    case longestPause
    /// A backoff is randomly shortened.
    case backoffJitter
    /// A job that is replaced or delayed by its key doesn't keep its expiry, its failures or its progress.
    case freshReplacements
    /// A key may stand twice in a post, unless `on_conflict` is `refuse`. In format 1, it must be `same`.
    case repeatedKeysInPost
    /// A timed key knows that its job was purged from the trash, instead of taking it for complete.
    case purgedKeys
    /// A complete job need not name the claim that consumed it.
    case ownerlessResults
    /// The format is part of the fingerprint.
    case formatInFingerprint

    /// The cluster's history has a mark, which tells it from other clusters of the same name.
    case historyMark
    /// Complete jobs are pinned and stored on disk, and a busy board forgets its own first. Before, the oldest of any board goes.
    case storedResults
    /// Jobs keep their parents, groups count their parts, and a purged part stays a failure.
    case parents
    /// `FairCascades` replaces `PlainCascades`.
    case fairCascades
    /// A group keeps its turn when its only ready job changes, and a delay after a failure isn't always a backoff.
    case keptTurns
    /// `after` can name a job of the same post whose key another job holds.
    case afterKeyHolders
    /// No board can use up a limit that all share, and a policy changes many groups in steps.
    case fairShares
    /// Schedules keep the outcome of their last run, and don't wait for a failing job forever.
    case runOutcomes

    /// Finished jobs are replicated. Before, each node stores its own, and only tombstones and floors hide the purged ones.
    case archive
    /// Steps, signals, children and hooks, and details and results of more than 256 KiB.
    case workflows

    /// Purges are listed until every member has erased them, and a bulk purge includes a job's earlier runs.
    case purgeLedger
    /// The idempotency keys that libraries make up have a table apart from the users' own.
    case automaticKeys
    /// Steps have an order, events name them, and a consume reports the signals that it drops.
    case stepOrder
    /// Waits can race, and a job that continues gets its unread signals back.
    case races
    /// The run of a cancelled job is remembered, and may record its last step late.
    case cancelledRuns
    /// Workflows that have begun go first, and deeper calls get room of their own in a quota of jobs.
    case ranks
    /// A child outlives its poster while others wait for it, and a restore reopens only the unhandled failures of children.
    case sharedChildren
    /// An `on_trash` job sees its parent's steps as they were, and stored jobs keep their hooks.
    case stepsForHooks
    /// The default limit of lost claims counts only those since the last progress.
    case limitsSinceProgress
    /// A restore from a step removes the outcome of the dropped steps from the checkpoint.
    case droppedOutcomes
    /// A claim that is abandoned unstarted doesn't count against its group's rates.
    case rateRefunds

    /// A leader that is short of memory leaves results to the archive.
    case movedResults
    /// The blocks in a node's archive have XXH64 in place of SHA-256.
    case fastChecksums
    /// The state has references in place of large details, and a job whose details are lost can be held.
    case detailsOnDisk
    /// Attempts, recorded errors and holds.
    case attempts
    /// A claimed job knows when its claim began.
    case runningTime
    /// A claim can be made its job's last.
    case atMostOnce
    /// A reopened race gets its children back even if they have changed places.
    case movedChildren

    /// A plan can erase the texts in the events of purged jobs, and the marks of purges have no names.
    case erasedEvents
    /// A key doesn't merge jobs with different names, unless the post says `same`.
    case keysOfOneName
    /// A bulk restore leaves cancelled jobs, and those with an unknown outcome, unless its filter asks for them.
    case carefulRestores
    /// The batches of a board are kept when it is removed.
    case batchesOfRemovedBoards
    /// A child isn't cancelled while a dependant waits for it, or by a job that has joined it after its poster's end.
    case wantedChildren
    /// The search for runs below a job doesn't repeat those of other hooks, and assumes a run if the family is too large.
    case linearHooks
    /// A signal can accept a job's steps.
    case acceptedSteps
    /// A post finds the job with its id even if that has left memory.
    case earlierRuns
    /// A session that owns claims knows its principal.
    case sessionPrincipals
    /// A caller gets the first line of its child's failure, however long the text is.
    case failureHeads
    /// The filter `waits_for` sees all steps that a job waits for, not only the first 64.
    case allWaits
    /// Every node can search its archive for the jobs of all boards.
    case archiveOfAllBoards
    /// Jobs have output and take requests, and a signal can come with a post.
    case conversations
    /// A step's failed attempt is a failure of its job, whose backoff an operator can end.
    case stepFailures
    /// Groups can share a limit or be paused, and thousands can have a policy.
    case sharedLimits
    /// A policy takes `fifo` from a group only if it states an order.
    case statedOrders
    /// Children, follow-ups and `on_trash` jobs inherit from the job that posts them.
    case inheritance
    /// A job never runs after a newer one with its key, and a post can supersede.
    case versions
    /// Events have their job's group and tags.
    case labelledEvents
    /// A group counts its consumed jobs.
    case groupSuccesses
    /// A filter can ask for recent jobs, and for the time of a job's end.
    case timeFilters

    /// The first format with the feature. There is no `default`, so that a new feature must name its own.
    package var since: DataFormat {
        switch self {
        case .flow, .memberChanges, .freeBoardNames, .pausesOfNewBoards, .longestPause, .backoffJitter, .freshReplacements,
            .repeatedKeysInPost, .purgedKeys, .ownerlessResults, .formatInFingerprint:
            .two
        case .historyMark, .storedResults, .parents, .fairCascades, .keptTurns, .afterKeyHolders, .fairShares, .runOutcomes:
            .three
        case .archive, .workflows:
            .four
        case .purgeLedger, .automaticKeys, .stepOrder, .races, .cancelledRuns, .ranks, .sharedChildren, .stepsForHooks,
            .limitsSinceProgress, .droppedOutcomes, .rateRefunds:
            .five
        case .movedResults, .fastChecksums, .detailsOnDisk, .attempts, .runningTime, .atMostOnce, .movedChildren:
            .six
        case .erasedEvents, .keysOfOneName, .carefulRestores, .batchesOfRemovedBoards, .wantedChildren, .linearHooks,
            .acceptedSteps, .earlierRuns, .sessionPrincipals, .failureHeads, .allWaits, .archiveOfAllBoards, .conversations,
            .stepFailures, .sharedLimits, .statedOrders, .inheritance, .versions, .labelledEvents, .groupSuccesses, .timeFilters:
            .seven
        }
    }
}

extension DataFormat {
    @inline(__always)
    package func has(_ feature: FormatFeature) -> Bool { rawValue >= feature.since.rawValue }

    /// Refuses a request that has to wait until the cluster is finalized. `what`: the user's name for the feature.
    package func require(_ feature: FormatFeature, for what: String) throws(JobboardError) {
        guard !has(feature) else { return }
        throw JobboardError(
            .unsupported, "\(what) needs format \(feature.since); upgrade all nodes and run 'jobboard upgrade finalize'")
    }
}
