/// A refusal that sessions store as a reason and its values, so that its wording is not part of the format.
package final class StoredRefusal: Sendable {
    /// The numbers, and the meaning of the values, are part of format 3.
    package enum Kind: UInt8, Sendable {
        /// The job's id.
        case cancelComplete = 1
        /// The board, and the number of its pinned jobs.
        case tooManyPins = 2
        /// From format 4 on, like all that follow.
        case exchangeFull = 3
        /// The board.
        case buildingNameIndex = 4
        /// The job's id, and the step's name.
        case noStep = 5
        /// The job's id, and the limits on the number and the size.
        case stepsFull = 6
        case inboxFull = 7
        /// The job's id, and the limit.
        case tooManyWaits = 8
        case tooManyCallers = 9
        /// The job's id.
        case callsItself = 10
        case signalComplete = 11
        case signalTrashed = 12
        case hidesSteps = 13
        case suspended = 14
        case keyOfRunningJob = 15
        /// The board, and the key.
        case noKeyHolder = 16
        /// The ids of the job and of its `on_trash` job.
        case hookHasFired = 17
        /// From format 5 on. The board, and its `max_bytes`.
        case overMaxBytes = 18
        case overAllowance = 19
        /// The job's id.
        case noCancelledRun = 20
        case needsRaces = 21
        /// From format 6 on. The job's id.
        case needsAttempts = 22
        /// The job's id, and the step's name.
        case handledFailure = 23
        /// The id of a child, and that of its `on_trash` job if it has been posted.
        case compensating = 24
        /// The job's id.
        case lastClaim = 25
        /// From format 7 on. The beginning of the message, and the id and name of the key's holder.
        case keyOfOtherName = 26
        /// The job's id.
        case acceptsUnheldJob = 27
        /// The job's id, and the limit.
        case tooManyTopics = 28
        /// The request's id.
        case otherRequest = 29
        /// The key.
        case keyOfEndedJob = 30
        /// The job's id, and the pattern.
        case atSharedLimit = 31
        /// The job's id, and its group.
        case groupPaused = 32
        /// The pattern of a policy without an order, and that of the `fifo` one.
        case dropsOrder = 33
        /// The board, and the limit.
        case tooManySharedLimits = 34
        /// The board, and the pattern.
        case noSharedLimit = 35
        /// The job's id.
        case superseded = 36
    }

    package static let maxValues = 4

    package let kind: Kind
    package let values: [String]

    package init(_ kind: Kind, _ values: [String]) {
        self.kind = kind
        self.values = values
    }

    package var error: JobboardError {
        func value(_ index: Int) -> String { index < values.count ? values[index] : "?" }
        var error =
            switch kind {
            case .cancelComplete:
                JobboardError(.unclaimable, "job \(value(0)) is complete, so it can't be cancelled", reason: .complete)
            case .tooManyPins:
                JobboardError(
                    .quotaExceeded,
                    "board \(value(0)) keeps \(value(1)) complete jobs for unfinished dependants, which is its limit; "
                        + "finish or cancel those first")
            case .exchangeFull:
                JobboardError(
                    .overloaded, "the exchange's answer is full; send this operation again (budget exchange_answer_bytes)",
                    reason: .exchangeFull)
            case .buildingNameIndex:
                JobboardError(.overloaded, "board \(value(0)) is building its index of names; try again shortly")
            case .noStep: JobboardError(.invalidArgument, "job \(value(0)) has no step '\(value(1))'")
            case .stepsFull:
                JobboardError(
                    .tooLarge, "job \(value(0)) has no room: it can have \(value(1)) steps and signals, with \(value(2)) bytes")
            case .inboxFull:
                JobboardError(
                    .quotaExceeded, "the inbox of job \(value(0)) is full: it holds \(value(1)) signals, with \(value(2)) bytes")
            case .tooManyWaits: JobboardError(.tooLarge, "job \(value(0)) can have at most \(value(1)) pending sleeps and waits")
            case .tooManyCallers:
                JobboardError(.quotaExceeded, "\(value(1)) steps already wait for job \(value(0)), which is the limit")
            case .callsItself:
                JobboardError(.invalidArgument, "the child has the id or key of job \(value(0)), which would wait for itself")
            case .signalComplete:
                JobboardError(.unclaimable, "job \(value(0)) is complete, so it takes no signals", reason: .complete)
            case .signalTrashed:
                JobboardError(.unclaimable, "job \(value(0)) is trashed, so it takes no signals", reason: .trashed)
            case .hidesSteps:
                JobboardError(
                    .unclaimable, "job \(value(0)) has steps that only a newer worker can see", reason: .needsNewerWorker)
            case .suspended: JobboardError(.unclaimable, "job \(value(0)) is suspended", reason: .suspended)
            case .keyOfRunningJob:
                JobboardError(.duplicate, "job \(value(0)) holds the key, and can't be changed since its workflow has begun")
            case .noKeyHolder: JobboardError(.notFound, "no job on board \(value(0)) holds the key '\(value(1))'")
            case .hookHasFired:
                JobboardError(
                    .invalidArgument,
                    "on_trash of job \(value(0)) has posted job \(value(1)), which may have undone its steps; "
                        + "restore it afresh, from a step, or keeping its steps")
            case .noCancelledRun: JobboardError(.notClaimed, "job \(value(0)) does not wait for this run to end")
            case .needsRaces:
                JobboardError(
                    .unclaimable, "job \(value(0)) uses first, version or continue_with, which only a newer worker knows",
                    reason: .needsNewerWorker)
            case .needsAttempts:
                JobboardError(.unclaimable, "job \(value(0)) has steps that need a newer worker", reason: .needsNewerWorker)
            case .handledFailure:
                JobboardError(
                    .invalidArgument,
                    "job \(value(0)) has gone on after step '\(value(1))' failed, and may have made up for it; "
                        + "restore it from a step, or keeping its steps")
            case .compensating:
                JobboardError(
                    .unclaimable,
                    values.count < 2
                        ? "child \(value(0)) is being cancelled, and its on_trash job must end first"
                        : "job \(value(1)), the on_trash of child \(value(0)), must end first; "
                            + "if it is trashed, restore or purge it",
                    reason: .compensating)
            case .lastClaim:
                JobboardError(.invalidArgument, "job \(value(0)) runs at_most_once, so it can't be suspended, held or continued")
            case .keyOfOtherName:
                JobboardError(
                    .duplicate,
                    "\(value(0))the key is that of job \(value(1)), which has another name, '\(value(2))'; "
                        + "use a key for each name, or set on_conflict to same to get that job")
            case .acceptsUnheldJob:
                JobboardError(.invalidArgument, "job \(value(0)) isn't held; accept it once the deployed code has held it")
            case .tooManyTopics:
                JobboardError(.tooLarge, "job \(value(0)) can emit on at most \(value(1)) topics before its next step ends")
            case .otherRequest: JobboardError(.duplicate, "another request has the id '\(value(0))'; take a new one")
            case .keyOfEndedJob:
                JobboardError(
                    .duplicate, "a job that has ended holds the key '\(value(0))' until its key_until, and takes no signals")
            case .atSharedLimit:
                JobboardError(
                    .unclaimable, "job \(value(0)) must wait for the shared limit of groups '\(value(1))'", reason: .limited)
            case .groupPaused:
                JobboardError(.unclaimable, "job \(value(0)) must wait: group \(value(1)) is paused", reason: .paused)
            case .dropsOrder where value(0) == value(1):
                JobboardError(
                    .invalidArgument, "the new policy for '\(value(0))' would end its order fifo; give it an order, fifo or ready"
                )
            case .dropsOrder:
                JobboardError(
                    .invalidArgument,
                    "the policy for '\(value(0))' would take the order fifo of '\(value(1))' from its groups; "
                        + "give it an order, fifo or ready")
            case .tooManySharedLimits:
                JobboardError(.invalidArgument, "board \(value(0)) can have at most \(value(1)) shared limits; delete one first")
            case .noSharedLimit: JobboardError(.notFound, "board \(value(0)) has no shared limit for groups '\(value(1))'")
            case .superseded:
                JobboardError(.duplicate, "a newer job with its key has superseded job \(value(0)); post it again to run it")
            case .overMaxBytes: JobboardError(.quotaExceeded, "board \(value(0)) would exceed its max_bytes of \(value(1))")
            case .overAllowance:
                JobboardError(
                    .quotaExceeded,
                    "board \(value(0)) would exceed its max_bytes of \(value(1)), and the allowance for children and follow-ups")
            }
        error.stored = self
        return error
    }
}
