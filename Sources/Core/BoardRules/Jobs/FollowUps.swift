/// What a job's consume posted in the same step.
package struct FollowUps: Sendable, Equatable {
    /// One for each follow-up of the request, in its order: the new job, or the one that was there already.
    package var jobs: [JobID]
    /// The hash of the request's follow-ups, by which the board recognises a repeated consume; 0 in answers.
    package var content: UInt64

    package init(jobs: [JobID], content: UInt64 = 0) {
        self.jobs = jobs
        self.content = content
    }

    /// The accounted size in a state and in an answer.
    static func bytes(of count: Int) -> Int { count == 0 ? 0 : 24 + 16 * count }
}

extension Job {
    /// The jobs that were posted when this one was consumed, in the order of the request. If a job with the same id or key was
    /// there already, it is that one.
    public var followUps: [JobID] { rare?.values.followUps?.jobs ?? [] }
}

extension [NewJob] {
    /// The hash of follow-ups with all that they ask for.
    package func content(on board: String) -> UInt64 {
        var mixer = Mixer()
        for index in indices {
            mixer.combine(self[index].id)
            mixer.combine(self[index].content(on: board))
            mixer.combine(UInt64(self[index].onConflict.rawValue))
        }
        return mixer.value
    }
}
