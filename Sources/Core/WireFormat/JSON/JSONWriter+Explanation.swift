package import BoardRules

extension JSONWriter {
    /// Why a job is not running.
    package mutating func write(_ explanation: JobExplanation) {
        beginObject()
        field("verdict", explanation.verdict.rawValue)
        write(explanation.reasons)
        field("ahead", explanation.ahead.map(UInt64.init))
        field("ahead_is_exact", explanation.isAheadExact)
        field("waiting_claims", UInt64(explanation.waitingClaims))
        field("last_claim", explanation.lastClaim.map(RFC3339.text))
        endObject()
    }

    /// What a claim would get.
    package mutating func write(_ explanation: ClaimExplanation) {
        beginObject()
        key("job")
        if let job = explanation.job { write(job) } else { null() }
        write(explanation.reasons)
        field("is_complete", explanation.isComplete)
        field("waiting_claims", UInt64(explanation.waitingClaims))
        field("last_claim", explanation.lastClaim.map(RFC3339.text))
        endObject()
    }

    /// Each reason has only the fields that belong to it.
    private mutating func write(_ reasons: [WaitReason]) {
        key("reasons")
        beginArray()
        for reason in reasons {
            beginObject()
            field("reason", reason.kind.rawValue)
            if let until = reason.until { field("until", RFC3339.text(until)) }
            if let failures = reason.failures { field("failures", UInt64(failures)) }
            if let owner = reason.owner { field("owner", owner) }
            if let fence = reason.fence { field("fence", fence) }
            if let session = reason.session { field("session", session) }
            if let text = reason.text { field("text", text) }
            if let jobs = reason.jobs { field("jobs", UInt64(jobs)) }
            if !reason.waitsFor.isEmpty { array("waits_for", reason.waitsFor) { $0.string($1.description) } }
            endObject()
        }
        endArray()
    }
}
