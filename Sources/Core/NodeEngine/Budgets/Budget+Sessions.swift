import BoardRules

/// What clients may make the cluster remember of them, and on how many boards.
extension Budget {
    static let sessions = [
        presentedSessions, clusterSessions, sessionAnswers, sessionBytes, retainedBytes, owningSessions, sessionClaims,
        watchedSessions, entities, entityBytes, idempotencyKeys, idempotencyBytes, boards, boardsWithSettings, rememberedJobs,
        timedKeys, jobs, memory,
    ]

    package static let owningSessions = Budget(
        "owning_sessions", per: .cluster, BoardLimits().owningSessions, .count,
        meaning: "Sessions that own claims or entities. The leader remembers when it last heard of each.",
        whenExceeded: "New ones are refused as `overloaded`.")

    package static let sessionClaims = Budget(
        "session_claims", per: .session, BoardLimits().sessionClaims, .count,
        meaning: "Claims that a session owns, all of which are given back in one entry.",
        whenExceeded: "A claim is refused as `overloaded`; one of several jobs takes no more than there is room for.")

    package static let watchedSessions = Budget(
        "watched_sessions_per_tick", per: .turn, 512, .count,
        meaning: "Sessions whose silence the leader looks at, every 10 ms.", whenExceeded: "The next tick goes on.")

    package static let entities = Budget(
        "entities", per: .cluster, BoardLimits().entities, .count,
        meaning: "Workers that announced themselves; at most 16 of one session.",
        whenExceeded: "A new one is refused as `overloaded`.")

    package static let entityBytes = Budget(
        "entity_bytes", per: .cluster, BoardLimits().entityBytes, .bytes, meaning: "What workers say of themselves.",
        whenExceeded: "A new one is refused as `overloaded`.")

    package static let presentedSessions = Budget(
        "presented_sessions", per: .connection, 64, .count, meaning: "Sessions that are in use on a connection.",
        whenExceeded: "The session is refused as `overloaded`.")

    package static let clusterSessions = Budget(
        "sessions", per: .cluster, BoardLimits().sessions, .count,
        meaning: "Live sessions. One that has done nothing ends after a minute.",
        whenExceeded: "New sessions are refused as `overloaded`.")

    package static let sessionAnswers = Budget(
        "session_answers", per: .session, BoardLimits().sessionWindow, .count,
        meaning: "Answers kept for requests that the client has not acknowledged.",
        whenExceeded: "The lowest is forgotten; its request is refused with outcome `unknown`.")

    package static let sessionBytes = Budget(
        "session_bytes", per: .session, BoardLimits().sessionBytes, .bytes, meaning: "What these answers count for.",
        whenExceeded: "The lowest is forgotten.")

    package static let retainedBytes = Budget(
        "retained_bytes", per: .cluster, BoardLimits().retainedBytes, .bytes,
        meaning: "What the kept answers of all sessions count for.",
        whenExceeded: "A session that keeps most loses its lowest.")

    package static let idempotencyKeys = Budget(
        "idempotency_keys", per: .cluster, BoardLimits().idempotencyKeys, .count,
        meaning: "Idempotency keys that are kept, each for a day.",
        whenExceeded: "The oldest is forgotten; if it is younger than 15 minutes, requests with new keys are refused as "
            + "`overloaded`.")

    package static let idempotencyBytes = Budget(
        "idempotency_bytes", per: .cluster, BoardLimits().idempotencyBytes, .bytes,
        meaning: "What these keys count for, with the outcomes of their requests.", whenExceeded: "The same.")

    package static let memory = Budget(
        "memory", per: .node, 40, .percent,
        meaning:
            "What jobs, kept answers, sessions, idempotency keys and boards count for: `memory_bytes`, the least of all nodes'.",
        whenExceeded: "From 90 % on posts are refused as `read_only`; past it follow-ups, results and failures too.")

    package static let jobs = Budget(
        "jobs", per: .cluster, BoardLimits().jobs, .count,
        meaning: "Jobs on boards, in the trash, or complete and remembered. Memory is mostly short before.",
        whenExceeded: "A post, or a consume with follow-ups, is refused as `overloaded`.")

    package static let boards = Budget(
        "boards", per: .cluster, BoardLimits().boards, .count,
        meaning: "Boards with jobs on them, in the trash, or complete and remembered.",
        whenExceeded: "A post to a new one is refused as `overloaded`.")

    package static let boardsWithSettings = Budget(
        "boards_with_settings", per: .cluster, BoardLimits().boardsWithPolicy, .count,
        meaning: "Boards with pauses or settings, which stay when they have no jobs.",
        whenExceeded: "No other board can be paused or set up: `overloaded`.")

    package static let rememberedJobs = Budget(
        "remembered_jobs", per: .cluster, BoardLimits().ownCompletedJobs, .count,
        meaning: "Complete jobs that the settings of all boards together ask to remember; they take 1 GiB at most.",
        whenExceeded: "The settings are refused as `overloaded`.")

    package static let timedKeys = Budget(
        "timed_keys", per: .cluster, BoardLimits().timedKeys, .count, meaning: "Keys that are held until a certain time.",
        whenExceeded: "A post with such a key is refused as `overloaded`.")
}
