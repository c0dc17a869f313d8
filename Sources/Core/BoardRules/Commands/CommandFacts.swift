/// What nodes and clients must know about a command without carrying it out: whom and what it names, how large it is, and what it
/// needs. Budgets, admission, retries and tools for damaged logs go by these facts alone, so a new command needs one row in
/// `Command.facts`, a place in `Command.isInternal`, and no change in any of them.
package struct CommandFacts: Sendable {
    /// What the answer is, if the command is not refused.
    package enum Answer: Sendable, Equatable {
        case session
        /// This many jobs.
        case posted(Int)
        /// At most this many jobs.
        case claimed(Int)
        case changed
        /// The consumed job with this many follow-ups.
        case consumed(Int)
        case done
        case bulk
        /// An outcome for each operation.
        case exchanged
    }

    /// What the command adds to, which has a maximum size.
    package enum Table: Sendable {
        case sessions
        case owningSessions
        case entities
        case claimsOfSession
        /// Boards with pauses or settings, and what they remember.
        case settings
        case bulkOperations
        case schedules
        /// Jobs, boards and keys.
        case jobs
    }

    package var answer: Answer
    package var table = Table.jobs
    package var board: String?
    package var job: JobID?
    package var who: String?
    /// The name of jobs that the command asks for.
    package var name: String?
    /// Jobs that the command posts.
    package var newJobs: [NewJob] = []
    /// Tags that the command gives to a job that exists.
    package var tags: [String] = []
    /// The size of a text for people: a failure or a reason.
    package var textBytes = 0
    /// The size of a JSON value that the command leaves with a job.
    package var jsonBytes = 0
    /// The most bytes that the command adds to the state, without its texts, new jobs, claims and kept outcomes.
    package var fixedGrowth = 0
    /// The command brings new work and no other work nearer to its end. It is refused first when memory gets short.
    package var onlyAddsWork = false
    /// The command completes a job, and adds nothing but its result.
    package var onlyAddsResult = false
    /// The JSON value becomes the job's details.
    package var setsDetails = false
    /// The size of emitted values, which have a budget of their own.
    package var outputBytes = 0
}

