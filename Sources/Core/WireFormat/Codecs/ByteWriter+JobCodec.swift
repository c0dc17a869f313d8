package import BoardRules
import Primitives

// The encoding of a job, and of a job to post. The bits of a flags varint say which optional fields are present, in the order
// of these fields.

extension ByteWriter {
    package mutating func jobID(_ id: JobID) {
        pair(high: id.high, low: id.low)
    }

    package mutating func sessionKey(_ key: SessionKey) {
        pair(high: key.high, low: key.low)
    }

    package mutating func timestamp(_ time: JobTimestamp) {
        signedVarint(time.milliseconds)
    }

    mutating func book(_ book: JobBook) {
        jobID(book.uuid)
        string(book.name)
    }

    mutating func newJob(_ job: NewJob) {
        varint(job.options.map { Self.flags(of: $0.values) } ?? 0)
        u8(job.priority.rawValue)
        jobID(job.id)
        string(job.name)
        byteString(job.details)
        if let options = job.options { postOptions(options.values) }
    }

    private static func flags(of job: PostOptions.Values) -> UInt64 {
        flag(job.book != nil, 0) | flag(job.key != nil, 1) | flag(job.notBefore != nil, 2)
            | flag(job.delayMilliseconds != nil, 3) | flag(job.expiresAfterMilliseconds != nil, 4)
            | flag(job.leaseMilliseconds != nil, 5) | flag(job.failureLimit != nil, 6) | flag(job.lostClaimLimit != nil, 7)
            | flag(!job.tags.isEmpty, 8) | flag(job.traceparent != nil, 9) | flag(job.keyUntil != .ended, 10)
            | flag(job.keyMilliseconds != nil, 11) | flag(job.namesConflict, 12) | flag(job.extras != nil, 13)
            | flag(job.isFailureLimitDefault, 14) | flag(job.earlierRun != nil, 16)
    }

    private mutating func postOptions(_ job: PostOptions.Values) {
        if let value = job.book { book(value) }
        if let value = job.key { string(value) }
        if let value = job.notBefore { timestamp(value) }
        if let value = job.delayMilliseconds { varint(value) }
        if let value = job.expiresAfterMilliseconds { varint(value) }
        if let value = job.leaseMilliseconds { varint(UInt64(value)) }
        if let value = job.failureLimit { varint(UInt64(value)) }
        if let value = job.lostClaimLimit { varint(UInt64(value)) }
        if !job.tags.isEmpty { tags(job.tags) }
        if let value = job.traceparent { string(value) }
        if job.keyUntil != .ended { keyEnd(job.keyUntil) }
        if let value = job.keyMilliseconds { varint(value) }
        if job.namesConflict { u8(job.onConflict.rawValue) }
        if let value = job.extras { jobExtras(value, isPosted: true) }
        if let value = job.earlierRun { earlierRun(value) }
    }

    /// Only for keys that are held until the job is claimed, or until a certain time.
    private mutating func keyEnd(_ end: KeyEnd) {
        var moment: JobTimestamp?
        if case .time(let time) = end { moment = time }
        bool(moment != nil)
        if let moment { timestamp(moment) }
    }

    mutating func tags(_ tags: [String]) {
        varint(UInt64(tags.count))
        for tag in tags { string(tag) }
    }

    mutating func newJobs(_ jobs: [NewJob]) {
        varint(UInt64(jobs.count))
        if jobs.count > 1 { reserve(jobs.indices.reduce(0) { $0 + jobs[$1].details.count + Self.usualJobBytes }) }
        jobs.lendEach { newJob($0) }
    }

    /// `withBoard`: false if the reader knows the board.
    package mutating func job(_ job: Job, withBoard: Bool = true) {
        varint(jobFlags(job))
        u8(job.state.rawValue)
        u8(job.priority.rawValue)
        jobID(job.id)
        if withBoard { string(job.board) }
        string(job.name)
        byteString(job.details)
        timestamp(job.createdOn)
        timestamp(job.lastModified)
        varint(job.position)
        varint(UInt64(job.claims))
        varint(UInt64(job.failures))
        if let value = job.owner { string(value) }
        if let value = job.fence { varint(value) }
        if let value = job.leaseUntil { timestamp(value) }
        if let value = job.session { varint(value) }
        if let rare = job.rare { rareFields(rare.values) }
    }

