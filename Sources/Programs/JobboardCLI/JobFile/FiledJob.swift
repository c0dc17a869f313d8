import BoardRules
import CommandSupport
import WireFormat

/// A job as a file has it, which may be the output of `jobboard list`.
struct FiledJob: Sendable {
    /// What a listed job had that its copy lacks.
    enum Loss: String, CaseIterable {
        case claim = "claimed before, now unclaimed"
        case end = "trashed or complete before, now claimable (--keep-state prevents that)"
        case expiry = "copied without the expiry"
        case key = "copied without a key that was released or about to be"
        case result = "left out because complete"
        case board = "posted to the board from --board or JOBBOARD_BOARD instead of the listed one"
        case conflict = "not posted because another job has the key"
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
        // A board refuses a key whose time is over, and a released key may belong to another listed job by now.
        let isReleased =
            if case .time(let end) = job.keyUntil {
                end.milliseconds < JobTimestamp.now.milliseconds + 5000
            } else {
                state == .trashed || state == .complete || job.keyUntil == .claimed && member("claims")?.unsigned ?? 0 > 0
            }
        if job.key != nil, isReleased {
            (job.key, job.keyUntil) = (nil, .ended)
            losses.append(.key)
        }
    }
}
