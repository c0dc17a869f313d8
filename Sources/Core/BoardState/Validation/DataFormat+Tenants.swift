package import Primitives

extension DataFormat {
    /// Refuses a command with shared limits, pauses of groups, inheritance, superseding or filters by time until the cluster is
    /// finalized.
    package func requireTenants(for command: Command) throws(JobboardError) {
        switch command {
        case .flow(_, .setGroup(_, let policy, _)) where policy.together: try require(.sharedLimits, for: "a shared limit")
        case .flow(_, .deleteSharedLimit): try require(.sharedLimits, for: "a shared limit")
        case .flow(_, .pauseGroup), .flow(_, .resumeGroup): try require(.sharedLimits, for: "pausing a group")
        case .startBulk(let want): try require(filter: want.filter)
        case .post, .consume, .workflow, .flow: for job in command.facts.newJobs { try requireTenants(for: job) }
        default: break
        }
    }

    func requireTenants(for job: NewJob) throws(JobboardError) {
        guard job.options != nil else { return }
        if job.onConflict == .supersede { try require(.versions, for: "on_conflict supersede") }
        if !job.inherits { try require(.inheritance, for: "inherit") }
        if job.isGroupInherited { try require(.inheritance, for: "an inherited group") }
        if let hook = job.onTrash { try requireTenants(for: hook) }
    }

    func require(filter: JobFilter) throws(JobboardError) {
        if let term = filter.newerTerm { try require(.timeFilters, for: "the filter \(term.field.symbol)") }
    }
}
