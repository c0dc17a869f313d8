public import BoardRules

/// A board whose events can be watched.
public protocol NotifyingJobBoard: JobBoard {
    /// Every event of the board, exactly once and in order.
    /// - Parameter position: the position of the first event wanted; nil for events from now on.
    func events(from position: UInt64?) -> JobEventSequence
}

/// A job that appeared on the board or left it. Every `NotifyingJobBoard` reports at least these two.
@nonexhaustive public enum JobNotification: Sendable, Hashable {
    /// The job was posted.
    case posted(JobID)
    /// The job left the board: it was consumed, trashed or purged.
    case removal(JobID)
}

extension JobEvent {
    /// The event as a notification; nil unless the job was posted, consumed, trashed or purged. So there is none for a job
    /// that is restored from the trash: watch for the kind `restored` if that matters.
    public var notification: JobNotification? {
        guard let job else { return nil }
        return switch kind {
        case .posted: .posted(job)
        case .consumed, .trashed, .purged: .removal(job)
        default: nil
        }
    }
}