    private mutating func rareFields(_ rare: RareFields.Values) {
        if let value = rare.book { book(value) }
        if let value = rare.key { string(value) }
        if let value = rare.notBefore { timestamp(value) }
        if let value = rare.expiresOn { timestamp(value) }
        if let value = rare.leaseMilliseconds { varint(UInt64(value)) }
        if let value = rare.maxFailures { varint(UInt64(value)) }
        if let value = rare.lastFailure { string(value) }
        if let value = rare.result { byteString(value) }
        if rare.lostClaims > 0 { varint(UInt64(rare.lostClaims)) }
        if let value = rare.maxLostClaims { varint(UInt64(value)) }
        if !rare.tags.isEmpty { tags(rare.tags) }
        if let value = rare.progress { byteString(value) }
        if let value = rare.lastProgress { byteString(value) }
        if let value = rare.traceparent { string(value) }
        if let value = rare.keyEnd { keyEnd(value) }
        if let value = rare.followUps {
            jobIDs(value.jobs)
            varint(value.content)
        }
        if let value = rare.extras { jobExtras(value, isPosted: false) }
        if let value = rare.claimedOn { timestamp(value) }
    }

    package mutating func jobIDs(_ ids: [JobID]) {
        varint(UInt64(ids.count))
        for id in ids { jobID(id) }
    }

    /// The session that owns the claim stands in the place of the lease, though its bit is a later one.
    fileprivate static let sessionFlag: UInt64 = 20

    private func jobFlags(_ job: Job) -> UInt64 {
        let flags =
            flag(job.owner != nil, 0) | flag(job.fence != nil, 1) | flag(job.leaseUntil != nil, 2) | flag(job.isPartial, 11)
            | flag(job.session != nil, Self.sessionFlag) | flag(job.isGone, 21) | flag(job.mayBeOutdated, 23)
            | flag(job.ownerSeesRaces, 25) | flag(job.ownerKnowsAttempts, 26)
            | flag(job.hasClaimStart, 27)
        guard let rare = job.rare?.values else { return flags }
        return flags | flag(rare.book != nil, 3) | flag(rare.key != nil, 4) | flag(rare.notBefore != nil, 5)
            | flag(rare.expiresOn != nil, 6) | flag(rare.leaseMilliseconds != nil, 7) | flag(rare.maxFailures != nil, 8)
            | flag(rare.lastFailure != nil, 9) | flag(rare.result != nil, 10)
            | flag(rare.lostClaims > 0, 12) | flag(rare.maxLostClaims != nil, 13) | flag(!rare.tags.isEmpty, 14)
            | flag(rare.progress != nil, 15) | flag(rare.lastProgress != nil, 16) | flag(rare.traceparent != nil, 17)
            | flag(rare.keyEnd != nil, 18) | flag(rare.followUps != nil, 19) | flag(rare.extras != nil, 22)
            | flag(rare.isMaxFailuresDefault, 24) | flag(rare.claimedOn != nil, 28)
    }

    /// A job in an answer. It follows its length, so that a reader can skip what a newer node adds at the end.
    mutating func answered(_ job: Job) {
        precondition(job.referencedBytes == 0, "an answer has a reference in place of a job's details")
        let item = beginFrame()
        self.job(job)
        endFrame(item)
    }

    package mutating func jobs(_ jobs: [Job]) {
        varint(UInt64(jobs.count))
        reserve(for: jobs)
        jobs.lendEach { answered($0) }
    }

    /// More than most jobs take besides their details.
    private static var usualJobBytes: Int { 128 }

    mutating func reserve(for jobs: [Job]) {
        if jobs.count > 1 { reserve(jobs.indices.reduce(0) { $0 + jobs[$1].details.count + Self.usualJobBytes }) }
    }
}

