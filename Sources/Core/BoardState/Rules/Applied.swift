/// What a command did. New and claimed jobs are named by their slots, so that only the node that answers has to build them.
///
/// Valid until the next command is applied.
enum Applied {
    /// The first job and the others, all of them new.
    case posted(Slot, [Slot])
    case claimed(Slot, [Slot])
    case other(Outcome)
    /// Without outcomes if no one asked for them.
    indirect case exchanged([Outcome], kept: [RetainedOutcome])

    static var nothingClaimed: Applied { .other(.claimed([])) }

    /// Not a slot, since the job may be forgotten already.
    static func changed(_ job: consuming Job) -> Applied { .other(.changed(job)) }
}

extension BoardMachine {
    private static let oneNew = [false]

    @inline(__always)
    func outcome(of applied: Applied) -> Outcome {
        switch applied {
        case .posted(let first, let others):
            .posted(jobs(first, others), duplicates: others.isEmpty ? Self.oneNew : Self.oneNew + others.map { _ in false })
        case .claimed(let first, let others):
            .claimed(others.isEmpty ? [claimedJob(in: first)] : ([first] + others).map { claimedJob(in: $0) })
        case .other(let outcome): outcome
        case .exchanged(let outcomes, _): .exchanged(outcomes)
        }
    }

    @inline(__always)
    private func jobs(_ first: Slot, _ others: [Slot]) -> [Job] {
        guard !others.isEmpty else { return [job(in: first)] }
        return ([first] + others).map { job(in: $0) }
    }

    /// The same as `outcome(of:).retained`.
    @inline(__always)
    func retained(of applied: Applied) -> RetainedOutcome? {
        switch applied {
        case .posted(let first, let others): .posted(slots[first].posted, others.isEmpty ? [] : others.map { slots[$0].posted })
        case .claimed(let first, let others):
            .claimed(slots[first].claimed, others.isEmpty ? [] : others.map { slots[$0].claimed })
        case .other(let outcome): outcome.retained
        case .exchanged(_, let kept): .exchanged(kept)
        }
    }
}

extension JobRecord {
    fileprivate var posted: RetainedOutcome.Posted { RetainedOutcome.Posted(id: id, position: position, isDuplicate: false) }

    fileprivate var claimed: RetainedOutcome.Claimed {
        RetainedOutcome.Claimed(id: id, position: position, fence: fence ?? 0, end: claimEnd ?? .session(0))
    }
}
