public import BoardRules
import WireFormat

extension JobboardClient {
    /// Claims the first claimable jobs, by priority and then posting order. If there is none, the claim waits at the server for
    /// one.
    ///
    /// If the task is cancelled while a claim is pending, the client gives back the jobs that the claim still gets.
    /// - Parameters:
    ///   - worker: the name under which the jobs are claimed; extending, abandoning and consuming them need the same name.
    ///   - count: the maximum number of jobs, from 1 to 1024. Fewer are claimed if there are fewer or if they are large.
    ///   - wait: how long to wait for the first job.
    ///   - lease: how long the claims last unless they are extended; nil for each job's own lease, or else 30 s.
    ///   - priorities: only jobs of these priorities; empty for all.
    ///   - name: only jobs of this name.
    ///   - board: nil for the client's board.
    ///   - timeout: how long to wait for an answer, on top of `wait`.
    /// - Returns: the claimed jobs; empty if none became claimable in time.
    /// - Throws: `invalid_argument`, `overloaded`.
    public func claimNext(
        worker: String, count: Int = 1, wait: Duration = .zero, lease: Duration? = nil, priorities: JobPriorities = [],
        name: String? = nil, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> [Job] {
        var claim = ClaimNext(
            board: board ?? self.board, who: worker, count: UInt32(clamping: count), leaseMilliseconds: Self.lease(lease),
            priorities: priorities, name: name)
        claim.stepSupport = stepSupport
        let work = Work.claimNext(claim, wait: wait.clampedNanoseconds)
        let response = try await ask(work, timeout: timeout).response()
        guard case .outcome(.claimed(let jobs)) = response else { throw .unexpectedResponse }
        try checkLease(of: jobs.first)
        return jobs
    }

    /// Waits until a board has a claimable job.
    /// - Returns: false if there was none within `limit`.
    public func waitForClaimableJob(board: String? = nil, within limit: Duration) async throws(JobboardError) -> Bool {
        let work = Work.waitForClaimable(board: board ?? self.board, wait: limit.clampedNanoseconds)
        let response = try await ask(work, timeout: nil).response()
        guard case .ready(let ready) = response else { throw .unexpectedResponse }
        return ready
    }

    /// Waits until a job is complete or trashed. The node reports this at once; the client does not poll.
    /// - Parameter board: the job's board; nil for the client's.
    /// - Returns: the job; nil if it is neither within `limit`.
    /// - Throws: `not_found`.
    public func finishedJob(_ id: JobID, board: String? = nil, within limit: Duration) async throws(JobboardError) -> Job? {
        let work = Work.waitForEnd(board: board ?? self.board, job: id, wait: limit.clampedNanoseconds)
        let response: Response
        do throws(JobboardError) {
            response = try await ask(work, timeout: nil).response()
        } catch {
            // A read, since a wait would also wait for a node that is down.
            response = try await askOthers(.read(.job(board: board ?? self.board, id), fresh: true), after: error, timeout: nil)
        }
        guard case .job(let job) = response else { throw .unexpectedResponse }
        return job.state == .complete || job.state == .trashed ? job : nil
    }

    /// The events of one board, each exactly once and in order, also when the leader changes.
    /// - Parameters:
    ///   - filter: only events that meet it, such as `try JobFilter("name^=re")`. Events have a state (in which they leave their
    ///     job), board, name, owner, position and failure; the sequence ends with `invalid_argument` if the filter asks for more.
    ///   - board: nil for the client's board.
    ///   - position: the position of the first event wanted; nil for events from now on; 0 for the oldest event that the node
    ///     keeps. If the event is no longer kept, the sequence ends with `compacted`.
    public func watch(
        matching filter: JobFilter = JobFilter(), board: String? = nil, from position: UInt64? = nil
    ) -> JobEventSequence {
        openWatch(board: board ?? self.board, after: position.map(Self.cursor(before:)), filter)
    }

    /// The events of one board after the event that had this cursor; see `watch(matching:board:from:)`.
    public func watch(
        matching filter: JobFilter = JobFilter(), board: String? = nil, after cursor: JobEvent.Cursor
    ) -> JobEventSequence {
        openWatch(board: board ?? self.board, after: cursor, filter)
    }

    /// The events of all boards, each exactly once and in order, also when the leader changes.
    /// - Parameters:
    ///   - filter: as for `watch`.
    ///   - position: as for `watch`.
    public func watchAllBoards(matching filter: JobFilter = JobFilter(), from position: UInt64? = nil) -> JobEventSequence {
        openWatch(board: nil, after: position.map(Self.cursor(before:)), filter)
    }

    /// The events of all boards after the event that had this cursor. To continue a watch of all boards, store cursors and not
    /// positions, which are comparable within one board only.
    public func watchAllBoards(matching filter: JobFilter = JobFilter(), after cursor: JobEvent.Cursor) -> JobEventSequence {
        openWatch(board: nil, after: cursor, filter)
    }

    private static func cursor(before position: UInt64) -> JobEvent.Cursor {
        position == 0 ? .oldest : JobEvent.Cursor(after: position - 1)
    }
}