extension ByteReader {
    /// The size of the smallest job to post in bytes: flags, priority, id and three lengths.
    static let smallestNewJob = 20
    /// The size of the smallest job in an answer in bytes: its length, flags, state, priority, id, three lengths, two times and
    /// three numbers.
    static let smallestJob = 31

    /// The flags of a job's rare fields.
    private static let rareFlags: UInt64 = 0x114f_f7f8

    package mutating func jobID() throws(WireError) -> JobID {
        let (high, low) = try pair()
        return JobID(high: high, low: low)
    }

    package mutating func sessionKey() throws(WireError) -> SessionKey {
        let (high, low) = try pair()
        return SessionKey(high: high, low: low)
    }

    package mutating func timestamp() throws(WireError) -> JobTimestamp {
        JobTimestamp(milliseconds: try signedVarint())
    }

    package mutating func priority() throws(WireError) -> JobPriority {
        try tag("priority")
    }

    mutating func book() throws(WireError) -> JobBook {
        JobBook(uuid: try jobID(), name: try string())
    }

    /// `mayHaveHook`: false within a hook, which bounds the recursion.
    mutating func newJob(mayHaveHook: Bool = true) throws(WireError) -> NewJob {
        let flags = try flags(known: mayHaveHook ? 0x1_7fff : 0x7fff)
        let priority = try priority()
        guard flags != 0 else { return NewJob(id: try jobID(), name: try name(), details: try byteString(), priority: priority) }
        var job = NewJob(id: try jobID(), name: try name(), details: try byteString(), priority: priority)
        job.options = try postOptions(flags, mayHaveHook: mayHaveHook)
        return job
    }

    private mutating func postOptions(_ flags: UInt64, mayHaveHook: Bool) throws(WireError) -> PostOptions? {
        var job = PostOptions.Values()
        if flags.has(0) { job.book = JobBook(uuid: try jobID(), name: try name()) }
        if flags.has(1) { job.key = try name() }
        if flags.has(2) { job.notBefore = try timestamp() }
        if flags.has(3) { job.delayMilliseconds = try varint() }
        if flags.has(4) { job.expiresAfterMilliseconds = try varint() }
        if flags.has(5) { job.leaseMilliseconds = try varint32() }
        if flags.has(6) { job.failureLimit = try varint32() }
        if flags.has(7) { job.lostClaimLimit = try varint32() }
        if flags.has(8) {
            job.tags = try tags()
            guard !job.tags.isEmpty else { throw WireError("an empty list of tags") }
        }
        if flags.has(9) { job.traceparent = try name() }
        if flags.has(10) { job.keyUntil = try keyEnd() }
        if flags.has(11) { job.keyMilliseconds = try varint() }
        if flags.has(12) {
            job.onConflict = try tag("conflict of keys")
            job.isSameExplicit = job.onConflict == .same
            guard job.namesConflict else { throw WireError("a field for the usual conflict of keys") }
        }
        if flags.has(13) { job.extras = try jobExtras(isPosted: true, mayHaveHook: mayHaveHook) }
        job.isFailureLimitDefault = flags.has(14)
        if flags.has(16) { job.earlierRun = try earlierRun() }
        return PostOptions(job)
    }

    mutating func tags() throws(WireError) -> [String] {
        var tags: [String] = []
        for _ in 0..<(try count(minimumSize: 1, maximum: RequestBounds.tags)) { tags.append(try name()) }
        return tags
    }

    private mutating func keyEnd() throws(WireError) -> KeyEnd { try bool() ? .time(timestamp()) : .claimed }

    mutating func newJobs() throws(WireError) -> [NewJob] {
        let count = try count(minimumSize: Self.smallestNewJob, maximum: RequestBounds.newJobs)
        var jobs: [NewJob] = []
        jobs.reserveCapacity(count)
        for _ in 0..<count { jobs.append(try newJob()) }
        return jobs
    }

