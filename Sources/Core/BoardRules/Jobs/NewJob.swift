/// A job to be posted.
public struct NewJob: Sendable, Equatable {
    /// The job's identity. Posting a job with the same identity and content again has no effect.
    public var id: JobID { didSet { origin.kind = .chosen } }
    /// What the poster has chosen. It is not part of the job.
    private var origin = Origin(kind: .chosen)
    /// The job's name, 1 to 255 bytes.
    public var name: String
    /// JSON text of at most 1 MiB; empty for none.
    public var details: [UInt8]
    /// How urgent the job is. A child has its caller's priority unless you set one.
    public var priority: JobPriority { didSet { origin.namesPriority = true } }
    /// Nil if all other fields have their defaults, as in most jobs. Those are then cheap to copy, encode and check.
    package var options: PostOptions?

    /// The default of `maxLostClaims`. There is a limit by default, so that a job that crashes its workers is not retried
    /// forever.
    public static let defaultMaxLostClaims = 16

    /// `id`: nil for a random one.
    package init(id: JobID? = nil, name: String, details: [UInt8] = [], priority: JobPriority = .normal) {
        self.id = id ?? .random()
        origin = Origin(kind: id == nil ? .generated : .chosen)
        self.name = name
        self.details = details
        self.priority = priority
    }
}

extension NewJob {
    /// The logbook that the job points to.
    public var book: JobBook? {
        get { options?.values.book }
        set { changeOptions { $0.book = newValue } }
    }
    /// One job at a time can hold a key. A post whose key is held by another job does not add a job; `onConflict` says what it
    /// does.
    public var key: String? {
        get { options?.values.key }
        set { changeOptions { $0.key = newValue } }
    }
    /// When the key can be used for another job.
    public var keyUntil: KeyEnd {
        get { options?.values.keyUntil ?? .ended }
        set { changeOptions { $0.keyUntil = newValue } }
    }
    /// What this post does if another job holds the key. Unless you set it, a holder with this job's name is returned, and one
    /// with another name is refused with `duplicate`.
    public var onConflict: KeyConflict {
        get { options?.values.onConflict ?? .same }
        set { chosenConflict = newValue }
    }
    /// Nil unless the poster has set `onConflict`.
    package var chosenConflict: KeyConflict? {
        get { onConflict != .same || options?.values.isSameExplicit == true ? onConflict : nil }
        set {
            changeOptions { values in
                values.onConflict = newValue ?? .same
                values.isSameExplicit = newValue == .same
            }
        }
    }
    /// The job can't be claimed before this time.
    public var notBefore: JobTimestamp? {
        get { options?.values.notBefore }
        set { changeOptions { $0.notBefore = newValue } }
    }
    /// Words to find the job by: at most 8, each of 1 to 64 letters, digits or `. _ : = / -`.
    public var tags: [String] {
        get { options?.values.tags ?? [] }
        set { changeOptions { $0.tags = newValue } }
    }
    /// The trace context of the caller (W3C `traceparent`), which is handed to the worker that claims the job.
    public var traceparent: String? {
        get { options?.values.traceparent }
        set { changeOptions { $0.traceparent = newValue } }
    }
    package var keyMilliseconds: UInt64? {
        get { options?.values.keyMilliseconds }
        set { changeOptions { $0.keyMilliseconds = newValue } }
    }
    package var delayMilliseconds: UInt64? {
        get { options?.values.delayMilliseconds }
        set { changeOptions { $0.delayMilliseconds = newValue } }
    }
    package var expiresAfterMilliseconds: UInt64? {
        get { options?.values.expiresAfterMilliseconds }
        set { changeOptions { $0.expiresAfterMilliseconds = newValue } }
    }
    package var leaseMilliseconds: UInt32? {
        get { options?.values.leaseMilliseconds }
        set { changeOptions { $0.leaseMilliseconds = newValue } }
    }
    package var failureLimit: UInt32? {
        get { options?.values.failureLimit }
        set { changeOptions { $0.failureLimit = newValue } }
    }
    package var lostClaimLimit: UInt32? {
        get { options?.values.lostClaimLimit }
        set { changeOptions { $0.lostClaimLimit = newValue } }
    }
    package var extras: JobExtras? {
        get { options?.values.extras }
        set { changeOptions { $0.extras = newValue } }
    }
    package var earlierRun: EarlierRun? {
        get { options?.values.earlierRun }
        set { changeOptions { $0.earlierRun = newValue } }
    }

    private mutating func changeOptions(_ change: (inout PostOptions.Values) -> Void) {
        var values = options?.values ?? PostOptions.Values()
        change(&values)
        options = PostOptions(values)
    }
}

