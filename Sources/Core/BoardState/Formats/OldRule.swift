import Primitives

/// What earlier formats did differently. Their logs are replayed under these rules, and a cluster keeps them until it is
/// finalized. `Docs/Upgrading.md` describes those that users can notice.
enum OldRule {
    /// There are no groups, schedules or dependencies.
    case hasNoFlow
    /// A board's name must begin with a letter or digit.
    case restrictsBoardNames
    /// A board must exist to be paused.
    case pausesOnlyExistingBoards
    /// A second pause replaces the end of the first, even by an earlier one.
    case takesLastEndOfPause
    /// A backoff is not randomly shortened.
    case backsOffWithoutJitter
    /// A job that is replaced or delayed by its key keeps its expiry, its failures and its progress.
    case keepsPastOfReplacedJob
    /// A key may stand twice in a post only if `on_conflict` is `same`.
    case refusesKeyTwiceInPost
    /// A timed key whose job was purged from the trash takes the job for complete.
    case takesPurgedJobForComplete
    /// Every complete job names the claim that consumed it.
    case needsOwnerOfCompleteJob
    /// The format is not part of the fingerprint.
    case hashesNoFormat

    /// The oldest complete job of any board is forgotten first, and none is pinned or stored on disk.
    case forgetsOldestResult
    /// Jobs keep no parents, groups count no parts, and a purged part is no longer a failure.
    case keepsNoParents
    /// The newest cascade of any board goes first; each event replaces the cascade of its source; and a restore brings back
    /// every dependant whose last failure was a dependency.
    case hasPlainCascades
    /// A change to a group's only ready job costs the group its turn, and any delay after a failure counts as a backoff.
    case losesTurns
    /// `after` can't name a job of the same post whose key another job holds.
    case ignoresKeyHolders
    /// One board can use up a limit that all share, and a policy changes all groups at once.
    case sharesLimitsFreely
    /// Schedules keep no outcome, and wait for a failing job forever.
    case ignoresRunOutcomes

    /// Each node stores finished jobs for itself, and only tombstones and floors hide the purged ones.
    case hasNoArchive
    /// Jobs have no steps, signals, children or hooks, and details and results have at most 256 KiB.
    case hasNoWorkflows

    /// Only its mark tells of a purge, a bulk purge leaves earlier runs alone, and a loss can't be acknowledged.
    case listsNoPurges
    /// A board can't be given a limit in bytes.
    case hasNoMaxBytes
    /// The idempotency keys that libraries make up share a table with the users' own.
    case mixesAutomaticKeys
    /// Steps have no order, events don't name them, and a consume drops signals without a trace.
    case keepsNoStepOrder
    /// Workflows that have begun don't go first, and deeper calls get no room of their own in a quota of jobs.
    case ranksNoFamilies
    /// A child is cancelled with its poster even if others wait for it, and a restore reopens all failed children.
    case ignoresOtherCallers
    /// An `on_trash` job sees its parent as it is by then, if that is still there. Stored jobs lose their hooks.
    case keepsNoStepsForHooks
    /// The default limit of lost claims counts all of them.
    case countsAllSetbacks
    /// A restore from a step may leave the outcome of the dropped steps in the checkpoint.
    case keepsOutcomeOfDroppedSteps
    /// A claim that is abandoned unstarted counts against its group's rates.
    case chargesUnstartedClaims

    /// The last format in which the rule holds. There is no `default`, so that a new rule must name its own.
    var lastFormat: DataFormat {
        switch self {
        case .hasNoFlow, .restrictsBoardNames, .pausesOnlyExistingBoards, .takesLastEndOfPause, .backsOffWithoutJitter,
            .keepsPastOfReplacedJob, .refusesKeyTwiceInPost, .takesPurgedJobForComplete, .needsOwnerOfCompleteJob,
            .hashesNoFormat:
            .one
        case .forgetsOldestResult, .keepsNoParents, .hasPlainCascades, .losesTurns, .ignoresKeyHolders, .sharesLimitsFreely,
            .ignoresRunOutcomes:
            .two
        case .hasNoArchive, .hasNoWorkflows: .three
        case .listsNoPurges, .hasNoMaxBytes, .mixesAutomaticKeys, .keepsNoStepOrder, .ranksNoFamilies,
            .ignoresOtherCallers, .keepsNoStepsForHooks, .countsAllSetbacks, .keepsOutcomeOfDroppedSteps, .chargesUnstartedClaims:
            .four
        }
    }
}

extension BoardMachine {
    @inline(__always)
    func follows(_ rule: OldRule) -> Bool { format <= rule.lastFormat }

    static let needsFormatThree = JobboardError(
        .unsupported,
        "cancel, max_run, checkpoints, parents and bulk operations with dependants need format 3; "
            + "upgrade all nodes and run 'jobboard upgrade finalize'")

    package static let needsFormatFour = JobboardError(
        .unsupported,
        "workflows, exchanges and unstarted claims need format 4; upgrade all nodes and run 'jobboard upgrade finalize'")

    static let maxBytesNeedsFormatFive = JobboardError(
        .unsupported, "max_bytes needs format 5; upgrade all nodes and run 'jobboard upgrade finalize'")

    mutating func enterFormatThree() {
        (lastPositionOfOldFormats, deletions.storedAfter) = (lastPosition, lastPosition)
        for board in boards.indexes.unorderedIndexes { noteSharedChange(of: board) }
        for var work in deferred.removeAll() {
            guard let edge = dependencies.edge(of: work.source, after: work.cursor) else { continue }
            work.board = slots[edge.slot].board
            schedule(work)
        }
    }
}
