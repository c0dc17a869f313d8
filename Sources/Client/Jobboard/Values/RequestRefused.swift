public import BoardRules

/// The handler has refused a request.
public struct RequestRefused: Error, Sendable, Equatable, CustomStringConvertible {
    /// The id of the request.
    public let request: String
    /// The job that has refused it.
    public let job: JobID
    /// The handler's reason.
    public let reason: String

    init(_ request: String, _ status: RequestStatus) {
        self.request = request
        job = status.job
        reason = String(decoding: JSONMember.unquoted(JSONSyntax.compacted(status.value)) ?? status.value, as: UTF8.self)
    }

    /// The job and its reason.
    public var description: String { "job \(job) refused the request: \(reason)" }
}

/// The job has ended, has started again or is trashed, and has not answered a request.
public struct RequestUnanswered: Error, Sendable, Equatable, CustomStringConvertible {
    /// The id of the request.
    public let request: String
    /// The job that had the request.
    public let job: JobID
    /// Whether the job is in the trash. If it is restored, it may still answer.
    public let isTrashed: Bool

    /// What has become of the job.
    public var description: String { "job \(job) \(isTrashed ? "was trashed" : "ended or continued") without answering" }
}

/// A request has no answer yet. It stays with its job, and `answer(toRequest:as:within:board:)` resumes the wait.
public struct RequestTimedOut: Error, Sendable, Equatable, CustomStringConvertible {
    /// The id of the request.
    public let request: String
    /// The job that has the request.
    public let job: JobID

    /// The job, and how to resume.
    public var description: String { "job \(job) has not answered yet; to resume, ask again with the request's id '\(request)'" }
}
