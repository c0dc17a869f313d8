package import BoardRules

extension BoardsPage.Board: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("board", as: Schemas.name) { $0.name },
        .key("unclaimed") { $0.unclaimed },
        .key("ready", "How many of the unclaimed jobs can be claimed now.") { $0.ready },
        .key("claimed") { $0.claimed },
        .key("complete", "The total number of jobs ever consumed.") { $0.complete },
        .key("trashed") { $0.trashed },
        .key("ready_since", "Since when the longest-waiting ready job is claimable.") { $0.readySince },
        .key("paused_names", "The number of job names that are paused individually.") { $0.pausedNames },
        .key("paused", "What is paused for the whole board; null if nothing is.") { $0.stopped.isEmpty ? nil : $0.stopped },
        .key("groups") { $0.flow.groups },
        .key("limited", "Ready jobs that their groups hold back.") { $0.flow.limited },
        .key("dependent", "Unclaimed jobs that wait for other jobs.") { $0.flow.dependent },
        .key("schedules") { $0.flow.schedules },
        .ifSet("suspended", "Unclaimed jobs that wait for a time, a signal or children. Omitted if there are none.") {
            $0.flow.suspended > 0 ? $0.flow.suspended : nil
        },
        .ifSet("held", "Jobs that workers couldn't go on with. Omitted if there are none.") {
            $0.flow.held > 0 ? $0.flow.held : nil
        },
    ]).documented(inOrder: "groups limited dependent schedules paused").named("Board")
}

extension BoardStatus: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .keys(of: BoardsPage.Board.jsonTable) { $0.summary },
        .key("pauses") { $0.pauses },
        .key("settings") { $0.settings },
        .ifSet("bytes", "The size of the unclaimed and claimed jobs. Omitted unless the board has max_bytes.") { $0.bytes },
    ])
}

extension BoardFlow: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("in", "Posts. Follow-up jobs are still accepted.") { $0.contains(.posts) },
        .key("out", "Claims.") { $0.contains(.claims) },
    ])
}

extension BoardPause: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("name", as: Schemas.name, "The name of the paused jobs; null for the whole board.") { $0.name },
        .keys(of: BoardFlow.jsonTable) { $0.flow },
        .key("reason") { $0.reason },
        .key("since") { $0.since },
        .key("until") { $0.until },
    ])
}

extension BoardSettings: JSONObject {
    private static let note = "Null for the cluster's default."
    package static let jsonTable = JSONTable<Self>([
        .key("keep_complete", note) { $0.completeJobs },
        .key("keep_complete_bytes", note) { $0.completeBytes },
        .key("keep_complete_ms", note) { $0.completeMilliseconds },
        .key("keep_trashed_ms", note) { $0.trashedMilliseconds },
        .key("first_backoff_ms", note) { $0.firstBackoffMilliseconds },
        .key("longest_backoff_ms", note) { $0.longestBackoffMilliseconds },
        .key("max_jobs", note) { $0.maxJobs },
        .key("retry_order", as: Schemas.retryOrder) { $0.retryOrder?.name },
        .ifSet("max_bytes", "Omitted if there is no such limit.") { $0.maxBytes },
    ])
}
