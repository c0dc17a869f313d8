import BoardRules

/// The gathered jobs that may share a batch, in the order of their claims.
struct BatchQueue {
    /// A job that waits for its batch.
    struct Member: Sendable {
        /// As its handler sees it.
        let shown: Job
        let job: Job
        let input: any Sendable
        let session: WorkerSession
        /// When it stops waiting for other jobs.
        let due: Duration
        /// When it stops waiting for a slot, since too little of its `maxRun` would be left.
        let deadline: Duration?
        /// Waits for the end of the claim.
        let watch: Task<JobLoop.Step, any Error>

        /// Returns why the claim has ended, if it has. Only one task at a time can wait for that.
        func stopWatching() async -> WorkerSession.End? {
            watch.cancel()
            guard case .batch(.lost(_, let end))? = try? await watch.value else { return nil }
            return end
        }
    }

    private let bound: Int
    /// Never empty while the queue is in use.
    private(set) var members: [Member]
    /// The earliest of the members' times.
    private(set) var due: Duration
    private(set) var deadline: Duration?

    init(_ first: Member, bound: Int) {
        self.bound = bound
        members = [first]
        due = first.due
        deadline = first.deadline
    }

    var isFull: Bool { members.count >= bound }
    var firstFence: UInt64 { members[0].job.fence ?? 0 }

    func accepts(_ job: Job, bound: Int) -> Bool {
        bound == self.bound && job.name.hasSameBytes(as: members[0].job.name) && job.board == members[0].job.board
    }

    mutating func append(_ member: Member) {
        members.append(member)
        due = min(due, member.due)
        if let time = member.deadline { deadline = min(deadline ?? time, time) }
    }

    mutating func takeBatch() -> [Member] {
        let batch = Array(members.prefix(bound))
        members.removeFirst(batch.count)
        updateTimes()
        return batch
    }

    mutating func take(where isTaken: (Member) -> Bool) -> [Member] {
        let taken = members.filter(isTaken)
        guard !taken.isEmpty else { return [] }
        members.removeAll(where: isTaken)
        updateTimes()
        return taken
    }

    private mutating func updateTimes() {
        due = members.lazy.map(\.due).min() ?? due
        deadline = members.lazy.compactMap(\.deadline).min()
    }
}
