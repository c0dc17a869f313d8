import BoardRules
import Jobboard
import WireFormat

/// Writes the outcomes of an exchange, claimed jobs and minimal answers straight to bytes. `Schemas.outcome` describes them.
struct OutcomeWriter {
    private var json: JSONWriter
    /// Of the worker that gets the claimed jobs.
    var cache: SentSteps.Cache?

    var bytes: [UInt8] { json.bytes }

    init(capacity: Int = 224) { json = JSONWriter(keepsLineBreaks: true, capacity: capacity) }

    /// With room for these outcomes, since growing copies all that was written.
    init(for outcomes: [Outcome], cache: SentSteps.Cache?) {
        var capacity = 992 + 128 * outcomes.count
        for case .claimed(let jobs) in outcomes { capacity = jobs.indices.reduce(capacity) { $0 + 680 + jobs[$1].details.count } }
        self.init(capacity: capacity)
        self.cache = cache
    }

    /// An object with one array. `start`: its text up to the first item.
    mutating func list(_ start: StaticString, count: Int, _ item: (inout OutcomeWriter, Int) -> Void) {
        add(start)
        for index in 0..<count {
            if index > 0 { add(",") }
            item(&self, index)
        }
        add("]}")
    }

    mutating func write(_ outcome: Outcome, of command: Command, returnsJob: Bool) {
        switch (outcome, command) {
        case (.created(let position, let time), .post(_, let sent)):
            list(#"{"posted":["#, count: sent.count) { $0.write(new: sent[$1].id, position + UInt64($1), time) }
        case (.posted(let jobs, let duplicates), .post(_, let sent)) where jobs.count == sent.count:
            list(#"{"posted":["#, count: jobs.count) { $0.write(posted: jobs[$1], duplicate: duplicates[$1], sent: sent[$1]) }
        case (.claimed(let jobs), _): write(claimed: jobs)
        case (.changed(let job), _) where returnsJob:
            add(#"{"job":"#)
            write(job)
            add("}")
        case (.changed(let job), _): write(stateOf: job)
        default: write(Problem(refusing: outcome))
        }
    }

    mutating func write(claimed jobs: [Job]) { list(#"{"jobs":["#, count: jobs.count) { $0.write(forWorker: jobs[$1]) } }

    mutating func write(forWorker job: Job) {
        guard job.extras != nil, let cache else { return write(job) }
        var shortened = job
        guard let changes = cache.shorten(&shortened) else { return write(job) }
        write(shortened)
        json.reopenObject()
        add(#","step_changes":"#)
        json.write(changes)
        add("}")
    }

    mutating func write(_ problem: Problem) {
        add(#"{"error":"#)
        json.write(problem)
        add("}")
    }

    /// What the caller lacks of a job that it has posted.
    mutating func write(posted job: Job, duplicate: Bool, sent: NewJob) {
        guard !duplicate else { return writeByTable(job, duplicate: true) }
        guard !sent.isTakenVerbatim || job.isGone else { return write(new: job.id, job.position, job.createdOn) }
        var bare = job
        bare.details = []
        var whole = JSONWriter(keepsLineBreaks: true, capacity: 992)
        whole.write(bare)
        var text = whole.bytes
        // Quotes in the texts before it are escaped, so the first match is the key.
        let key = Array(#","details":null"#.utf8)
        if let start = text.indices.first(where: { text[$0] == key[0] && text[$0...].starts(with: key) }) {
            text.removeSubrange(start..<start + key.count)
        }
        add("", json: text)
    }

    mutating func write(_ job: Job, warnings: [String]) {
        write(job)
        json.reopenObject()
        list(#","warnings":["#, count: warnings.count) { $0.add("", warnings[$1]) }
    }

    /// What the caller lacks of a job whose claim it has extended or ended.
    mutating func write(stateOf job: Job) {
        add(#"{"state":"#, job.state.name)
        let followUps = job.followUps
        if !followUps.isEmpty {
            for index in followUps.indices { add(index == 0 ? #","follow_ups":["# : ",", followUps[index]) }
            add("]")
        }
        if job.lostSignals > 0 { add(#","lost_signals":"#, UInt64(job.lostSignals)) }
        if let end = job.leaseUntil { add(#","lease_until":"#, end) }
        add("}")
    }

    /// The same bytes as `JobField.all` gives, without a call for each field. Jobs with rare fields go by that table.
    mutating func write(_ job: Job) {
        guard !job.isGone, !job.isPartial, job.rare.map(Self.isUsual) ?? true else { return writeByTable(job) }
        add(#"{"uuid":"#, job.id)
        add(#","board":"#, job.board)
        add(#","name":"#, job.name)
        add(#","state":"#, job.state.name)
        add(#","priority":"#, job.priority.name)
        add(#","details":"#, json: job.details)
        add(#","book":null,"created_on":"#, job.createdOn)
        add(#","last_modified":"#, job.lastModified)
        add(#","position":"#, job.position > 0 ? job.position : nil)
        add(#","owner":"#, job.owner)
        add(#","fence":"#, job.fence)
        add(#","lease_until":"#, job.leaseUntil)
        add(#","session":"#, job.session)
        add(#","not_before":null,"expires_on":null,"key":null,"claims":"#, UInt64(job.claimCount))
        add(#","failures":"#, UInt64(job.failureCount))
        add(#","max_failures":"#, job.rare?.values.maxFailures.map(UInt64.init))
        add(#","last_failure":null,"result":"#, json: job.result ?? [])
        add(#","lost_claims":"#, UInt64(job.lostClaimCount))
        add(#","max_lost_claims":"#, job.rare?.values.maxLostClaims.map(UInt64.init))
        add(#","tags":["#)
        for (index, tag) in job.tags.enumerated() { add(index == 0 ? "" : ",", tag) }
        add(#"],"progress":null,"last_progress":null,"traceparent":"#, job.traceparent)
        add(#","key_until":null,"follow_ups":[]"#)
        if let lease = job.leaseMilliseconds { add(#","lease_ms":"#, UInt64(lease)) }
        if job.isMaxFailuresDefault { add(#","max_failures_is_default":true"#) }
        if job.ownerSeesRaces { add(job.ownerKnowsAttempts ? #","steps_version":3"# : #","steps_version":2"#) }
        if let start = job.claimedOn { add(#","claimed_on":"#, start) }
        add("}")
    }

    /// Whether it has no other fields than those that `write` knows.
    private static func isUsual(_ rare: RareFields) -> Bool {
        var rest = rare.values
        rest.maxFailures = nil
        rest.result = nil
        rest.lostClaims = 0
        rest.claimedOn = nil
        rest.maxLostClaims = nil
        rest.tags = []
        rest.traceparent = nil
        rest.leaseMilliseconds = nil
        rest.isMaxFailuresDefault = false
        return rest == RareFields.Values()
    }

    private mutating func write(new id: JobID, _ position: UInt64, _ time: JobTimestamp) {
        add(#"{"uuid":"#, id)
        add(#","position":"#, position)
        add(#","created_on":"#, time)
        add("}")
    }

    private mutating func writeByTable(_ job: Job, duplicate: Bool = false) {
        // Without a comma.
        add("")
        json.write(job, duplicate: duplicate)
    }

    // MARK: Values, each after a fixed text

    private mutating func add(_ text: StaticString) { json.verbatim(text) }

    private mutating func add(_ label: StaticString, json text: [UInt8]) {
        add(label)
        json.raw(text)
    }

    private mutating func add(_ label: StaticString, _ text: String?) {
        add(label)
        if let text { json.string(text) } else { json.null() }
    }

    private mutating func add(_ label: StaticString, _ number: UInt64?) {
        add(label)
        if let number { json.number(number) } else { json.null() }
    }

    private mutating func add(_ label: StaticString, _ id: JobID) {
        add(label)
        json.uuid(id)
    }

    private mutating func add(_ label: StaticString, _ time: JobTimestamp?) {
        add(label)
        if let time { json.time(time) } else { json.null() }
    }
}
