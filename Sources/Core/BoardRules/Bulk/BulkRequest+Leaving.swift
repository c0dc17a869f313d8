extension BulkRequest {
    /// Why a job in the trash must not run again by accident. Each is a word of its last failure.
    package enum Caution: String, Sendable {
        case cancelled
        case unknown
    }

    /// Why a restore of many jobs leaves this one in the trash; nil if there is no reason, or if the filter asks for such jobs.
    package func caution(failure: String?, marks: JobExtras.Marks) -> Caution? {
        guard action == .restore || action == .retry else { return nil }
        if failure == Caution.cancelled.rawValue || marks.contains(.isCancelled) { return asks(for: "cancel") ? nil : .cancelled }
        // The error of a step or child follows its name.
        return TextSearch("outcome unknown: ").isFound(in: failure) && !asks(for: "unknown") ? .unknown : nil
    }

    /// A text such as `expired` matches such jobs by chance.
    private func asks(for word: String) -> Bool {
        filter.terms.contains { $0.field == .failure && TextSearch(word).isFound(in: $0.value) }
    }
}

extension BulkRequest.Caution {
    private var fact: String { self == .cancelled ? "was cancelled" : "may have run already" }

    /// The error for a job that is left.
    package func refusal(of job: JobID) -> JobboardError {
        let way = "restore it by its id, or select such jobs with failure~\(rawValue)"
        return JobboardError(.invalidArgument, "job \(job) \(fact); \(way)")
    }

    /// The same for a job that would call such a job again. `other`: its id, if it is on the same board.
    package func refusal(of job: JobID, calling other: JobID?) -> JobboardError {
        let callee = other.map { "job \($0)" } ?? "a job on another board"
        return JobboardError(.invalidArgument, "job \(job) would call \(callee) again, which \(fact); restore it by its id")
    }
}
