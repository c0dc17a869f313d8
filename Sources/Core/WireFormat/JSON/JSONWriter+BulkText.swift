package import BoardRules

// The names and the order of fields in JSON output.

extension JSONWriter {
    /// A bulk operation.
    package mutating func write(_ operation: BulkOperation) {
        let want = operation.request
        beginObject()
        field("id", operation.id)
        field("board", want.board)
        field("action", want.action.name)
        field("filter", want.filter.description)
        key("changes")
        if case .set(let changes) = want.action { write(changes) } else { null() }
        field("state", operation.state.name)
        field("examined", UInt64(operation.examined))
        field("expected", UInt64(operation.expected))
        field("matched", UInt64(operation.matched))
        field("changed", UInt64(operation.changed))
        field("skipped", UInt64(operation.skipped))
        field("limit", want.mostJobs)
        field("rate", want.perSecond.map(UInt64.init))
        field("who", want.worker)
        field("reason", want.reason)
        field("started_on", RFC3339.text(operation.startedOn))
        field("ended_on", operation.endedOn.map(RFC3339.text))
        if want.includesDependants { field("with_dependants", true) }
        endObject()
    }

    /// What a bulk operation would do.
    package mutating func write(_ preview: BulkPreview) {
        beginObject()
        field("examined", UInt64(preview.examined))
        field("expected", UInt64(preview.expected))
        field("matched", UInt64(preview.matched))
        field("skipped", UInt64(preview.skipped))
        field("complete", preview.cursor == nil)
        field("cursor", preview.cursor?.text)
        field("position", preview.position)
        key("sample")
        beginArray()
        for job in preview.sample { write(job) }
        endArray()
        endObject()
    }

    private mutating func write(_ changes: JobChanges) {
        beginObject()
        field("priority", changes.priority?.name)
        field("not_before", changes.notBefore.map(RFC3339.text))
        key("tags")
        if let tags = changes.tags {
            beginArray()
            for tag in tags { string(tag) }
            endArray()
        } else {
            null()
        }
        field("max_failures", changes.failureLimit.map(UInt64.init))
        endObject()
    }
}
