/// The result of applying a command.
///
/// Large parts are stored by reference, since an outcome is passed on about ten times on its way from the rules to the wire.
package enum Outcome: Sendable, Equatable {
    case sessionOpened(UInt64)
    case sessionClosed
    /// In the order of the post; `duplicates[i]` tells whether job i existed before.
    case posted([Job], duplicates: [Bool])
    /// The claimed jobs, in claim order; empty if none was claimable.
    case claimed([Job])
    /// The job after it was extended, abandoned or consumed.
    indirect case changed(Job)
    /// A board has the pauses and settings that were asked for.
    case done
    /// A bulk operation as it stands: it has begun, or was cancelled.
    indirect case bulk(BulkOperation)
    indirect case refused(JobboardError)
    /// One for each operation of an exchange.
    case exchanged([Outcome])
    /// Only in an exchange: all jobs of a post are new and `isTakenVerbatim`. The first has this position, and the others follow.
    case created(position: UInt64, time: JobTimestamp)
}

extension Outcome {
    /// The number of jobs in the outcome.
    package var jobCount: Int {
        switch self {
        case .sessionOpened, .sessionClosed, .done, .bulk, .refused, .created: 0
        case .posted(let jobs, _), .claimed(let jobs): jobs.count
        case .changed: 1
        case .exchanged(let outcomes): outcomes.reduce(0) { $0 + $1.jobCount }
        }
    }

    /// The approximate size of the outcome in an answer, in bytes.
    package var answerBytes: Int {
        switch self {
        case .sessionOpened, .sessionClosed, .done, .refused: 256
        case .posted(let jobs, _), .claimed(let jobs): jobs.reduce(64) { $0 + $1.answerBytes }
        case .changed(let job): job.answerBytes
        case .bulk(let operation): operation.cost
        case .created: 32
        case .exchanged(let outcomes): outcomes.reduce(64) { $0 + $1.answerBytes }
        }
    }
}
