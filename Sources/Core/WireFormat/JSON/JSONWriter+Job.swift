package import BoardRules

extension JSONWriter {
    /// A job. `duplicate`: the answer to a post of a job that was already there. What is not known of a job that is gone is null.
    package mutating func write(_ job: Job, duplicate: Bool = false) {
        let isKnown = !job.isGone
        beginObject()
        field("uuid", job.id.description)
        field("board", job.board)
        field("name", isKnown ? job.name : nil)
        field("state", job.state.name)
        field("priority", isKnown ? job.priority.name : nil)
        key("details")
        raw(job.details)
        key("book")
        write(job.book)
        field("created_on", isKnown ? job.createdOn : nil)
        field("last_modified", isKnown ? job.lastModified : nil)
        field("position", job.position > 0 ? job.position : nil)
        field("owner", job.owner)
        field("fence", job.fence)
        field("lease_until", job.leaseUntil)
        field("session", job.session)
        field("not_before", job.notBefore)
        field("expires_on", job.expiresOn)
        field("key", job.key)
        field("claims", isKnown ? UInt64(job.claims) : nil)
        field("failures", isKnown ? UInt64(job.failures) : nil)
        field("max_failures", job.maxFailures.map(UInt64.init))
        field("last_failure", job.lastFailure)
        key("result")
        raw(job.result ?? [])
        field("lost_claims", isKnown ? UInt64(job.lostClaims) : nil)
        field("max_lost_claims", job.maxLostClaims.map(UInt64.init))
        key("tags")
        beginArray()
        for tag in job.tags { string(tag) }
        endArray()
        key("progress")
        raw(job.progress ?? [])
        key("last_progress")
        raw(job.lastProgress ?? [])
        field("traceparent", job.traceparent)
        field("key_until", job.keyUntil?.text)
        key("follow_ups")
        beginArray()
        for id in job.followUps { string(id.description) }
        endArray()
        if duplicate { field("duplicate", true) }
        if job.isPartial { field("partial", true) }
        if job.isGone { field("gone", true) }
        endObject()
    }

    private mutating func write(_ book: JobBook?) {
        guard let book else { return null() }
        beginObject()
        field("uuid", book.uuid.description)
        field("name", book.name)
        endObject()
    }
}
