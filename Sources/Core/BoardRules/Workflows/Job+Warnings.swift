extension Job {
    /// Says which relatives may keep what a purge of this job is meant to delete. It must have its steps.
    package var warningsOfCopies: [String] {
        var warnings: [String] = []
        if let hook = onTrashJob { warnings.append("its on_trash job \(hook) may have a copy of its details; purge that too") }
        if let caller = calledBy {
            warnings.append("its caller \(caller.id) on board \(caller.board) may have its details and result; purge that too")
        }
        if let poster = postedBy { warnings.append("job \(poster), which posted it, may have a copy of its details") }
        let children = steps.compactMap(\.child)
        guard let first = children.first else { return warnings }
        let others = children.count > 1 ? " and \(children.count - 1) more" : ""
        return warnings + ["its child \(first.id) on board \(first.board)\(others) may have parts of its details; purge them too"]
    }
}

extension JobExplanation {
    /// Begins the `restoreWarnings` about steps that stay.
    package static let stepWarningPrefix = "step '"
    package static let replacedWarning = "its caller no longer waits for it, and may have had the same work done by another job"

    /// The `restoreWarnings` that hold for a restore with this reset.
    public func restoreWarnings(for reset: StepReset) -> [String] {
        restoreWarnings.filter { reset == .keepSteps || !$0.hasPrefix(Self.stepWarningPrefix) }
    }

    /// All warnings before a purge. Only a job in memory has an explanation, and only a complete job's stored copy has its steps.
    package static func purgeWarnings(of explanation: JobExplanation?, stored: Job?) -> [String] {
        let known = explanation?.purgeWarnings ?? []
        return known + (stored?.warningsOfCopies ?? []).filter { !known.contains($0) }
    }
}
