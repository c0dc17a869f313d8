/// A named, trackable unit of work, as it stood at one moment of the log.
///
/// Fields that most jobs leave empty are stored together behind one reference, so that copying a job is cheap.
public struct Job: Sendable, Equatable {
    // `Optional<T>` is spelled out since a `T?` would start as nil, and the initializer would then copy the whole job.

    /// The job's UUID.
    public let id: JobID
    /// The board it was posted to.
    public let board: String
    /// The name that workers can ask for when they claim.
    public let name: String
    /// The JSON text posted with the job, unchanged; empty if there was none.
    public package(set) var details: [UInt8]
    /// How urgent the job is.
    public package(set) var priority: JobPriority
    /// The length of large details, while `details` holds only their reference; otherwise 0. No client ever gets such a job.
    package var referencedBytes: UInt32 = 0
    /// When the job was posted.
    public let createdOn: JobTimestamp
    /// The position of the job's POSTED event. It determines the posting order.
    public let position: UInt64
    /// The current state.
    public package(set) var state: JobState
    /// Whether some fields are missing. Only happens in the repeated answer to a retried request, if the job's details are no
    /// longer kept, or if they don't fit into the answer any more; if the job is gone; and if no reachable node has its details.
    public package(set) var isPartial = false
    /// Whether the board no longer knows the job, since it was purged, or consumed long ago. Only happens in answers to requests
    /// that were made before, and to posts whose key such a job holds.
    ///
    /// Then the answer still has the job's `id`, `board` and `position`, and what the request did: the `state` in which it left
    /// the job, and the `owner`, `fence` and end of a claim. All other fields are empty.
    public package(set) var isGone = false
    /// Whether this complete job may have been run again or purged since. Only happens if all nodes have lost a later part of
    /// the archive, and its events were not at hand to rule that out.
    public package(set) var mayBeOutdated = false
    /// The job was claimed in format 6. That claim began at `lastModified`, unless the rare fields have another time.
    package var hasClaimStart = false
    /// The job is claimed, in format 5, by a worker that knows races.
    package var ownerSeesRaces = false
    /// Likewise in format 6, by a worker that knows attempts and holds.
    package var ownerKnowsAttempts = false
    /// When the job last changed.
    public package(set) var lastModified: JobTimestamp
    /// The worker that has claimed the job or, if it is complete, that consumed it; otherwise nil.
    public package(set) var owner: Optional<String>
    /// The fence of that claim.
    public package(set) var fence: Optional<UInt64>
    /// What ends the current claim unless its owner does; nil if unclaimed.
    package var claimEnd: Optional<ClaimEnd>
    /// The number of times the job was claimed.
    package var claimCount: UInt32
    /// The number of times the job was abandoned with a failure.
    package var failureCount: UInt32
    /// The fields that most jobs leave empty.
    package var rare: Optional<RareFields>

    package init(
        id: JobID, board: String, name: String, details: [UInt8], priority: JobPriority, createdOn: JobTimestamp,
        position: UInt64,
        state: JobState = .unclaimed, lastModified: JobTimestamp, owner: String? = nil, fence: UInt64? = nil,
        leaseUntil: JobTimestamp? = nil, claims: UInt32 = 0, failures: UInt32 = 0, rare: RareFields? = nil
    ) {
        self.id = id
        self.board = board
        self.name = name
        self.details = details
        self.priority = priority
        self.createdOn = createdOn
        self.position = position
        self.state = state
        self.lastModified = lastModified
        self.owner = owner
        self.fence = fence
        claimEnd = leaseUntil.map { .lease(until: $0) }
        claimCount = claims
        failureCount = failures
        self.rare = rare
    }
}

/// The fields that most jobs leave empty. Immutable: `changing` makes a new instance.
package final class RareFields: Sendable, Equatable {
    package struct Values: Sendable, Equatable {
        package var book: JobBook?
        package var key: String?
        /// Nil for `ended`.
        package var keyEnd: KeyEnd?
        package var notBefore: JobTimestamp?
        package var expiresOn: JobTimestamp?
        /// The default lease for claims of this job, in milliseconds.
        package var leaseMilliseconds: UInt32?
        package var maxFailures: UInt32?
        package var isMaxFailuresDefault = false
        package var lastFailure: String?
        package var lostClaims: UInt32 = 0
        package var maxLostClaims: UInt32?
        /// The length of a result that has left memory for the archive; otherwise 0. No client ever gets such a job.
        package var movedResultBytes: UInt32 = 0
        /// The JSON text given when the job was consumed.
        package var result: [UInt8]?
        package var tags: [String] = []
        /// The JSON text that the present owner gave with its last extend, and the last one of an earlier owner.
        package var progress: [UInt8]?
        package var lastProgress: [UInt8]?
        package var traceparent: String?
        /// Only if there are any.
        package var followUps: FollowUps?
        package var extras: JobExtras?
        /// When the current claim began; only once `lastModified` has moved on.
        package var claimedOn: JobTimestamp?

        package init() {}

        /// The length of all texts and lists, without details.
        package var textBytes: Int {
            var bytes = (book?.name.utf8.count ?? 0) + (key?.utf8.count ?? 0) + (lastFailure?.utf8.count ?? 0)
            bytes += (result?.count ?? 0) + (progress?.count ?? 0) + (lastProgress?.count ?? 0) + (traceparent?.utf8.count ?? 0)
            bytes += FollowUps.bytes(of: followUps?.jobs.count ?? 0) + (extras?.cost ?? 0)
            return tags.isEmpty ? bytes : bytes + tags.textBytes
        }
    }

    package let values: Values

    package init(_ values: Values) {
        self.values = values
    }

    /// The fields after a change; nil if all of them are empty then.
    package static func changing(_ fields: RareFields?, _ change: (inout Values) -> Void) -> RareFields? {
        var values = fields?.values ?? Values()
        change(&values)
        return values == Values() ? nil : RareFields(values)
    }

    package static func == (left: RareFields, right: RareFields) -> Bool {
        left === right || left.values == right.values
    }
}