extension NewJob {
    /// Whether the id was not chosen by the poster.
    package var hasGeneratedID: Bool { origin.kind == .generated }

    /// Whether a user chose the id, so that a job which has left memory may have it.
    package var hasChosenID: Bool { origin.kind == .chosen }

    /// Says that a program has made up the id for this post. Unlike a generated one, it stays when the request is repeated.
    package mutating func markIDAsMadeUp() { if hasChosenID { origin.kind = .madeUp } }

    /// Gives the job another id that its poster did not choose.
    package mutating func generate(_ id: JobID) {
        self.id = id
        origin.kind = .generated
    }

    /// The job without what differs each time that the same request is made: a random id, and the trace context.
    package var normalized: NewJob {
        var job = self
        job.traceparent = nil
        if hasGeneratedID { job.id = JobID(high: 0, low: 0) }
        return job
    }

    /// The job as format 6 can say it, where `same` is the default.
    package var withoutExplicitSame: NewJob {
        guard chosenConflict == .same else { return self }
        var job = self
        job.chosenConflict = nil
        return job
    }

    /// Whether the poster has set the priority to `normal`, which is also the default. Only a child is sent with this.
    package var namesNormalPriority: Bool {
        get { origin.namesPriority && priority == .normal }
        set { origin.namesPriority = newValue }
    }

    /// Jobs with the same id and priority are equal, wherever these are from.
    private struct Origin: Sendable, Equatable {
        enum Kind { case generated, madeUp, chosen }

        var kind: Kind
        var namesPriority = false

        static func == (_: Origin, _: Origin) -> Bool { true }
    }
}

// Durations are stored in whole milliseconds, rounded up, and numbers in 32 bits, as in the log. Values out of range are replaced
// by the nearest valid one.
extension NewJob {
    /// The job holds its key for this long after the post, whatever becomes of it. Not together with `keyUntil`.
    public var keyLasts: Duration? {
        get { keyMilliseconds.map { .milliseconds($0) } }
        set { keyMilliseconds = newValue?.clampedMilliseconds }
    }
    /// The job can't be claimed for this long after the post. Not together with `notBefore`.
    public var delay: Duration? {
        get { delayMilliseconds.map { .milliseconds($0) } }
        set { delayMilliseconds = newValue?.clampedMilliseconds }
    }
    /// The job is trashed if it is still unclaimed this long after the post.
    public var expiresAfter: Duration? {
        get { expiresAfterMilliseconds.map { .milliseconds($0) } }
        set { expiresAfterMilliseconds = newValue?.clampedMilliseconds }
    }
    /// The lease of claims that don't ask for one: how long a claim lasts unless its owner extends it.
    public var lease: Duration? {
        get { leaseMilliseconds.map { .milliseconds($0) } }
        set { leaseMilliseconds = newValue.map { UInt32(clamping: $0.clampedMilliseconds) } }
    }
    /// The job is trashed after this many failures, at least 1; nil for no limit.
    public var maxFailures: Int? {
        get { failureLimit.map(Int.init) }
        set {
            changeOptions {
                $0.failureLimit = newValue.map { UInt32(clamping: $0) }
                $0.isFailureLimitDefault = false
            }
        }
    }

    /// Says that `maxFailures` is a library's default, so it counts from the job's last new step.
    public var isMaxFailuresDefault: Bool {
        get { options?.values.isFailureLimitDefault ?? false }
        set { changeOptions { $0.isFailureLimitDefault = newValue } }
    }
    /// The job is trashed after this many claims whose lease expired; 0 for never, nil for `defaultMaxLostClaims`.
    public var maxLostClaims: Int? {
        get { lostClaimLimit.map(Int.init) }
        set { lostClaimLimit = newValue.map { UInt32(clamping: $0) } }
    }
}

extension NewJob {
    /// The bytes that count towards the size limit of a post.
    package var textBytes: Int {
        let bytes = name.utf8.count + details.count
        guard options != nil else { return bytes }
        return bytes + (key?.utf8.count ?? 0) + (book?.name.utf8.count ?? 0) + tags.textBytes + (traceparent?.utf8.count ?? 0)
            + (extras?.cost ?? 0) - (extras?.values.parents?.cost ?? 0)
    }

    /// Whether the job holds its key until a certain time.
    package var hasTimedKey: Bool { if case .time? = keyEnd(at: JobTimestamp(milliseconds: 0)) { true } else { false } }

    /// Nil if the job holds its key as long as it is on the board.
    package func keyEnd(at now: JobTimestamp) -> KeyEnd? {
        if let keyMilliseconds { return .time(now.adding(milliseconds: Int64(clamping: keyMilliseconds))) }
        return keyUntil == .ended ? nil : keyUntil
    }
}
