/// What the commands for single jobs would say about the jobs of a bulk operation.
public struct BulkNotices: Sendable, Equatable {
    /// About the jobs that run again, or are deleted: the first ten of each kind.
    public package(set) var warnings: [BulkNotice] = []
    /// Why jobs are skipped: the first ten of each kind.
    public package(set) var refusals: [BulkNotice] = []
    /// The check before an operation's start has not seen all jobs.
    package var isPartial = false

    package init() {}

    package var isEmpty: Bool { warnings.isEmpty && refusals.isEmpty }

    /// How many jobs the operation skips, but brings back through their callers.
    package var calledAgain: Int { warnings.filter { $0.kind == BulkNotice.calledAgain }.total }

    package mutating func add(_ next: BulkNotices) {
        for notice in next.warnings { warnings.tally(notice) }
        for notice in next.refusals { refusals.tally(notice) }
    }

    /// Adds the warnings of a job that is restored.
    package mutating func add(restoring job: JobID, _ explanation: JobExplanation, _ reset: StepReset) {
        let lasting = explanation.restoreWarnings(for: .afresh)
        for text in explanation.restoreWarnings(for: reset) {
            let kind =
                text == JobExplanation.replacedWarning ? "replaced" : lasting.contains(text) ? BulkNotice.compensated : "step"
            warnings.tally(BulkNotice(job: job, kind: kind, text: text))
        }
    }

    /// Adds the warnings of a job that is purged. `explanation`: nil unless the job is in memory.
    package mutating func add(purging job: Job, _ explanation: JobExplanation?) {
        let copies = job.warningsOfCopies
        for text in JobExplanation.purgeWarnings(of: explanation, stored: job) {
            warnings.tally(BulkNotice(job: job.id, kind: copies.contains(text) ? "copy" : "needed", text: text))
        }
    }
}

/// A warning or a refusal that one job of a bulk operation gets.
public struct BulkNotice: Sendable, Equatable {
    /// The job.
    public let job: JobID
    /// For a refusal, the error's code. For a warning `compensated`, `called_again`, `replaced`, `step`, `key`, `needed` or
    /// `copy`. New kinds may be added.
    public let kind: String
    /// For people.
    public package(set) var text: String
    /// How many notices of this kind were left out after this one.
    public package(set) var more: Int

    package init(job: JobID, kind: String, text: String, more: Int = 0) {
        self.job = job
        self.kind = kind
        self.text = text
        self.more = more
    }

    package static let compensated = "compensated"
    package static let calledAgain = "called_again"
    /// Each kind has its own limit, so that many harmless notices can't hide a grave one.
    package static let maxOfKind = 10
}

extension JobboardError {
    /// Why a bulk restore that drops steps skips a child.
    package static func leftToCaller(_ job: JobID, _ caller: JobID) -> JobboardError {
        JobboardError(.invalidArgument, "job \(job) is left to its caller \(caller), whose work is repeated too")
    }
}

extension [BulkNotice] {
    /// Their number, with those that were left out.
    package var total: Int { reduce(0) { $0 + 1 + $1.more } }

    /// Appends a notice, or only counts it if there are enough of its kind.
    package mutating func tally(_ notice: BulkNotice) {
        guard count(where: { $0.kind == notice.kind }) >= BulkNotice.maxOfKind,
            let last = lastIndex(where: { $0.kind == notice.kind })
        else { return append(notice) }
        self[last].more += 1 + notice.more
    }
}
