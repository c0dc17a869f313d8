import DequeModule

/// The outcomes that a session keeps for retries, ordered by sequence number.
///
/// Each command adds one outcome and removes another. So an outcome with a single job, which is by far the most common case, is
/// stored without a heap reference, which would need reference counting. An entry takes at most as much memory as `StateCost`
/// says.
struct KeptAnswers: Sendable {
    private enum First: Sendable {
        case posted(RetainedOutcome.Posted)
        case claimed(RetainedOutcome.Claimed)
        case changed(RetainedOutcome.Changed)
        case done
        case bulk(UInt64)
        case refused
        case exchanged
    }

    /// The part that few outcomes have.
    private enum More: Sendable {
        case nothing
        case posted([RetainedOutcome.Posted])
        case claimed([RetainedOutcome.Claimed])
        case followUps([JobID])
        indirect case refused(JobboardError)
        case exchanged([RetainedOutcome])
    }

    private struct Entry: Sendable {
        let more: More
        let sequence: UInt64
        let first: First
    }

    private var entries: Deque<Entry> = []
    /// The accounted size of all outcomes.
    private(set) var bytes = 0

    var count: Int { entries.count }
    /// The lowest sequence number.
    var first: UInt64? { entries.first?.sequence }
    var last: UInt64? { entries.last?.sequence }

    subscript(offset: Int) -> SavedOutcome {
        let entry = entries[offset]
        return SavedOutcome(sequence: entry.sequence, outcome: Self.outcome(entry))
    }

    private static func outcome(_ entry: Entry) -> RetainedOutcome {
        switch (entry.first, entry.more) {
        case (.posted(let first), .posted(let others)): .posted(first, others)
        case (.posted(let first), _): .posted(first, [])
        case (.claimed(let first), .claimed(let others)): .claimed(first, others)
        case (.claimed(let first), _): .claimed(first, [])
        case (.changed(let job), .followUps(let posted)): .changed(job, posted)
        case (.changed(let job), _): .changed(job, [])
        case (.done, _): .done
        case (.bulk(let id), _): .bulk(id)
        case (.refused, .refused(let error)): .refused(error)
        case (.exchanged, .exchanged(let kept)): .exchanged(kept)
        case (.refused, _), (.exchanged, _): preconditionFailure("the outcome of request \(entry.sequence) is not there")
        }
    }

    private static func entry(_ sequence: UInt64, _ outcome: RetainedOutcome) -> Entry {
        switch outcome {
        case .posted(let first, let others):
            Entry(more: others.isEmpty ? .nothing : .posted(others), sequence: sequence, first: .posted(first))
        case .claimed(let first, let others):
            Entry(more: others.isEmpty ? .nothing : .claimed(others), sequence: sequence, first: .claimed(first))
        case .changed(let job, let posted):
            Entry(more: posted.isEmpty ? .nothing : .followUps(posted), sequence: sequence, first: .changed(job))
        case .done: Entry(more: .nothing, sequence: sequence, first: .done)
        case .bulk(let id): Entry(more: .nothing, sequence: sequence, first: .bulk(id))
        case .refused(let error): Entry(more: .refused(error), sequence: sequence, first: .refused)
        case .exchanged(let kept): Entry(more: .exchanged(kept), sequence: sequence, first: .exchanged)
        }
    }

    /// The index of the request's outcome, or the one where it would be inserted: nearly always at the end.
    func offset(of sequence: UInt64) -> (index: Int, isKept: Bool) {
        guard let last, last >= sequence else { return (entries.count, false) }
        var low = 0
        var high = entries.count
        while low < high {
            let middle = (low + high) / 2
            if entries[middle].sequence < sequence { low = middle + 1 } else { high = middle }
        }
        return (low, entries[low].sequence == sequence)
    }

    mutating func insert(_ outcome: RetainedOutcome, sequence: UInt64) {
        bytes += outcome.cost
        let index = offset(of: sequence).index
        let entry = Self.entry(sequence, outcome)
        if index == entries.count { entries.append(entry) } else { entries.insert(entry, at: index) }
    }

    mutating func remove(below sequence: UInt64) {
        while let first, first < sequence {
            let entry = entries.removeFirst()
            if case .nothing = entry.more { bytes -= StateCost.retained } else { bytes -= Self.outcome(entry).cost }
        }
    }
}