extension Job {
    /// The number of times the job was claimed, except for claims that were given back unstarted or ended in a suspension.
    public var claims: Int { Int(claimCount) }
    /// The number of times the job was abandoned with a failure.
    public var failures: Int { Int(failureCount) }
    /// When the current claim began; nil if the job is not claimed, or was claimed before its cluster had format 6.
    public var claimedOn: JobTimestamp? { hasClaimStart ? rare?.values.claimedOn ?? lastModified : nil }
    /// The logbook that the job points to.
    public var book: JobBook? { rare?.values.book }
    /// The key, which no other job on the board can have until `keyUntil`.
    public var key: String? { rare?.values.key }
    /// When the key can be used for another job; nil if the job has no key.
    public var keyUntil: KeyEnd? { key == nil ? nil : rare?.values.keyEnd ?? .ended }
    /// The job can't be claimed before this time.
    public var notBefore: JobTimestamp? { rare?.values.notBefore }
    /// The job is trashed at this time if it is still unclaimed.
    public var expiresOn: JobTimestamp? { rare?.values.expiresOn }
    /// The lease of claims that don't ask for one.
    public var lease: Duration? { leaseMilliseconds.map { .milliseconds($0) } }
    package var leaseMilliseconds: UInt32? { rare?.values.leaseMilliseconds }
    /// The job is trashed after this many failures; nil for no limit.
    public var maxFailures: Int? { rare?.values.maxFailures.map(Int.init) }
    /// Whether `maxFailures` is a library's default, which leaves out the `overcomeFailures`.
    public var isMaxFailuresDefault: Bool { rare?.values.isMaxFailuresDefault ?? false }
    /// The failures that count towards `maxFailures` and the backoff.
    package var countedFailures: Int { failures - (isMaxFailuresDefault ? overcomeFailures : 0) }
    /// The number of claims that ended because their lease expired.
    public var lostClaims: Int { Int(lostClaimCount) }
    package var lostClaimCount: UInt32 { rare?.values.lostClaims ?? 0 }
    /// The job is trashed after this many lost claims; 0 for never, nil for `NewJob.defaultMaxLostClaims`.
    public var maxLostClaims: Int? { rare?.values.maxLostClaims.map(Int.init) }
    /// The text of the last failure, or the reason why the job was trashed.
    public var lastFailure: String? { rare?.values.lastFailure }
    /// The JSON text given when the job was consumed.
    public var result: [UInt8]? { rare?.values.result }
    package var hasMovedResult: Bool { rare?.values.movedResultBytes ?? 0 > 0 }
    /// Words to find the job by.
    public var tags: [String] { rare?.values.tags ?? [] }
    /// How far the owner has come, as the JSON text that it gave when it last extended its lease.
    public var progress: [UInt8]? { rare?.values.progress }
    /// The last `progress` of an earlier claim, from which the next owner can go on.
    public var lastProgress: [UInt8]? { rare?.values.lastProgress }
    /// The trace context (W3C `traceparent`) of the client that posted the job.
    public var traceparent: String? { rare?.values.traceparent }

    /// For an answer that is about another claim than the current one, or about none.
    package mutating func forgetClaimStart() {
        hasClaimStart = false
        if rare?.values.claimedOn != nil { changeRare { $0.claimedOn = nil } }
    }

    /// Changes fields behind the reference, and removes the reference if all of them are empty.
    package mutating func changeRare(_ change: (inout RareFields.Values) -> Void) { rare = RareFields.changing(rare, change) }
}

extension Job {
    /// The maximum size, in an answer, of all fields with a fixed size and of the lengths of the texts.
    fileprivate static let fieldBytes = 128

    /// The maximum size of the job in an answer, in bytes.
    package var answerBytes: Int {
        Self.answerBytes(texts: board.utf8.count + name.utf8.count + detailsBytes + (owner?.utf8.count ?? 0), rare: rare)
    }

    /// The length of its details, wherever they are.
    package var detailsBytes: Int { referencedBytes > 0 ? Int(referencedBytes) : details.count }

    /// `texts`: the bytes of its board, name, details and owner.
    package static func answerBytes(texts: Int, rare: RareFields?) -> Int { fieldBytes + texts + (rare?.values.byteCount ?? 0) }
}

extension NewJob {
    /// The maximum size of the job in the answer to its post, in bytes.
    package func answerBytes(on board: String) -> Int {
        Job.fieldBytes + RareFields.Values.fieldBytes + board.utf8.count + textBytes
    }
}

extension RareFields.Values {
    fileprivate static let fieldBytes = 96

    fileprivate var byteCount: Int { Self.fieldBytes + textBytes + Int(movedResultBytes) }
}
