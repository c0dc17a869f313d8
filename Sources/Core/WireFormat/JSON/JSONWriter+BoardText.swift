package import BoardRules

// The names and the order of fields in JSON output.

extension JSONWriter {
    /// A board with its counters, as in a list.
    package mutating func write(_ board: BoardsPage.Board) {
        beginObject()
        writeFields(of: board)
        endObject()
    }

    /// A board with everything that is set for it.
    package mutating func write(_ status: BoardStatus) {
        beginObject()
        writeFields(of: status.summary)
        key("pauses")
        beginArray()
        for pause in status.pauses { write(pause) }
        endArray()
        key("settings")
        write(status.settings)
        endObject()
    }

    private mutating func writeFields(of board: BoardsPage.Board) {
        field("board", board.name)
        field("unclaimed", board.unclaimed)
        field("ready", board.ready)
        field("claimed", board.claimed)
        field("complete", board.complete)
        field("trashed", board.trashed)
        field("ready_since", board.readySince.map(RFC3339.text))
        field("paused_names", board.pausedNames)
        key("paused")
        if board.stopped.isEmpty {
            null()
        } else {
            beginObject()
            write(board.stopped)
            endObject()
        }
        field("groups", board.flow.groups)
        field("limited", board.flow.limited)
        field("dependent", board.flow.dependent)
        field("schedules", board.flow.schedules)
    }

    private mutating func write(_ pause: BoardPause) {
        beginObject()
        field("name", pause.name)
        write(pause.flow)
        field("reason", pause.reason)
        field("since", RFC3339.text(pause.since))
        field("until", pause.until.map(RFC3339.text))
        endObject()
    }

    private mutating func write(_ settings: BoardSettings) {
        beginObject()
        field("keep_complete", settings.completeJobs.map(UInt64.init))
        field("keep_complete_bytes", settings.completeBytes)
        field("keep_complete_ms", settings.completeMilliseconds)
        field("keep_trashed_ms", settings.trashedMilliseconds)
        field("first_backoff_ms", settings.firstBackoffMilliseconds)
        field("longest_backoff_ms", settings.longestBackoffMilliseconds)
        field("max_jobs", settings.maxJobs.map(UInt64.init(clamping:)))
        field("retry_order", settings.retryOrder?.name)
        endObject()
    }
}
