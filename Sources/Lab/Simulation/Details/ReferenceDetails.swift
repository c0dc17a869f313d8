import BoardState
import Consensus
import WireFormat

/// The details that the committed log has given each job, against which all answers are checked.
struct ReferenceDetails {
    /// All large details so far.
    private(set) var byKey: [UInt64: [UInt8]] = [:]
    /// The entry that has set each of them.
    private(set) var entries: [UInt64: LogIndex] = [:]
    /// Each job's details over time; nil for small ones.
    private var versions: [JobID: Set<[UInt8]?>] = [:]

    mutating func take(_ added: [LargeDetails], _ events: [JobEvent], in entry: LogIndex) {
        for details in added {
            byKey[details.key] = details.bytes
            entries[details.key] = entry
        }
        for event in events where [.posted, .replaced, .continued].contains(event.kind) {
            if let job = event.job { versions[job, default: []].insert(byKey[event.position]) }
        }
    }

    /// `mayBeLost`: faults may have taken every reachable copy of some details.
    func check(_ response: Response, mayBeLost: Bool) throws(Violation) {
        var jobs: [Job] = []
        let isPreview = if case .bulkPreview = response { true } else { false }
        response.forEachJob { jobs.append($0) }
        for job in jobs {
            guard job.referencedBytes == 0 else { throw Violation("job \(job.id) is served with a reference as its details") }
            guard let known = versions[job.id], !known.contains(job.details), !known.contains(nil), !job.isGone else { continue }
            // A write that is repeated or claims nothing may leave them out, and so do previews and memory's
            // copy of a complete job.
            let isLeftOut = response.commandOutcome.map { job.isPartial || !$0.claimedJobs.contains(job) }
            let mayLack = isLeftOut ?? (job.isPartial ? mayBeLost : job.state == .complete || isPreview)
            guard job.details.isEmpty, mayLack else {
                throw Violation(
                    "job \(job.id) is served with \(job.details.count) bytes of details that it never had: \(response)")
            }
        }
    }
}

extension Outcome {
    fileprivate var claimedJobs: [Job] { ofOperations.flatMap { if case .claimed(let jobs) = $0 { jobs } else { [Job]() } } }
}
