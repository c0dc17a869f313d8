package import BoardRules
import WireFormat

/// The exit codes. Scripts depend on these numbers.
package enum ExitStatus: Int32 {
    case ok = 0
    case failed = 1
    case usage = 2
    case notFound = 3
    /// Unclaimable, not owner, not claimed, stale fence, duplicate, paused, not in the trash, idempotency key reused, change
    /// refused.
    case refused = 4
    case unavailable = 5
    case notAllowed = 6
    case nothingToClaim = 7
    case outcomeUnknown = 8
    /// Of `jobboard step`: the job has to wait, and its script should end.
    case suspended = 9
    /// Of `jobboard step`: the command or the child has failed, or the wait has timed out.
    case stepFailed = 10
    /// Of `jobboard ask`: the job has refused the request.
    case requestRefused = 11
    /// Of `jobboard ask`: the job has ended or is trashed, and has not answered.
    case unanswered = 12

    /// The exit code for an error of the cluster. An unknown outcome takes precedence over the kind of the error.
    package init(_ error: JobboardError) {
        if error.outcome == .unknown {
            self = .outcomeUnknown
            return
        }
        switch error.code {
        case .notFound, .compacted: self = .notFound
        case .unclaimable, .duplicate, .notClaimed, .notOwner, .staleFence, .paused, .notTrashed, .idempotencyKeyReused:
            self = .refused
        case MemberChange.refused, MaintenanceStep.refused, .quotaExceeded: self = .refused
        case .invalidArgument, .tooLarge: self = .usage
        case .overloaded, .unavailable, .readOnly, .sessionExpired, .closed, .moved: self = .unavailable
        case .unauthorized, .forbidden: self = .notAllowed
        default: self = .failed
        }
        // These two tell scripts that nothing was done.
        if error.outcome == .applied, self == .unavailable || self == .notAllowed { self = .failed }
    }
}
