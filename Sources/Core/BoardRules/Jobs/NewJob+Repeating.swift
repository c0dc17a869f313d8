extension NewJob {
    /// A post of this job as it is now, without its expiry, which a post can give only as a duration.
    package init(repeating job: Job) {
        self.init(id: job.id, name: job.name, details: job.details, priority: job.priority)
        guard let values = job.rare?.values else { return }
        book = values.book
        key = values.key
        keyUntil = job.keyUntil ?? .ended
        notBefore = values.notBefore
        leaseMilliseconds = values.leaseMilliseconds
        failureLimit = values.maxFailures
        lostClaimLimit = values.maxLostClaims
        isMaxFailuresDefault = values.isMaxFailuresDefault
        tags = values.tags
        traceparent = values.traceparent
        group = job.group
        isGroupInherited = job.isGroupInherited
        after = job.after
        afterGroup = job.afterGroup
        afterFailed = job.afterFailed
        maxRunMilliseconds = job.maxRunMilliseconds
        if let hook = job.onTrash { onTrash = hook }
    }
}