extension Command {
    /// One row for each command.
    package var facts: CommandFacts {
        switch self {
        case .openSession: CommandFacts(answer: .session, table: .sessions, fixedGrowth: StateCost.session)
        case .closeSession: CommandFacts(answer: .session)
        case .post(let board, let jobs):
            CommandFacts(
                answer: .posted(jobs.count), board: board, newJobs: jobs, fixedGrowth: StateCost.board, onlyAddsWork: true)
        case .claim(let board, let job, let who, _, _, _):
            CommandFacts(answer: .claimed(1), table: .claimsOfSession, board: board, job: job, who: who)
        case .claimNext(let want):
            CommandFacts(
                answer: .claimed(Int(want.count)), table: .claimsOfSession, board: want.board, who: want.who,
                name: want.name ?? want.names.max { $0.utf8.count < $1.utf8.count })
        case .extend(let credential, _, let progress, nil):
            CommandFacts(credential, jsonBytes: progress?.count, fixedGrowth: progress == nil ? 0 : StateCost.rareFields)
        case .extend(let credential, _, let progress, let checkpoint?):
            CommandFacts(
                credential, jsonBytes: (progress?.count ?? 0) + checkpoint.count,
                fixedGrowth: StateCost.rareFields + StateCost.extras)
        case .abandon(let credential, let delay, let failure):
            CommandFacts(
                credential, textBytes: failure?.utf8.count, fixedGrowth: delay == nil && failure == nil ? 0 : StateCost.rareFields
            )
        case .abandonUnstarted(let credential, let delay):
            CommandFacts(credential, fixedGrowth: delay == nil ? 0 : StateCost.rareFields)
        case .consume(let credential, let result, let followUps):
            CommandFacts(consuming: credential, result, followUps)
        case .trash(let credential, let reason):
            CommandFacts(credential, textBytes: reason?.utf8.count, fixedGrowth: reason == nil ? 0 : StateCost.rareFields)
        case .restore(let board, let job), .revive(let board, let job), .cancel(let board, let job), .purge(let board, let job):
            CommandFacts(answer: .changed, board: board, job: job)
        case .purgeFinished(let board, let finished):
            CommandFacts(answer: .changed, board: board, job: finished.job.id, name: finished.job.name)
        case .set(let board, let job, let changes):
            CommandFacts(
                answer: .changed, board: board, job: job, tags: changes.tags ?? [],
                fixedGrowth: StateCost.rareFields + (changes.tags ?? []).textBytes)
        case .release(let board, let job, let reason, _):
            CommandFacts(
                answer: .changed, board: board, job: job, textBytes: reason.utf8.count, fixedGrowth: StateCost.rareFields)
        case .pause(let want):
            CommandFacts(
                answer: .done, table: .settings, board: want.board, name: want.name, textBytes: want.reason?.utf8.count ?? 0,
                fixedGrowth: StateCost.policy + StateCost.pause + (want.name?.utf8.count ?? 0))
        case .resume(let board, let name, _): CommandFacts(answer: .done, board: board, name: name)
        case .configure(let board, _, _):
            CommandFacts(answer: .done, table: .settings, board: board, fixedGrowth: StateCost.board + StateCost.policy)
        case .startBulk(let want):
            CommandFacts(
                answer: .bulk, table: .bulkOperations, board: want.board, who: want.worker, name: want.filter.longestValue,
                tags: want.tags, textBytes: want.reason?.utf8.count ?? 0, fixedGrowth: StateCost.bulkOperation + want.textBytes)
        case .cancelBulk: CommandFacts(answer: .bulk)
        case .stepBulk, .planArchive, .stepStoredPurge, .moveResults, .holdJobs, .prolongClaims: CommandFacts(answer: .done)
        case .openOwningSession(_, let who, _, _):
            CommandFacts(
                answer: .session, table: .owningSessions, who: who, fixedGrowth: StateCost.owningSession + who.utf8.count)
        case .closeOwningSession: CommandFacts(answer: .session)
        case .register(let entity, _):
            CommandFacts(
                answer: .session, table: .entities, board: entity.board,
                name: entity.kind.utf8.count > entity.name.utf8.count ? entity.kind : entity.name,
                jsonBytes: entity.details.count,
                fixedGrowth: StateCost.entity + entity.textBytes - entity.details.count)
        case .expireSession: CommandFacts(answer: .session)
        case .flow(let board, let command): command.facts(on: board)
        case .workflow(let command): command.facts
        case .stepSchedule(let step): CommandFacts(answer: .done, board: step.board)
        // For anything else, ask its operations.
        case .exchange(let operations):
            CommandFacts(answer: .exchanged, fixedGrowth: operations.reduce(0) { $0 + $1.facts.growth })
        case .refuse: CommandFacts(answer: .done)
        }
    }

    /// Only a leader proposes it, and it is refused from clients. There is no `default`, so that a new command must decide.
    package var isInternal: Bool {
        switch self {
        case .expireSession, .stepBulk, .stepSchedule, .planArchive, .stepStoredPurge, .moveResults, .holdJobs,
            .prolongClaims:
            true
        case .openSession, .closeSession, .post, .claim, .claimNext, .extend, .abandon, .consume, .trash, .restore, .purge, .set,
            .release, .pause, .resume, .configure, .startBulk, .cancelBulk, .openOwningSession, .closeOwningSession, .register,
            .revive, .cancel, .purgeFinished, .flow, .abandonUnstarted, .exchange, .refuse, .workflow:
            false
        }
    }
}

extension CommandFacts {
    /// A command of the owner of a job.
    fileprivate init(
        _ credential: ClaimCredential, newJobs: [NewJob] = [], textBytes: Int? = nil, jsonBytes: Int? = nil, fixedGrowth: Int = 0
    ) {
        self.init(
            answer: .changed, board: credential.board, job: credential.job, who: credential.who, newJobs: newJobs,
            textBytes: textBytes ?? 0,
            jsonBytes: jsonBytes ?? 0, fixedGrowth: fixedGrowth)
    }

    fileprivate init(consuming credential: ClaimCredential, _ result: [UInt8]?, _ followUps: [NewJob]) {
        self.init(
            credential, newJobs: followUps, jsonBytes: result?.count,
            fixedGrowth: result == nil && followUps.isEmpty
                ? 0
                : StateCost.rareFields + FollowUps.bytes(of: followUps.count)
                    + followUps.count * (StateCost.extras + StateCost.parent + StateCost.inheritance))
        if followUps.isEmpty { onlyAddsResult = true } else { answer = .consumed(followUps.count) }
    }

