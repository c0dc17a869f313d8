import BoardRules

extension JobField {
    /// Every field, in the order of the JSON output. Released keys and their order must not change.
    package static let all: [JobField] = [
        JobField(
            "uuid", .uuid, "Choose it yourself to make a post safe to repeat.",
            get: .always { .text($0.id.description) }, set: .uuid { $0.id = $1 }, posted: { .text($0.id.description) }),
        JobField("board", .board, get: .always { .text($0.board) }),
        JobField(
            "name", .name, "The kind of work. In a response it is null only if the job is gone, like all unknown fields.",
            get: .unlessGone { .text($0.name) }, set: .text { $0.name = $1 }, posted: { .text($0.name) }, isRequired: true),
        JobField("state", .state, get: .always { .text($0.state.name) }),
        JobField(
            "priority", .priority, get: .unlessGone { .text($0.priority.name) }, set: .priority { $0.priority = $1 },
            posted: { .text($0.priority.name) }),
        JobField(
            "details", .json, "Any JSON value; returned byte for byte.",
            get: .nullable { .json($0.details) }, set: .json { $0.details = $1 }, posted: { .json($0.details) }),
        JobField("book", .book, get: .nullable { .book($0.book) }, set: .book { $0.book = $1 }, posted: { .book($0.book) }),
        JobField("created_on", .time, get: .unlessGone { .time($0.createdOn) }),
        JobField("last_modified", .time, get: .unlessGone { .time($0.lastModified) }),
        JobField("position", .number, get: .nullable { .number($0.position > 0 ? $0.position : nil) }),
        JobField("owner", .name, get: .nullable { .text($0.owner) }),
        JobField("fence", .number, get: .nullable { .number($0.fence) }),
        JobField("lease_until", .time, get: .nullable { .time($0.leaseUntil) }),
        JobField(
            "session", .number, "The session that owns the claim. Such a claim has no lease.",
            get: .nullable { .number($0.session) }),
        JobField(
            "not_before", .time, get: .nullable { .time($0.notBefore) }, set: .time { $0.notBefore = $1 },
            posted: { .time($0.notBefore) }),
        JobField("expires_on", .time, get: .nullable { .time($0.expiresOn) }),
        JobField(
            "key", .name, "Held by one job at a time. By default, another post with this key returns that job.",
            get: .nullable { .text($0.key) }, set: .text { $0.key = $1 }, posted: { .text($0.key) }),
        JobField("claims", .number, get: .unlessGone { .number(UInt64($0.claims)) }),
        JobField("failures", .number, get: .unlessGone { .number(UInt64($0.failures)) }),
        JobField(
            "max_failures", .bounded(1...UInt64(UInt32.max)),
            get: .nullable { .number($0.maxFailures.map(UInt64.init)) }, set: .uint32 { $0.failureLimit = $1 },
            posted: { .number($0.failureLimit.map(UInt64.init)) }),
        JobField("last_failure", .text, get: .nullable { .text($0.lastFailure) }),
        JobField("result", .json, get: .nullable { .json($0.result) }),
        JobField("lost_claims", .number, get: .unlessGone { .number(UInt64($0.lostClaims)) }),
        JobField(
            "max_lost_claims", .bounded(0...UInt64(UInt32.max)),
            get: .nullable { .number($0.maxLostClaims.map(UInt64.init)) }, set: .uint32 { $0.lostClaimLimit = $1 },
            posted: { .number($0.lostClaimLimit.map(UInt64.init)) }),
        JobField(
            "tags", .tags, "Labels to find the job by.", get: .always { .texts($0.tags) }, set: .texts { $0.tags = $1 },
            posted: { .texts($0.tags) }),
        JobField(
            "progress", .json, "The progress that the owner reported when it last extended its claim.",
            get: .nullable { .json($0.progress) }),
        JobField(
            "last_progress", .json, "The last progress that a previous owner reported.",
            get: .nullable { .json($0.lastProgress) }),
        JobField(
            "traceparent", .name, "The W3C trace context. Defaults to the traceparent header of the post.",
            get: .nullable { .text($0.traceparent) }, set: .text { $0.traceparent = $1 }, posted: { .text($0.traceparent) }),
        JobField(
            "key_until", .keyEnd, "When another job can take the key: claimed, ended (the default) or a time.",
            get: .nullable { .text($0.keyUntil?.text) }, set: .keyEnd { $0.keyUntil = $1 },
            posted: { .text($0.keyUntil == .ended ? nil : $0.keyUntil.text) }),
        JobField(
            "follow_ups", .uuids, "The jobs that were posted when this one was consumed.", get: .always { .uuids($0.followUps) }),
        JobField(
            "lease_ms", .bounded(leases), "The lease of claims that name none. Omitted unless the post set it.",
            get: .ifSet { $0.leaseMilliseconds.map { .number(UInt64($0)) } }, set: .uint32 { $0.leaseMilliseconds = $1 },
            posted: { .number($0.leaseMilliseconds.map(UInt64.init)) }),
        JobField(
            "max_failures_is_default", .flag, "True if max_failures is a library's default, which leaves out overcome_failures.",
            get: .ifTrue { $0.isMaxFailuresDefault }, set: .flag { $0.isMaxFailuresDefault = $1 },
            posted: { .flag($0.isMaxFailuresDefault) }),
        JobField(
            "steps_version", .number, "While the job is claimed: its claim's Jobboard-Steps-Version, as far as the format goes.",
            get: .ifSet { $0.ownerSeesRaces ? .number($0.ownerKnowsAttempts ? 3 : 2) : nil }),
        JobField(
            "claimed_on", .time, "While the job is claimed: when that claim began. Only for claims made in format 6.",
            get: .ifSet { $0.claimedOn.map { .time($0) } }),
        JobField(
            "group", .group, "Groups take turns, and a policy can limit them. Omitted unless set, like the next fields.",
            get: .inExtras { $0.group.map { .text($0) } }, set: .text { $0.group = $1 }, posted: { .text($0.group) }),
        JobField(
            "after", .uuids, "Up to 64 jobs that must be consumed first. In a response, those that the job still waits for.",
            get: .inExtras { $0.after.isEmpty ? nil : .uuids($0.after) }, set: .uuids { $0.after = $1 },
            posted: { .uuids($0.after) }),
        JobField(
            "after_group", .group, "Another group, all of whose jobs must have left the board first.",
            get: .inExtras { $0.afterGroup.map { .text($0) } }, set: .text { $0.afterGroup = $1 },
            posted: { .text($0.afterGroup) }),
        JobField(
            "after_failed", .failedDependency, "What happens to the job if one that it waits for is trashed. Default: trash.",
            get: .inExtras { $0.extras?.values.isWaiting == true ? .text($0.afterFailed.name) : nil },
            set: .failedDependency { $0.afterFailed = $1 },
            posted: { .text($0.afterFailed == .trash ? nil : $0.afterFailed.name) }),
        JobField("schedule", .name, "The schedule that posted the job.", get: .inExtras { $0.schedule.map { .text($0) } }),
        JobField("scheduled_for", .time, "The time of that run.", get: .inExtras { $0.scheduledFor.map { .time($0) } }),
        JobField(
            "max_run_ms", .bounded(1...limits.delayMilliseconds), "A claim that has lasted this long ends as a failure.",
            get: .inExtras { $0.maxRunMilliseconds.map { .number($0) } }, set: .uint64 { $0.maxRunMilliseconds = $1 },
            posted: { .number($0.maxRunMilliseconds) }),
        JobField(
            "run_until", .time, "When the current claim reaches max_run_ms.", get: .inExtras { $0.runUntil.map { .time($0) } }),
        JobField(
            "checkpoint", .json, "What an owner last stored with extend. Only claims and reads have it.",
            get: .inExtras { $0.checkpoint.map { .json($0) } }),
        JobField(
            "parents", .uuids, "The jobs that it was posted after, also those that it no longer waits for.",
            get: .inExtras { $0.parents.isEmpty ? nil : .uuids($0.parents) }),
        JobField(
            "parent_group", .group, "The group that it was posted after.", get: .inExtras { $0.parentGroup.map { .text($0) } }),
        JobField(
            "after_unknown_group", .flag, "True if no job of parent_group was known, so that the job did not wait for it.",
            get: .ifTrue { $0.isAfterUnknownGroup }),
        JobField(
            "posted_by", .uuid, "The job that posted it as a follow-up.",
            get: .inExtras { $0.postedBy.map { .text($0.description) } }),
        JobField(
            "on_trash", .hook, "A job that is posted when this one is trashed, with this one as its parent.",
            get: .inExtras { $0.onTrash.map { .json(ScheduledJob($0).jsonText) } }, set: .job { $0.onTrash = $1 }),
        JobField(
            "on_trash_job", .uuid, "The job that on_trash has posted.",
            get: .inExtras { $0.onTrashJob.map { .text($0.description) } }),
        JobField(
            "called_by", .object(JobLink.jsonSchema), "The job that posted it as a child.",
            get: .inExtras { $0.calledBy.map { .json($0.jsonText) } }),
        JobField(
            "suspended", .object(JobSuspension.jsonSchema), "What the job waits for. Its state is UNCLAIMED.",
            get: .inExtras { $0.suspension.map { .json($0.jsonText) } }),
        JobField(
            "steps", .object([JobStep].jsonSchema), "In order. Only claims and reads of one job have them.",
            get: .inExtras { $0.steps.unlessEmpty.map { .json($0.jsonText) } }),
        JobField(
            "step_changes", .object(StepChanges.jsonSchema), "Only with Jobboard-Steps-Cache: steps may then lack some.",
            get: .inExtras { _ in nil }),
        JobField(
            "signals", .object([JobSignal].jsonSchema), "The signals that no wait has taken yet.",
            get: .inExtras { $0.signals.unlessEmpty.map { .json($0.jsonText) } }),
        JobField(
            "omitted_steps", .number, "In a list, the number of steps and signals, unless the checkpoint shows them all.",
            get: .inExtras { $0.omittedSteps > 0 ? .number(UInt64($0.omittedSteps)) : nil }),
        JobField(
            "overcome_failures", .number, "The failures before the job's last new step.",
            get: .inExtras { $0.overcomeFailures > 0 ? .number(UInt64($0.overcomeFailures)) : nil }),
        JobField(
            "step_failures", .number,
            "The failed attempts of its steps. They are not among failures, and count towards no limit.",
            get: .inExtras { $0.stepFailures > 0 ? .number(UInt64($0.stepFailures)) : nil }),
        JobField(
            "lost_signals", .number, "The signals that were still in the inbox when the job was consumed.",
            get: .inExtras { $0.lostSignals > 0 ? .number(UInt64($0.lostSignals)) : nil }),
        JobField(
            "strict", .text, "begun if its runs record their errors; required if only workers with steps_version 3 get it.",
            get: .inExtras { $0.errorRecording == .off ? nil : .text($0.errorRecording.isRequired ? "required" : "begun") }),
        JobField(
            "held", .object(WorkflowHold.jsonSchema), "Why a worker couldn't go on. The job is offered again later.",
            get: .inExtras { $0.hold.map { .json($0.jsonText) } }),
        JobField(
            "group_inherited", .flag, "True if the group is its caller's, and so doesn't count for fifo, max_jobs or a fan-in.",
            get: .inExtras { $0.isGroupInherited ? .flag(true) : nil }, set: .flag { $0.isGroupInherited = $1 },
            posted: { .flag($0.isGroupInherited) }),
        JobField(
            "superseded", .flag, "True if a newer job has taken its key, so that it is neither retried nor restored.",
            get: .inExtras { $0.isSuperseded ? .flag(true) : nil }),
        JobField(
            "warnings", .object([String].jsonSchema), "In the response to a restore or purge: what it means for the workflow.",
            get: .inExtras { _ in nil }),
        JobField("duplicate", .flag, "True in the response to a repeated post.", get: .ifDuplicate),
        JobField(
            "partial", .flag, "True in a replayed response that lacks some fields, and if the details are lost.",
            get: .ifTrue { $0.isPartial }),
        JobField(
            "gone", .flag, "True in a replayed response if the board has forgotten the job and knows only what the request did.",
            get: .ifTrue { $0.isGone }),
        JobField(
            "may_be_outdated", .flag, "True if a lost part of the archive may have had a later run of the job, or its purge.",
            get: .ifTrue { $0.mayBeOutdated }),

        // Only in posts.
        JobField(
            "key_for_ms", .bounded(0...limits.delayMilliseconds), "How long the job holds its key; an alternative to key_until.",
            set: .uint64 { $0.keyMilliseconds = $1 }, posted: { .number($0.keyMilliseconds) }),
        JobField(
            "on_conflict", .keyConflict,
            "What to do if another job holds the key. The default is same if that job has this name, and else refuse.",
            set: .keyConflict { $0.onConflict = $1 }, posted: { .text($0.key == nil ? nil : $0.chosenConflict?.name) }),
        JobField(
            "inherit", .flag,
            "With false, a child, follow-up or on_trash job takes no tags, priority or group from the job that posts it.",
            set: .flag { $0.inherits = $1 }, posted: { .json($0.inherits ? nil : Array("false".utf8)) }),
        JobField(
            "delay_ms", .bounded(0...limits.delayMilliseconds), set: .uint64 { $0.delayMilliseconds = $1 },
            posted: { .number($0.delayMilliseconds) }),
        JobField(
            "expires_after_ms", .bounded(1...limits.delayMilliseconds), set: .uint64 { $0.expiresAfterMilliseconds = $1 },
            posted: { .number($0.expiresAfterMilliseconds) }),
        JobField(
            "max_delay_ms", .bounded(0...limits.delayMilliseconds),
            "With replace or extend_delay: the longest that the job is delayed after its first post.",
            set: .uint64 { $0.maxDelayMilliseconds = $1 }, posted: { .number($0.maxDelayMilliseconds) }),
    ]

    /// The fields that a post can set.
    package static let inputs = all.filter { $0.input != nil }
    /// Those that an `on_trash` job can set.
    static let hookInputs = inputs.filter { field in
        !["uuid", "key", "after", "on_", "max_delay", "traceparent"].contains { field.key.hasPrefix($0) }
    }
    /// The fields of a job's JSON.
    package static let outputs = all.filter { $0.output != nil }
    /// Those that a job without extras can have, so that writing it does not pay for the others.
    static let plainOutputs = outputs.filter { if case .inExtras = $0.output { false } else { true } }

    private static let limits = BoardLimits()
    private static let leases = UInt64(limits.leaseMilliseconds.lowerBound)...UInt64(limits.leaseMilliseconds.upperBound)
}
