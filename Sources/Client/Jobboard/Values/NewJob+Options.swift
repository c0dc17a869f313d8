public import BoardRules

extension NewJob {
    /// A job whose details are given as JSON text.
    /// - Parameter detailsJSON: at most 1 MiB; empty for no details.
    public init(_ name: String, detailsJSON: [UInt8] = []) {
        self.init(name: name, details: detailsJSON)
    }

    /// A job with the common options; see the properties of the same names. Set the others, such as `keyUntil`, afterwards.
    /// - Parameters:
    ///   - name: the kind of work, 1 to 255 bytes; workers can claim jobs by name.
    ///   - details: the input of the job; stored as JSON of at most 1 MiB.
    ///   - id: the job's identity; nil for a random one. Give your own to make the post safe to repeat: a second post with the
    ///     same id and content has no effect.
    ///   - priority: jobs of higher priority are claimed first; nil for `normal`, or in a child, for its caller's.
    ///   - book: a reference to a logbook; the board keeps it and never opens the book.
    ///   - key: at most one job on the board has this key; while it holds the key, posting another has no effect.
    ///   - notBefore: the job can't be claimed before this time.
    ///   - delay: the job can't be claimed for this long after the post; not together with `notBefore`.
    ///   - expiresAfter: the job is trashed if it is unclaimed this long after the post.
    ///   - lease: how long a claim lasts unless it is extended, if the claim does not specify a lease.
    ///   - maxFailures: the job is trashed after this many failures; nil for no limit.
    ///   - maxLostClaims: the job is trashed after this many claims whose lease expired; 0 for no limit, nil for 16.
    ///   - tags: labels to find the job by, at most 8.
    /// - Throws: `invalid_argument` if the details can't be encoded.
    public init(
        _ name: String, details: some Encodable, id: JobID? = nil, priority: JobPriority? = nil, book: JobBook? = nil,
        key: String? = nil, notBefore: JobTimestamp? = nil, delay: Duration? = nil, expiresAfter: Duration? = nil,
        lease: Duration? = nil, maxFailures: Int? = nil, maxLostClaims: Int? = nil, tags: [String] = []
    ) throws(JobboardError) {
        self.init(id: id, name: name, details: try JSONCoding.encode(details, what: "the details of '\(name)'"))
        if let priority { self.priority = priority }
        self.book = book
        self.key = key
        if key == nil, let own = (details as? any KeyedDetails)?.jobKey, !own.isEmpty { self.key = own }
        self.notBefore = notBefore
        self.delay = delay
        self.expiresAfter = expiresAfter
        self.lease = lease
        self.maxFailures = maxFailures
        self.maxLostClaims = maxLostClaims
        self.tags = tags
    }
}
