import Primitives

/// The part of an outcome that a session keeps, to answer a retry. It has only what identifies the answer; everything else about
/// the jobs is read from the board when the request is repeated.
///
/// An outcome with one job needs no allocation: the array for further jobs is empty.
package enum RetainedOutcome: Sendable, Equatable {
    package struct Posted: Sendable, Equatable {
        package var id: JobID
        package var position: UInt64
        package var isDuplicate: Bool

        package init(id: JobID, position: UInt64, isDuplicate: Bool) {
            self.id = id
            self.position = position
            self.isDuplicate = isDuplicate
        }
    }

    package struct Claimed: Sendable, Equatable {
        package var id: JobID
        package var position: UInt64
        package var fence: UInt64
        package var end: ClaimEnd

        package init(id: JobID, position: UInt64, fence: UInt64, end: ClaimEnd) {
            self.id = id
            self.position = position
            self.fence = fence
            self.end = end
        }
    }

    /// A job after it was changed. What ends the claim is set while it is claimed, and the fence also when it is complete.
    package struct Changed: Sendable, Equatable {
        package var id: JobID
        package var position: UInt64
        package var fence: UInt64?
        package var end: ClaimEnd?
        /// The last field, so that it fits into the padding.
        package var state: JobState

        package init(id: JobID, position: UInt64, state: JobState, fence: UInt64?, end: ClaimEnd?) {
            self.id = id
            self.position = position
            self.state = state
            self.fence = fence
            self.end = end
        }
    }

    /// The first job and the others, as for `claimed`.
    case posted(Posted, [Posted])
    case claimed(Claimed, [Claimed])
    /// With the jobs that were posted by the same consume.
    case changed(Changed, [JobID])
    case done
    /// The id of a bulk operation that was begun or cancelled.
    case bulk(UInt64)
    indirect case refused(JobboardError)
    /// One for each operation that was carried out before the answer was full; `done` for a claim that found no job.
    case exchanged([RetainedOutcome])

    var isRefusal: Bool {
        if case .refused = self { true } else { false }
    }

    /// The accounted size in bytes, at least as much as the outcome takes in memory and in a snapshot.
    @inline(__always)
    package var cost: Int {
        switch self {
        case .posted(_, let others): StateCost.retained + others.count * StateCost.retainedJob
        case .claimed(_, let others): StateCost.retained + others.count * StateCost.retainedClaim
        case .changed(_, let followUps): StateCost.retained + followUps.count * StateCost.retainedJob
        case .done, .bulk: StateCost.retained
        case .refused(let error):
            2 * StateCost.retained + error.textBytes
        case .exchanged(let kept): Self.cost(of: kept)
        }
    }

    @inline(never)
    private static func cost(of kept: [RetainedOutcome]) -> Int { StateCost.retained + kept.sum { $0.cost } }
}

extension Outcome {
    /// The part that a session keeps; nil when a session is opened or closed, and for a claim that found no job. That of an
    /// exchange is in `Applied`.
    ///
    /// A property and not an initializer, since an initializer would copy the outcome for each command.
    var retained: RetainedOutcome? {
        switch self {
        case .sessionOpened, .sessionClosed, .exchanged, .created: return nil
        case .posted(let jobs, let duplicates):
            guard !jobs.isEmpty else { return nil }
            let rest = jobs.count == 1 ? [] : zip(jobs, duplicates).dropFirst().map { $0.posted(isDuplicate: $1) }
            return .posted(jobs[0].posted(isDuplicate: duplicates[0]), rest)
        case .claimed(let jobs):
            guard !jobs.isEmpty else { return nil }
            return .claimed(jobs[0].claimed, jobs.count == 1 ? [] : jobs.dropFirst().map(\.claimed))
        case .changed(let job): return job.changed
        case .done: return .done
        case .bulk(let operation): return .bulk(operation.id)
        case .refused(let error): return .refused(error)
        }
    }
}

extension Job {
    @inline(__always)
    func posted(isDuplicate: Bool) -> RetainedOutcome.Posted {
        RetainedOutcome.Posted(id: id, position: position, isDuplicate: isDuplicate)
    }

    @inline(__always)
    var changed: RetainedOutcome {
        .changed(RetainedOutcome.Changed(id: id, position: position, state: state, fence: fence, end: claimEnd), followUps)
    }

    @inline(__always)
    var claimed: RetainedOutcome.Claimed {
        RetainedOutcome.Claimed(id: id, position: position, fence: fence ?? 0, end: claimEnd ?? .session(0))
    }
}

extension Job {
    /// What is still known about a job that was forgotten.
    init(goneWith id: JobID, board: String, position: UInt64, state: JobState) {
        let unknown = JobTimestamp(milliseconds: 0)
        self.init(
            id: id, board: board, name: "", details: [], priority: .normal, createdOn: unknown, position: position,
            state: state, lastModified: unknown)
        isPartial = true
        isGone = true
    }

    /// Restores the job's fields as of this claim.
    mutating func claim(as claim: RetainedOutcome.Claimed, by who: String?) {
        if state != .claimed || fence != claim.fence { forgetClaimStart() }
        state = .claimed
        owner = who ?? owner
        fence = claim.fence
        claimEnd = claim.end
    }

    /// The job without all fields that can be large or that most jobs leave empty.
    var outline: Job {
        var job = self
        job.fill(with: nil)
        if rare?.values.claimedOn != nil { job.hasClaimStart = false }
        job.rare = nil
        return job
    }

    /// The job without details, checkpoint, steps, result and follow-ups, as in the answers to extend, abandon and others.
    package var withoutBody: Job {
        var job = self
        job.dropBody()
        return job
    }

    mutating func dropBody() {
        if !details.isEmpty { fill(with: []) }
        if extras != nil { dropCheckpointAndSteps() }
        if onTrash != nil { changeWorkflow { $0.hook = nil } }
        guard let rare = rare?.values, rare.result != nil || rare.followUps != nil || rare.movedResultBytes > 0 else { return }
        changeRare {
            $0.result = nil
            $0.followUps = nil
            $0.movedResultBytes = 0
        }
    }
}

extension Outcome {
    /// Whether two answers to the same request are equivalent: of the same kind, with the same ids, positions, fences, leases,
    /// states and follow-ups. Other fields of the jobs may have changed in between.
    package func isSameAnswer(as other: Outcome) -> Bool {
        switch (self, other) {
        case (.posted(let jobs, let duplicates), .posted(let others, let otherDuplicates)):
            duplicates == otherDuplicates
                && jobs.elementsEqual(others) { $0.id == $1.id && $0.position == $1.position }
        case (.claimed(let jobs), .claimed(let others)): jobs.elementsEqual(others) { $0.hasSameClaim(as: $1) }
        case (.changed(let job), .changed(let other)): job.hasSameClaim(as: other) && job.followUps == other.followUps
        case (.bulk(let operation), .bulk(let other)): operation.id == other.id
        case (.exchanged(let outcomes), .exchanged(let others)): outcomes.elementsEqual(others) { $0.isSameAnswer(as: $1) }
        case (.created(let position, _), .posted(let jobs, let duplicates)),
            (.posted(let jobs, let duplicates), .created(let position, _)):
            !duplicates.contains(true) && jobs.indices.allSatisfy { jobs[$0].position == position + UInt64($0) }
        default: self == other
        }
    }
}

extension Job {
    fileprivate func hasSameClaim(as other: Job) -> Bool {
        id == other.id && position == other.position && state == other.state && owner == other.owner && fence == other.fence
            && claimEnd == other.claimEnd
    }
}