    /// `known`: the board, if the bytes don't contain it.
    package mutating func job(on known: String? = nil) throws(WireError) -> Job {
        let flags = try flags(known: 0x1f7f_ffff)
        let state: JobState = try tag("job state")
        let priority = try priority()
        let id = try jobID()
        let board: String
        if let known { board = known } else { board = try string() }
        let name = try string()
        let details = try byteString()
        let createdOn = try timestamp()
        let lastModified = try timestamp()
        let position = try varint()
        let claims = try varint32()
        let failures = try varint32()
        let owner = try flags.has(0) ? string() : nil
        let fence = try flags.has(1) ? varint() : nil
        let leaseUntil = try flags.has(2) ? timestamp() : nil
        let session = try flags.has(ByteWriter.sessionFlag) ? varint() : nil
        guard leaseUntil == nil || session == nil else { throw WireError("a claim with a lease and a session") }
        var job = Job(
            id: id, board: board, name: name, details: details, priority: priority, createdOn: createdOn, position: position,
            state: state, lastModified: lastModified, owner: owner, fence: fence, leaseUntil: leaseUntil, claims: claims,
            failures: failures, rare: try flags & Self.rareFlags == 0 ? nil : rareFields(flags))
        // Bit 23 is not among the known ones, so that only answers can have it.
        job.isPartial = flags.has(11)
        job.isGone = flags.has(21)
        job.mayBeOutdated = flags.has(23)
        guard job.isPartial || !job.isGone else { throw WireError("a whole job that is gone") }
        job.hasClaimStart = flags.has(27)
        job.ownerSeesRaces = flags.has(25)
        job.ownerKnowsAttempts = flags.has(26)
        if let session { job.claimEnd = .session(session) }
        return job
    }

    private mutating func rareFields(_ flags: UInt64) throws(WireError) -> RareFields? {
        var values = RareFields.Values()
        if flags.has(3) { values.book = try book() }
        if flags.has(4) { values.key = try string() }
        if flags.has(5) { values.notBefore = try timestamp() }
        if flags.has(6) { values.expiresOn = try timestamp() }
        if flags.has(7) { values.leaseMilliseconds = try varint32() }
        if flags.has(8) { values.maxFailures = try varint32() }
        if flags.has(9) { values.lastFailure = try string() }
        if flags.has(10) { values.result = try byteString() }
        if flags.has(12) {
            values.lostClaims = try varint32()
            guard values.lostClaims > 0 else { throw WireError("a field for 0 lost claims") }
        }
        if flags.has(13) { values.maxLostClaims = try varint32() }
        if flags.has(14) {
            values.tags = try tags()
            guard !values.tags.isEmpty else { throw WireError("an empty list of tags") }
        }
        if flags.has(15) { values.progress = try byteString() }
        if flags.has(16) { values.lastProgress = try byteString() }
        if flags.has(17) { values.traceparent = try string() }
        if flags.has(18) { values.keyEnd = try keyEnd() }
        if flags.has(19) { values.followUps = FollowUps(jobs: try jobIDs(), content: try varint()) }
        values.isMaxFailuresDefault = flags.has(24)
        if flags.has(22) { values.extras = try jobExtras(isPosted: false) }
        if flags.has(28) { values.claimedOn = try timestamp() }
        // A newer node's extras may consist only of parts that are skipped.
        return flags & Self.rareFlags == 1 << 22 && values.extras == nil ? nil : RareFields(values)
    }

    /// A list that is left out if it is empty.
    package mutating func jobIDs() throws(WireError) -> [JobID] {
        let count = try count(minimumSize: 16, maximum: AnswerBounds.jobs)
        guard count > 0 else { throw WireError("an empty list of jobs") }
        var ids: [JobID] = []
        ids.reserveCapacity(count)
        for _ in 0..<count { ids.append(try jobID()) }
        return ids
    }

    mutating func answeredJob() throws(WireError) -> Job {
        var item = try item()
        let job = try item.job()
        try item.finish()
        return job
    }

    package mutating func jobs() throws(WireError) -> [Job] {
        let count = try count(minimumSize: Self.smallestJob, maximum: AnswerBounds.jobs)
        var jobs: [Job] = []
        jobs.reserveCapacity(count)
        for _ in 0..<count { jobs.append(try answeredJob()) }
        return jobs
    }
}
