/// What a command that is not refused will do. `BoardMachine.plan` decides it, and `commit` carries it out.
///
/// Valid until the machine changes. Large cases are `indirect`, so that they cost the commands of every job nothing.
enum Plan {
    /// The command changes nothing.
    indirect case noOp(Outcome)

    // Jobs
    /// All of the jobs are new.
    case postNew([NewJob], on: String)
    case post([NewJob], [BoardMachine.PostStep], on: String)
    case claim(Slot, who: String, leaseMilliseconds: UInt32?, OwningSlot?, StepSupport)
    /// It may find no job. A plan must be the same on every node, so it can't ask indexes that each builds at its own pace.
    case claimNext(ClaimNext, BoardIndex, OwningSlot?)
    case extend(Slot, leaseMilliseconds: UInt32?, progress: [UInt8]?, checkpoint: [UInt8]?)
    case atMostOnce(Slot, leaseMilliseconds: UInt32?, progress: [UInt8]?, checkpoint: [UInt8]?)
    case abandon(Slot, delayMilliseconds: UInt64?, failure: String?)
    case abandonUnstarted(Slot, delayMilliseconds: UInt64?)
    case consume(Slot, result: [UInt8]?, followUps: [NewJob], [BoardMachine.PostStep])
    case trash(Slot, reason: String?)
    case restore(Slot)
    case revive(Slot)
    case cancel(Slot)
    case purge(Slot)
    indirect case purgeFinished(FinishedJob)
    indirect case planArchive(ArchivePart, ArchivePlan)
    case moveResults([JobLink])
    case holdJobs([JobHold])
    case prolongClaims(milliseconds: Int64)
    case set(Slot, JobChanges)
    case release(Slot, reason: String, toTrash: Bool)

    // Workflows
    indirect case record(BoardMachine.Recording)
    indirect case signal(Slot, JobSignal, wait: Int?)
    /// Without a slot, its post adds the job.
    indirect case send(SignalRequest, JobSignal, to: Slot?, wait: Int?)
    indirect case emit(Slot, EmitRequest, total: UInt64, opensGap: Bool)
    indirect case returnSignals(Slot, unread: [String])
    indirect case accept(Slot, NewStep)
    case restoreSteps(Slot, StepReset, revives: Bool)
    case continueWith(Slot, details: [UInt8], unread: [String], recordsErrors: Bool)
    case windUp(Slot, [NewStep], hasEnded: Bool, result: [UInt8]?)

    // Boards
    indirect case pause(PauseRequest)
    indirect case resume(BoardIndex, BoardPause, BoardFlow)
    indirect case configure(String, BoardSettings)
    indirect case startBulk(BulkRequest, BoardIndex?)
    indirect case cancelBulk(BulkOperation)
    indirect case stepBulk(BulkOperation, changes: UInt32)
    indirect case stepStoredPurge(BulkOperation, StoredPurgeStep)

    // Groups and schedules
    /// Nil deletes it.
    indirect case setGroupRule(GroupPolicy?, on: String, pattern: String)
    indirect case setSharedLimit(GroupPolicy?, on: String, pattern: String)
    case pauseGroup(String, on: String, GroupPause)
    case resumeGroup(GroupIndex)
    indirect case setSchedule(Schedule, on: String)
    case deleteSchedule(BoardKey)
    case pauseSchedule(BoardKey, isPaused: Bool)
    indirect case runSchedule(BoardKey, NewJob)
    indirect case stepSchedule(BoardKey, ScheduleStep)

    // Sessions
    case openSession(SessionKey, ttlMilliseconds: UInt32)
    /// A session with that key exists. Like a no-op, this changes only the session's state.
    case renewSession(SessionSlot)
    case closeSession(SessionSlot)
    case openOwningSession(SessionKey, who: String, ttlMilliseconds: UInt32, principal: UInt64)
    case closeOwningSession(OwningSlot)
    case expireOwningSession(OwningSlot)
    indirect case register(NewEntity, OwningSlot)
}
