#if DEBUG || FUZZING
    import BoardRules

    @testable import HTTPGateway

    /// The parts of an operation that two readings must agree on. Random ids differ.
    struct ComparableOperation: Equatable {
        let command: Result<Command, Problem>
        let boards: [MultiBoardClaim.Board]
        let returnsJob: Bool

        init(_ original: OperationFields) {
            var fields = original
            fields.newJobs = fields.newJobs.map(\.comparable)
            for index in fields.recording.steps.indices {
                guard case .child(let job, let isDetached) = fields.recording.steps[index].action else { continue }
                fields.recording.steps[index].action = .child(job.comparable, isDetached: isDetached)
            }
            command = Result { () throws(Problem) in try fields.command() }
            boards = fields.boards
            returnsJob = fields.returnsJob
        }
    }

    extension NewJob {
        /// The job with a fixed id instead of a random one.
        var comparable: NewJob {
            var job = self
            if job.hasGeneratedID { job.generate(JobID(high: 1, low: 1)) }
            return job
        }
    }
#endif
