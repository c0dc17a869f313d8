import BoardRules
import CommandSupport
import WireFormat

/// A job as a file has it, which may be the output of `jobboard list`.
struct FiledJob: Sendable {
    /// What a listed job had that its copy lacks.
    enum Loss: String, CaseIterable {
        case claim = "were claimed, and are now unclaimed"
        case end = "were trashed or complete, and can now be claimed; --keep-state prevents that"
        case expiry = "had an expiry, which is not copied"
        case key = "no longer held their key, which is left out"
        case result = "were complete, and are left out"
    }

    var job: NewJob
    let board: String?
    let state: JobState?
    /// Why it is in the trash, if it is.
    let lastFailure: String?
    private(set) var losses: [Loss] = []

    /// The job gets its uuid here, so that repeating its post can't create a second one.
    init(_ value: JSONValue, of text: [UInt8]) throws(JobboardError) {
        func member(_ name: String) -> JSONValue? { value.members?.first { $0.name == name && !$0.value.isNull }?.value }
        job = try NewJobJSON.read(value, of: text, otherwise: .random())
        board = member("board")?.string
        if board == nil, member("board") != nil { throw JobboardError(.invalidArgument, "\"board\" must be a string") }
        state = member("state")?.string.flatMap { JobState(spelled: $0) }
        lastFailure = member("last_failure")?.string
        guard let state else { return }
        if state == .claimed { losses.append(.claim) }
        if member("expires_on") != nil { losses.append(.expiry) }
        // A board refuses a key whose time is over. The margin covers the time until the post.
        if case .time(let end) = job.keyUntil, end.milliseconds < JobTimestamp.now.milliseconds + 5000 {
            (job.key, job.keyUntil) = (nil, .ended)
            losses.append(.key)
        }
    }
}
