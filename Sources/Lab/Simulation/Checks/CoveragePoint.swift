/// Injected faults, and states and events that can follow from them. A simulation counts how often it met each.
package enum CoveragePoint: String, Sendable, CaseIterable {
    // Injected faults.
    case powerLosses = "power_losses"
    case blackouts
    case kills
    /// A leader dies between an exchange and its answer.
    case killsBeforeAnswers = "kills_before_answers"
    case lateStarts = "late_starts"
    case tornWrites = "torn_writes"
    case tornSnapshots = "torn_snapshots"
    case recoveryCrashes = "recovery_crashes"
    case isolations
    case oneWayCuts = "one_way_cuts"
    case halves
    case bridges
    case datagramCuts = "datagram_cuts"
    case streamCuts = "stream_cuts"
    case deadStreams = "dead_streams"
    case datagramsLost = "datagrams_lost"
    case datagramsRepeated = "datagrams_repeated"
    case datagramsReplayed = "datagrams_replayed"
    case datagramsReordered = "datagrams_reordered"
    case slowNetworks = "slow_networks"
    case pauses
    case clockJumps = "clock_jumps"
    case skewedClocks = "skewed_clocks"
    case correctedClocks = "corrected_clocks"
    case driftingClocks = "drifting_clocks"
    case diskStalls = "disk_stalls"
    case slowDisks = "slow_disks"
    case slowSyncs = "slow_syncs"
    case sickDisks = "sick_disks"
    case sickLinks = "sick_links"
    case sicknessTrials = "sickness_trials"
    case writeErrors = "write_errors"
    case syncErrors = "sync_errors"
    case readErrors = "read_errors"
    case folderErrors = "folder_errors"
    case fullDisks = "full_disks"
    case scarcities
    case corruptBits = "corrupt_bits"
    case corruptBytes = "corrupt_bytes"
    case corruptSectors = "corrupt_sectors"
    case corruptRanges = "corrupt_ranges"
    case corruptSuperblocks = "corrupt_superblocks"
    case corruptDetails = "corrupt_details"
    case tornDetails = "torn_details"
    case sharedCorruption = "shared_corruption"
    case sectorsLost = "sectors_lost"
    case sectorsGarbled = "sectors_garbled"
    case corruptSnapshots = "corrupt_snapshots"
    case unreadableSnapshots = "unreadable_snapshots"
    case emptiedFolders = "emptied_folders"
    case archivesDamaged = "archives_damaged"
    case archivesEmptied = "archives_emptied"
    case oldCopies = "old_copies"
    /// Those of them that were made while the node ran, and not started since.
    case runningCopies = "running_copies"
    case namesLost = "names_lost"
    case repliesLost = "replies_lost"
    case requestsRepeated = "requests_repeated"
    case clientDeaths = "client_deaths"
    case watchesMoved = "watches_moved"
    case hostileRequests = "hostile_requests"
    case smallBudgets = "small_budgets"
    case transferRequests = "transfer_requests"

    // Observed states and events.
    case starts
    case elections
    case leadersDeposed = "leaders_deposed"
    case truncations
    case tornTails = "torn_tails"
    case fullDiskWaits = "full_disk_waits"
    case scarcityWaits = "scarcity_waits"
    case scarceStarts = "scarce_starts"
    case readOnlyRefusals = "read_only_refusals"
    case memoryShort = "memory_short"
    case detailsRead = "details_read"
    case detailsFetched = "details_fetched"
    case detailsFilesRemoved = "details_files_removed"
    case resultsMoved = "results_moved"
    case leadershipTransfers = "leadership_transfers"
    case deadStreamsClosed = "dead_streams_closed"
    case corruptionRefused = "corruption_refused"
    case corruptionReadBack = "corruption_read_back"
    case backupsRestored = "backups_restored"
    case segmentRolls = "segment_rolls"
    case snapshotsTaken = "snapshots_taken"
    case sickNodesFound = "sick_nodes_found"
    case snapshotInstalls = "snapshot_installs"
    case compactions
    case emptyLogs = "empty_logs"
    case beginnings
    case repairs
    case blocksRepaired = "blocks_repaired"
    case blocksCombined = "blocks_combined"
    case corruptionScrubbed = "corruption_scrubbed"
    case snapshotCorruptionFound = "snapshot_corruption_found"
    case unidentifiedSnapshots = "unnamed_snapshots"
    case snapshotsRepaired = "snapshots_repaired"
    case endsLearned = "ends_learned"
    case oldCopiesFound = "old_copies_found"
    case loadsFromDisk = "loads_from_disk"
    case appendConflicts = "append_conflicts"
    case followerReads = "follower_reads"
    case freshReads = "fresh_reads"
    case timeEntries = "time_entries"
    case leaseExpiries = "lease_expiries"
    /// Answered heartbeats of sessions that own claims, and such sessions that ended for their silence.
    case heartbeats
    case silentSessions = "silent_sessions"
    case jobsTrashed = "jobs_trashed"
    case claimsLost = "trashed_for_lost_claims"
    case jobsRestored = "jobs_restored"
    case jobsPurged = "jobs_purged"
    case jobsChanged = "jobs_changed"
    case claimsReleased = "claims_released"
    case boardsPaused = "boards_paused"
    case postsPaused = "posts_paused"
    case jobsReplaced = "jobs_replaced"
    case bulkChanges = "bulk_changes"
    case bulkDone = "bulk_done"
    case consumesRepeated = "consumes_repeated"
    case duplicatesAnswered = "duplicates_answered"
    case staleFencesRefused = "stale_fences_refused"
    case otherTerms = "other_terms"
    case lateCopiesSentBack = "late_copies_sent_back"
    case sessionsLost = "sessions_lost"
    case sessionsChanged = "sessions_changed"
    case answersReplayed = "answers_replayed"
    case unknownOutcomes = "unknown_outcomes"
    case watchesResumed = "watches_resumed"
    case watchesCompacted = "watches_compacted"
    case eventsWatched = "events_watched"
    case journalReads = "journal_reads"
    case workDeferred = "work_deferred"
    case requestsShed = "requests_shed"
    case backupsTaken = "backups_taken"
    /// Commands that had an effect: by format, and of some kinds.
    case commandsInOlderFormats = "commands_in_older_formats"
    case commandsInNewestFormat = "commands_in_newest_format"
    case commandsWithKeys = "commands_with_keys"
    case claimsByName = "claims_by_name"
    case settingsChanged = "settings_changed"
    case configurationsInNewestFormat = "configurations_in_newest_format"
    case downgrades
    case refusalsInOldFormats = "refusals_in_old_formats"
    case formatsRaised = "formats_raised"
    case learnersJoined = "learners_joined"
    case jointConfigurations = "joint_configurations"
    case nodesRemoved = "nodes_removed"
    case groupsAtLimit = "groups_at_limit"
    case sharedLimitsReached = "shared_limits_reached"
    case groupsInherited = "groups_inherited"
    /// First claims of jobs whose key an earlier job in the trash has had.
    case newerVersionsClaimed = "newer_versions_claimed"
    /// Posts that left their board with hardly any room under its `max_bytes`.
    case boardsAtMaxBytes = "boards_at_max_bytes"
    case scheduledRuns = "scheduled_runs"
    case dependantsClaimed = "dependants_claimed"
    case dependantsTrashed = "dependants_trashed"
    case jobsCancelled = "jobs_cancelled"
    case runsTooLong = "runs_too_long"
    case checkpointsClaimed = "checkpoints_claimed"
    case parentsRead = "parents_read"
    /// Jobs that a node served from its disk.
    case finishedJobsRead = "finished_jobs_read"
    /// Answers to questions that began in a hole of the asking node's archive.
    case readsFromPeers = "reads_from_peers"
    case holesFilled = "holes_filled"
    /// Because a majority had synced them.
    case pagesDropped = "pages_dropped"
    case archivesRetired = "archives_retired"
    /// For lack of space, with a copy elsewhere or without.
    case archivesGivenUp = "archives_given_up"
    case archiveSyncsFailed = "archive_syncs_failed"
    case lossesDeclared = "losses_declared"
    case archivesErased = "archives_erased"
    case logsErased = "logs_erased"
    case writesHeldBack = "writes_held_back"
    case storedJobsListed = "stored_jobs_listed"
    case finishedJobsPurged = "finished_jobs_purged"
    case archivesRestored = "archives_restored"
    /// Exchanges that had an effect.
    case exchanges
    case exchangesOfCallers = "exchanges_of_callers"
    case exchangesFull = "exchanges_full"
    case exchangesAnsweredAfterFailOver = "exchanges_answered_after_fail_over"
    case unstartedAbandons = "unstarted_abandons"
    case suspensions
    case signalsReceived = "signals_received"
    case waitsTimedOut = "waits_timed_out"
    case childrenEnded = "children_ended"
    case childrenCalledAgain = "children_called_again"
    case hooksFired = "hooks_fired"
    case stepsReset = "steps_reset"
    case racesWon = "races_won"
    case attemptsRepeated = "attempts_repeated"
    case workflowsHeld = "workflows_held"
    case jobsContinued = "jobs_continued"
    case stepsRecordedLate = "steps_recorded_late"
    case hooksHeldBack = "hooks_held_back"
    case signalsMissed = "signals_missed"
    case stepsShownToOldWorkers = "steps_shown_to_old_workers"
    /// Entries after which a job waited for a newer worker.
    case jobsSetAside = "jobs_set_aside"
    case postsWithSignals = "posts_with_signals"
    case successors
    /// Those that are born in the trash.
    case futileSuccessors = "futile_successors"
    case requestsAnswered = "requests_answered"
    case asksResumed = "asks_resumed"
    case valuesRepeated = "values_repeated"
    case gapsEmitted = "gaps_emitted"
    case stepsFailed = "steps_failed"
    case stepBackoffsEnded = "step_backoffs_ended"
    /// What followers and askers were told.
    case valuesVoided = "values_voided"
    case dropsTold = "drops_told"
    case jobsFollowed = "jobs_followed"
    case answersRead = "answers_read"
    case requestsUnanswered = "requests_unanswered"
    case readersWoken = "readers_woken"

    /// The first point that is observed, not injected.
    private static let firstSeen = CoveragePoint.starts

    package var isInjected: Bool { ordinal < Self.firstSeen.ordinal }

    private static let ofPeers: Set<CoveragePoint> = [
        .isolations, .oneWayCuts, .halves, .bridges, .datagramCuts, .streamCuts, .deadStreams, .deadStreamsClosed, .datagramsLost,
        .datagramsRepeated,
        .datagramsReplayed, .datagramsReordered, .leadersDeposed, .truncations, .loadsFromDisk, .corruptionReadBack,
        .appendConflicts,
        .followerReads, .snapshotInstalls, .emptiedFolders, .emptyLogs, .beginnings, .endsLearned, .unidentifiedSnapshots,
        .snapshotsRepaired, .repairs, .blocksRepaired, .leadershipTransfers, .sharedCorruption,
        .blocksCombined, .oldCopies, .runningCopies, .oldCopiesFound, .archivesDamaged, .archivesEmptied, .readsFromPeers,
        .holesFilled, .pagesDropped, .archivesGivenUp, .lossesDeclared, .sickLinks, .sicknessTrials, .sickNodesFound,
    ]

    /// With peers, a node refuses to start only if both copies of its superblock and a segment are corrupt, which is too rare to
    /// require.
    private static let ofOne: Set<CoveragePoint> = [.corruptionRefused, .backupsRestored]

    /// Whether a cluster of this size can be expected to meet the point: some need peers, some happen only without peers.
    package func canBeMet(nodes: Int) -> Bool { !(nodes > 1 ? Self.ofOne : Self.ofPeers).contains(self) }

    var ordinal: Int { Self.ordinals[self]! }
    private static let ordinals = Dictionary(uniqueKeysWithValues: allCases.enumerated().map { ($1, $0) })
}