    /// The size of everything in the command that can be large: details, results, failures and reasons.
    package var bodyBytes: Int {
        // By index, here and below: a loop over the jobs would copy each one.
        newJobs.indices.reduce(textBytes + jsonBytes + outputBytes) { $0 + newJobs[$1].details.count }
    }

    /// The most bytes that the command adds to the state, without claims and kept outcomes.
    package var growth: Int {
        newJobs.indices.reduce(fixedGrowth + textBytes + jsonBytes + newJobs.count * (StateCost.job + StateCost.rareFields)) {
            $0 + newJobs[$1].textBytes + (newJobs[$1].options == nil ? 0 : newJobs[$1].indexGrowth)
        }
    }

    /// The length of the details that it sets, of those that have at least this length.
    package func detailsBytes(atLeast least: Int) -> Int {
        newJobs.indices.reduce(setsDetails && jsonBytes >= least ? jsonBytes : 0) {
            $0 + (newJobs[$1].details.count >= least ? newJobs[$1].details.count : 0)
        }
    }

    /// The length of the longest name, key, tag or `who` in bytes.
    package var longestName: Int {
        var longest = max(board?.utf8.count ?? 0, who?.utf8.count ?? 0, name?.utf8.count ?? 0)
        for offset in newJobs.indices {
            longest = max(longest, newJobs[offset].name.utf8.count, newJobs[offset].key?.utf8.count ?? 0)
            longest = max(longest, newJobs[offset].book?.name.utf8.count ?? 0, newJobs[offset].traceparent?.utf8.count ?? 0)
            longest = max(longest, newJobs[offset].group?.utf8.count ?? 0, newJobs[offset].afterGroup?.utf8.count ?? 0)
            for tag in newJobs[offset].tags { longest = max(longest, tag.utf8.count) }
            if let hook = newJobs[offset].onTrash {
                longest = max(longest, Command.post(board: "", jobs: [hook]).facts.longestName)
            }
        }
        for tag in tags { longest = max(longest, tag.utf8.count) }
        return longest
    }
}

extension NewJob {
    /// The most that the job's accounted size can be once it is posted. It is less if some of its options leave nothing behind.
    package func cost(isFollowUp: Bool) -> Int {
        guard options != nil || isFollowUp else { return StateCost.job + textBytes }
        let bytes = StateCost.job + StateCost.rareFields + textBytes + (isFollowUp ? StateCost.parent : 0)
        guard let values = extras?.values else { return bytes + (isFollowUp ? StateCost.extras : 0) }
        return bytes + JobParents.cost(jobs: values.after.count, group: values.afterGroup)
            + (values.group == nil ? 0 : StateCost.part)
    }

    /// The most bytes that the job's key and group add to the state, apart from the job.
    fileprivate var indexGrowth: Int {
        var key = hasTimedKey ? StateCost.timedKey + (self.key?.utf8.count ?? 0) : 0
        // The job notes the older version, which goes to the trash with a mark and a cancelled run.
        if onConflict.makesVersions { key += 2 * StateCost.extras + StateCost.trashing + StateCost.workflow + StateCost.parent }
        guard let values = extras?.values else { return key }
        return key + (values.group.map { StateCost.group + StateCost.batch + StateCost.part + 2 * $0.utf8.count } ?? 0)
            + JobParents.cost(jobs: values.after.count, group: values.afterGroup)
    }
}

/// A request that was sent before: what its answer is made of. A copy of the command itself could take megabytes.
package struct RepeatedRequest: Sendable, Equatable {
    package var session: UInt64
    package var sequence: UInt64
    package var acknowledgedBelow: UInt64
    package let answer: CommandFacts.Answer
    package let board: String?
    package let who: String?
    package let key: IdempotencyKey?
    /// The same for each operation of an exchange.
    package let operations: [RepeatedRequest]

    package init(_ call: SessionCommand) {
        session = call.session
        sequence = call.sequence
        acknowledgedBelow = call.acknowledgedBelow
        if case .exchange(let commands) = call.command {
            operations = commands.map { RepeatedRequest(SessionCommand(operation: $0)) }
            answer = .exchanged
            board = operations.first?.board
            who = nil
            key = call.key
        } else {
            let facts = call.command.facts
            answer = facts.answer
            board = facts.board
            who = facts.who
            operations = []
            key = facts.answer == .session ? nil : call.key
        }
    }
}
