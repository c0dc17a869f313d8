import Primitives

/// The arguments of jobs to post.
extension CommandValidator {
    func check(_ jobs: [NewJob]) throws(JobboardError) {
        guard jobs.count <= limits.postJobs else {
            throw JobboardError(.tooLarge, "one post has at most \(limits.postJobs) jobs, not \(jobs.count)")
        }
        var bytes = 0
        for index in jobs.indices {
            do throws(JobboardError) {
                bytes += try jobs.lend(at: index) { job throws(JobboardError) in
                    try check(job)
                    return job.textBytes
                }
            } catch {
                guard jobs.count > 1 else { throw error }
                throw JobboardError(error.code, "job \(index + 1) of \(jobs.count): \(error.message)")
            }
        }
        guard bytes <= limits.postBytes else {
            throw JobboardError(.tooLarge, "one post has at most \(limits.postBytes) bytes, not \(bytes)")
        }
    }

    private func check(_ job: NewJob) throws(JobboardError) {
        try check(job.name, "a job's name")
        try check(json: job.details, "the details")
        if job.options != nil { try checkOptions(of: job) }
    }

    private func checkOptions(of job: NewJob) throws(JobboardError) {
        if !format.has(.versions) { try format.requireTenants(for: job) }
        if let key = job.key { try check(key, "a key") }
        if let book = job.book, book.name.utf8.count > limits.nameBytes {
            throw JobboardError(.invalidArgument, "a book's name has at most \(limits.nameBytes) bytes")
        }
        if let book = job.book, book.name.hasControlCharacter { throw Self.controlCharacter(in: "a book's name") }
        if !job.tags.isEmpty { try check(tags: job.tags) }
        if let trace = job.traceparent { try check(trace, "traceparent") }
        try check(job.notBefore, "not_before")
        try checkHolding(of: job)
        if job.extras != nil { try checkExtras(of: job) }
        try check(delay: job.delayMilliseconds, "the delay")
        guard job.notBefore == nil || job.delayMilliseconds == nil else {
            throw JobboardError(.invalidArgument, "a job has a delay or not_before, not both")
        }
        try check(delay: job.expiresAfterMilliseconds, "the time to expiry")
        if job.expiresAfterMilliseconds == 0 { throw JobboardError(.invalidArgument, "the time to expiry must be at least 1 ms") }
        try check(lease: job.leaseMilliseconds)
        if job.isMaxFailuresDefault, job.failureLimit == nil {
            throw JobboardError(.invalidArgument, "max_failures_is_default goes with max_failures")
        }
        if job.failureLimit == 0 {
            throw JobboardError(.invalidArgument, "max_failures must be at least 1; leave it out for no limit")
        }
    }

    /// Checks how long the job holds its key. A `key_until` in the past is refused only when a new job is posted, so that a
    /// repeated post still finds its job.
    private func checkHolding(of job: NewJob) throws(JobboardError) {
        if job.key == nil, job.keyUntil != .ended || job.keyMilliseconds != nil || job.onConflict != .same {
            throw JobboardError(.invalidArgument, "key_until and on_conflict go with a key")
        }
        if case .time(let end) = job.keyUntil { try check(end, "key_until") }
        try check(delay: job.keyMilliseconds, "the time for which a key is held")
        if job.keyMilliseconds == 0 { throw JobboardError(.invalidArgument, "a key can't be held for 0 ms") }
        guard job.keyUntil == .ended || job.keyMilliseconds == nil else {
            throw JobboardError(.invalidArgument, "a key is held until key_until or for a time after the post, not both")
        }
    }

    func check(tags: [String]) throws(JobboardError) {
        guard tags.count <= limits.tags else {
            throw JobboardError(.invalidArgument, "a job has at most \(limits.tags) tags, not \(tags.count)")
        }
        for (index, tag) in tags.enumerated() {
            guard (1...limits.tagBytes).contains(tag.utf8.count), tag.utf8.allSatisfy(Self.isOfTag) else {
                throw JobboardError(
                    .invalidArgument,
                    "a tag has 1 to \(limits.tagBytes) characters out of A-Z, a-z, 0-9, '.', '_', ':', '=', '/', '-'")
            }
            guard !tags[..<index].contains(tag) else { throw JobboardError(.invalidArgument, "the tag \(tag) is given twice") }
        }
    }

    private static func isOfTag(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "-")...UInt8(ascii: ":"),
            UInt8(ascii: "="), UInt8(ascii: "_"):
            true
        default: false
        }
    }
}
