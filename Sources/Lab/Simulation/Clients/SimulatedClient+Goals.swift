import BoardRules
import WireFormat

/// What a client can want, and how that appears as a command and in the history.
extension SimulatedClient {
    enum Goal {
        case openSession
        case post(NewJob)
        case claim(JobID)
        case claimNext(count: UInt32, lease: UInt32, name: String?, fillsUp: Bool = false)
        case extend(JobID, fence: UInt64, lease: UInt32, progress: [UInt8]?)
        case abandon(JobID, fence: UInt64, delay: UInt64?, failure: String?)
        case abandonUnstarted(JobID, fence: UInt64, delay: UInt64?)
        case consume(JobID, fence: UInt64, followUp: NewJob?)
        /// `fence`: nil for a job that the client has not claimed.
        case trash(JobID, fence: UInt64?)
        case restore(JobID)
        case purge(JobID)
        case set(JobID, JobPriority)
        case release(JobID, toTrash: Bool)
        /// A command that is not in the history: a pause, its end, settings, or one for another board.
        case board(Command)
        /// A read of `SimulatedResults`.
        case result(Query)
        case owner(JobID)
        case show(JobID)
        case list
        /// Opens or closes a session that owns claims.
        case openOwning(SessionToken, ttl: UInt32)
        case closeOwning(SessionToken)
        /// Goals whose commands can be operations.
        case exchange([Goal])

        /// The goals of an exchange; any other goal is its only part.
        var parts: [Goal] { if case .exchange(let parts) = self { parts } else { [self] } }

        var isSignal: Bool {
            switch self {
            case .board(.workflow(.signal)), .board(.workflow(.send)): true
            default: false
            }
        }

        /// A post whose key another job has may change or signal that job, and says that it posted nothing.
        var mayChangeAnotherJob: Bool {
            switch self {
            case .post(let job): job.onConflict != .same
            case .board(.post(_, let jobs)): jobs.contains { $0.onConflict != .same }
            default: isSignal
            }
        }
    }

    /// Nil for a read, and for opening a session.
    func command(for goal: Goal) -> Command? {
        func credential(_ job: JobID, _ fence: UInt64?) -> ClaimCredential {
            ClaimCredential(board: Self.board, job: job, who: name, fence: fence)
        }
        switch goal {
        case .openSession, .list, .result, .owner, .show: return nil
        case .post(let job): return .post(board: Self.board, jobs: [job])
        case .claim(let job): return .claim(board: Self.board, job: job, who: name, leaseMilliseconds: nil)
        case .claimNext(let count, let lease, let wanted, let fillsUp):
            var want = ClaimNext(
                board: Self.board, who: name, count: count, leaseMilliseconds: lease, name: wanted, session: owning?.secret)
            want.fillsUp = fillsUp
            return .claimNext(want)
        case .extend(let job, let fence, let lease, let progress):
            return .extend(credential(job, fence), leaseMilliseconds: lease, progress: progress)
        case .abandon(let job, let fence, let delay, let failure):
            return .abandon(credential(job, fence), delayMilliseconds: delay, failure: failure)
        case .abandonUnstarted(let job, let fence, let delay):
            return .abandonUnstarted(credential(job, fence), delayMilliseconds: delay)
        case .consume(let job, let fence, let followUp):
            return .consume(credential(job, fence), result: nil, followUps: followUp.map { [$0] } ?? [])
        case .board(let wanted): return wanted
        case .trash(let job, let fence): return .trash(credential(job, fence), reason: "no use")
        case .restore(let job): return .restore(board: Self.board, job: job)
        case .purge(let job): return .purge(board: Self.board, job: job)
        case .set(let job, let priority):
            var changes = JobChanges()
            changes.priority = priority
            changes.notBefore = JobTimestamp(milliseconds: 0)
            return .set(board: Self.board, job: job, changes)
        case .release(let job, let toTrash): return .release(board: Self.board, job: job, reason: "taken away", toTrash: toTrash)
        case .openOwning(let token, let ttl):
            return .openOwningSession(SessionKey(high: token.high, low: token.low), who: name, ttlMilliseconds: ttl)
        case .closeOwning(let token): return .closeOwningSession(SessionKey(high: token.high, low: token.low))
        case .exchange(let parts): return .exchange(parts.compactMap { command(for: $0) })
        }
    }

    /// Nil for a goal that is not in the history. Of an exchange, the parts are.
    func operation(for goal: Goal, called time: UInt64) -> Operation? {
        func operation(_ action: Operation.Action, _ job: JobID?, fence: UInt64? = nil) -> Operation {
            var operation = Operation(client: name, action, jobs: job.map { [$0] } ?? [], called: time)
            operation.who = name
            operation.fence = fence
            return operation
        }
        var new: Operation
        switch goal {
        case .openSession, .list, .result, .openOwning, .closeOwning, .board, .exchange: return nil
        case .post(let job):
            new = operation(.post, job.id)
            new.board = Self.board
            new.isDelayed = job.delayMilliseconds != nil
        case .claim(let job):
            new = operation(.claim, job)
            new.leaseMilliseconds = UInt64(Self.jobLease)
        case .claimNext(_, let lease, let wanted, let fillsUp):
            new = operation(.claimNext, nil)
            new.board = Self.board
            // A claim that a session owns can end at any time, as far as the history tells. `SessionCheck` knows more.
            new.leaseMilliseconds = owning?.secret == nil ? UInt64(lease) : nil
            // A pause can keep back what is ready, and the claims before this one may have got enough.
            new.isFiltered = wanted != nil || choices.board != nil || fillsUp
        case .extend(let job, let fence, let lease, _):
            new = operation(.extend, job, fence: fence)
            new.leaseMilliseconds = owning?.fences.contains(fence) == true ? nil : UInt64(lease)
        case .abandon(let job, let fence, let delay, let failure):
            new = operation(.abandon, job, fence: fence)
            new.isDelayed = delay != nil || failure != nil
        case .abandonUnstarted(let job, let fence, let delay):
            new = operation(.abandon, job, fence: fence)
            new.isDelayed = delay != nil
        case .consume(let job, let fence, _): new = operation(.consume, job, fence: fence)
        case .trash(let job, let fence): new = operation(.trash, job, fence: fence)
        case .restore(let job): new = operation(.restore, job)
        case .purge(let job): new = operation(.purge, job)
        case .set(let job, _): new = operation(.set, job)
        case .release(let job, _): new = operation(.release, job)
        case .owner(let job): new = operation(.owner, job)
        case .show(let job): new = operation(.show, job)
        }
        return new
    }
}
