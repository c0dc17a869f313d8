import BoardRules

/// What clients may make the cluster remember of them, and on how many boards.
extension Budget {
    static let sessions = [
        presentedSessions, clusterSessions, httpSessions, sessionAnswers, sessionBytes, retainedBytes, owningSessions,
        sessionClaims, watchedSessions, entities, entityBytes, idempotencyKeys, idempotencyBytes, boards, boardsWithSettings,
        rememberedJobs, timedKeys, groups, schedules, jobs, memory,
    ]

    package static let owningSessions = Budget(
        "owning_sessions", per: .cluster, BoardLimits().owningSessions, .count,
        meaning: "Sessions that own claims or entities. The leader tracks the last heartbeat of each.",
        whenExceeded: "New ones are refused as `overloaded`.")

    package static let sessionClaims = Budget(
        "session_claims", per: .session, BoardLimits().sessionClaims, .count,
        meaning: "Claims owned by one session; when it ends, they all end in one log entry.",
        whenExceeded: "The claim is refused as `overloaded`; a claim for several jobs gets only as many as fit.")

    package static let watchedSessions = Budget(
        "watched_sessions_per_tick", per: .turn, 512, .count,
        meaning: "Sessions that the leader checks for expiry every 10 ms.", whenExceeded: "The check continues at the next tick.")

    package static let entities = Budget(
        "entities", per: .cluster, BoardLimits().entities, .count,
        meaning: "Registered workers; at most 16 per session.",
        whenExceeded: "A new one is refused as `overloaded`.")

    package static let entityBytes = Budget(
        "entity_bytes", per: .cluster, BoardLimits().entityBytes, .bytes, meaning: "Total size of the workers' registrations.",
        whenExceeded: "A new one is refused as `overloaded`.")

    package static let presentedSessions = Budget(
        "presented_sessions", per: .connection, 64, .count, meaning: "Sessions in use on one connection.",
        whenExceeded: "The session is refused as `overloaded`.")

    package static let clusterSessions = Budget(
        "sessions", per: .cluster, BoardLimits().sessions, .count,
        meaning: "Open sessions. A session that is never used expires after a minute.",
        whenExceeded: "New sessions are refused as `overloaded`.")

    package static let httpSessions = Budget(
        "http_sessions", per: .cluster, BoardLimits().sessions / 2, .count,
        meaning: "Open sessions of any kind up to which HTTP callers get one for their exchanges.",
        whenExceeded: "The session is refused as `overloaded`; the libraries use idempotency keys instead.")

    package static let sessionAnswers = Budget(
        "session_answers", per: .session, BoardLimits().sessionWindow, .count,
        meaning: "Responses kept for requests that the client has not acknowledged.",
        whenExceeded: "The oldest is dropped; a retry of its request is refused with outcome `unknown`.")

    package static let sessionBytes = Budget(
        "session_bytes", per: .session, BoardLimits().sessionBytes, .bytes,
        meaning: "Size of the responses kept for one session.",
        whenExceeded: "The oldest is dropped.")

    package static let retainedBytes = Budget(
        "retained_bytes", per: .cluster, BoardLimits().retainedBytes, .bytes,
        meaning: "Size of the responses kept for all sessions.",
        whenExceeded: "A session that keeps the most loses its oldest.")

    package static let idempotencyKeys = Budget(
        "idempotency_keys", per: .cluster, BoardLimits().idempotencyKeys, .count,
        meaning: "Stored idempotency keys; each is kept for a day. Automatic ones have the same limits again.",
        whenExceeded:
            "The oldest is dropped if it is 15 minutes old. Otherwise a new key is refused as `overloaded` "
            + "once its board has used its share of a reserve.")

    package static let idempotencyBytes = Budget(
        "idempotency_bytes", per: .cluster, BoardLimits().idempotencyBytes, .bytes,
        meaning: "Size of the stored idempotency keys and their outcomes.",
        whenExceeded: "The oldest is dropped, as for `idempotency_keys`.")

    package static let memory = Budget(
        "memory", per: .node, 40, .percent,
        meaning:
            "Memory used by jobs, kept responses, sessions, idempotency keys and boards. The smallest `memory_bytes` of "
            + "all nodes applies.",
        whenExceeded:
            "At 90 %, posts are refused as `read_only`; at the limit, so are follow-ups, failures and results that can't move "
            + "to the archive. Boards may overdraw it by what other boards have pinned.")

    package static let jobs = Budget(
        "jobs", per: .cluster, BoardLimits().jobs, .count,
        meaning: "Jobs on boards, in the trash, or complete and still kept. Memory usually runs out first.",
        whenExceeded: "A post, or a consume with follow-ups, is refused as `overloaded`.")

    package static let boards = Budget(
        "boards", per: .cluster, BoardLimits().boards, .count,
        meaning: "Boards that have jobs, including trashed and complete ones.",
        whenExceeded: "A post to a new board is refused as `overloaded`.")

    package static let boardsWithSettings = Budget(
        "boards_with_settings", per: .cluster, BoardLimits().boardsWithPolicy, .count,
        meaning: "Boards with pauses or settings, which are kept even without jobs.",
        whenExceeded: "Pausing or configuring another board is refused as `overloaded`.")

    package static let rememberedJobs = Budget(
        "remembered_jobs", per: .cluster, BoardLimits().ownCompletedJobs, .count,
        meaning: "Complete jobs that all boards together are configured to keep, up to 1 GiB.",
        whenExceeded: "The settings are refused as `overloaded`.")

    package static let groups = Budget(
        "groups", per: .cluster, BoardLimits().groups, .count, meaning: "Groups that have jobs on a board or in the trash.",
        whenExceeded: "A post to a new group is refused as `overloaded` once its board has used its share of a reserve.")

    package static let schedules = Budget(
        "schedules", per: .cluster, BoardLimits().schedules, .count, meaning: "Schedules, paused or not.",
        whenExceeded: "A new schedule is refused as `overloaded` once its board has used its share of a reserve.")

    package static let timedKeys = Budget(
        "timed_keys", per: .cluster, BoardLimits().timedKeys, .count, meaning: "Job keys held until a fixed time.",
        whenExceeded: "A post with such a key is refused as `overloaded` once its board has used its share of a reserve.")
}
