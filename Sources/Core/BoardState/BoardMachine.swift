package import Primitives

/// The replicated state of all boards and sessions. It applies commands and returns outcomes and events.
///
/// Deterministic: machines that applied the same blocks are equal (`fingerprint`), whatever the blocks contain. A command is
/// either refused without any change, or applied completely. The only clock is the time that the leader stamped into the block.
///
/// The states of a job:
///
///     post → UNCLAIMED (waiting for notBefore, then ready) → CLAIMED → consume → COMPLETE
///                ↑ ↑  ↓ trash, expiry                          ↓
///        restore │ │ TRASHED ← trash, too many failures ───────┤
///                └─│────┘                                      │
///                  └──── abandon, release, or the lease ends ──┘
package struct BoardMachine: Sendable {
    private let sharedLimits: SharedLimits
    /// The log time: the latest timestamp of any block so far.
    package internal(set) var now = JobTimestamp(milliseconds: 0)
    /// The position of the last event; the first one has 1.
    package internal(set) var lastPosition: UInt64 = 0
    /// The last fence that was given, on any board.
    var lastFence: UInt64 = 0

    var slots = JobSlots()
    var completed = SharedRetention()
    var boards = BoardTable()
    /// The slots of the jobs that hold a key while they are on the board.
    var keys = SplitDictionary<BoardKey, Slot>()
    var timedKeys = TimedKeys()
    /// By key, the jobs that may run although they don't hold it; see `mayRunWithoutKey`.
    var formerHolders = SplitDictionary<BoardKey, NamedJobs>()
    /// Five lanes for each board, one for each priority; see `lane(of:)`.
    var lanes = Pages<Lane>()
    var timers = SortedPages<Timer>()
    /// The sessions that number requests.
    var sessions = SessionTable()

    /// The sessions that own claims. Both kinds of session share one sequence of ids.
    var owningSessions = OwningSessions()
    var idempotencyKeys = IdempotencyKeys()
    var bulk = BulkOperations()
    var groups = GroupTable()
    var schedules = ScheduleTable()
    var dependencies = Dependencies()
    var deferred = DeferredQueue()
    var parentIndex = ParentIndex()
    var batches = BatchTable()
    var deletions = Deletions()
    /// Empty before format 5. It has a fixed limit, and is left out of `accountedBytes`, so that a purge never takes memory.
    package internal(set) var purges = PurgeLedger()
    /// What the cluster keeps of each part, once a leader has logged that.
    package internal(set) var archive: [ArchivePart: ArchivePlan] = [:] {
        didSet { archiveBytes = countArchiveBytes() }
    }
    /// The accounted size of `archive`.
    private(set) var archiveBytes = 0
    /// The format whose rules apply. Every log starts in format 1, until an entry raises it.
    package private(set) var format = DataFormat.one
    /// Events up to here happened under the rules of format 1 or 2.
    var lastPositionOfOldFormats: UInt64 = 0
    /// The jobs up to here were posted before format 7, and pass nothing on.
    var lastPositionWithoutHeirs: UInt64 = 0
    var calls = CallIndex()
    var ranked = RankedJobs()
    var setAside = SortedPages<SetAsideJob>()
    /// Behind a reference, since the machine is copied often.
    private var storedConversations: ContiguousArray<Conversations> = [Conversations()]
    var conversations: Conversations {
        @inline(__always) _read { yield storedConversations[0] }
        @inline(__always) _modify { yield &storedConversations[0] }
    }

    /// The slots of jobs that became ready in the current block; see `newlyReady`. Not part of the replicated state.
    var newlyReadySlots: [Slot] = []
    /// Not part of the replicated state: it is empty between commands.
    var knownRuns = KnownRuns()
    /// The consumed jobs that the node has yet to store on its disk; nil if it stores none. Not part of the replicated state.
    package var finished: [FinishedJob]?
    /// The current block has ordered the events of the purges before this position to be erased. Not part of the replicated
    /// state.
    package var eventErasure: UInt64?

    package init(limits: BoardLimits = BoardLimits()) {
        sharedLimits = SharedLimits(limits)
    }

    package var limits: BoardLimits { sharedLimits.values }

    @inline(__always)
    package var validator: CommandValidator {
        CommandValidator(format: format, sharedLimits: sharedLimits, knownBoard: boards.indexes.lastName)
    }

    /// A format never falls.
    package mutating func raise(to format: DataFormat) {
        let old = self.format
        self.format = max(old, format)
        if format.has(.fairCascades), !old.has(.fairCascades) { enterFormatThree() }
        guard lastPosition > 0 else { return }
        if format.has(.purgeLedger), !old.has(.purgeLedger) { purges.start = lastPosition + 1 }
        if format.has(.ranks), !old.has(.ranks) { rankFamilies() }
        if format.has(.inheritance), !old.has(.inheritance) { lastPositionWithoutHeirs = lastPosition }
    }

    var hasDeferredWork: Bool { !deferred.isEmpty }

    /// Starts a block of the log: advances the log time, which never goes back, and fires up to `timersPerBlock` due timers.
    package mutating func beginBlock(at time: JobTimestamp, events: inout [JobEvent]) {
        spareSessions(until: time)
        now = max(now, time)
        forgetNewlyReady()
        if hasNews {
            conversations.newOutput.removeAll()
            conversations.newAnswers.removeAll()
        }
        if !owningSessions.ended.isEmpty { owningSessions.ended = [] }
        if !idempotencyKeys.isEmpty { idempotencyKeys.forgetOld(at: now, limits, most: limits.timersPerBlock) }
        fireTimers(into: &events)
        if deferred.stepsInBlock > 0 { deferred.beginBlock() }
        if !deferred.isEmpty { continueDeferredWork(into: &events) }
    }

    /// Applies one command at the time of the block. A refused command changes nothing but the session's state.
    ///
    /// `isChecked`: `precheck` or a `CommandValidator` with the same limits has accepted the command, so its texts need not be
    /// validated again.
    package mutating func apply(_ call: SessionCommand, isChecked: Bool = false, events: inout [JobEvent]) -> Outcome {
        let applied = carryOut(call, ApplyOptions(isChecked: isChecked, answers: true), events: &events)
        return outcome(of: applied)
    }

    /// Applies a command whose outcome is not needed.
    package mutating func replay(_ call: SessionCommand, events: inout [JobEvent]) {
        _ = carryOut(call, ApplyOptions(isChecked: false, answers: false), events: &events)
    }

    /// What a node may skip when it applies a command. It makes no difference to the state.
    struct ApplyOptions {
        var isChecked: Bool
        var answers: Bool
    }

    @inline(__always)
    private mutating func carryOut(_ call: SessionCommand, _ options: ApplyOptions, events: inout [JobEvent]) -> Applied {
        // An exchange does this after each of its operations.
        defer { if hasDeferredWork, !call.command.isExchange { continueDeferredWork(into: &events) } }
        do throws(JobboardError) {
            guard call.command.needsSession else { return try perform(call, options, events: &events) }
            return applyInSession(call, try sessionSlot(of: call.session), options, events: &events)
        } catch {
            return .other(.refused(error))
        }
    }

    private mutating func applyInSession(
        _ call: SessionCommand, _ slot: SessionSlot, _ options: ApplyOptions, events: inout [JobEvent]
    ) -> Applied {
        guard sessions.admit(slot, call.sequence, acknowledgedBelow: call.acknowledgedBelow, now: now) else {
            rearmSession(slot)
            guard let outcome = answeredBefore(RepeatedRequest(call), slot) else {
                fatalError("request \(call.sequence) of session \(call.session) is neither new nor old")
            }
            return .other(outcome)
        }
        let applied: Applied
        do throws(JobboardError) {
            applied = try call.key == nil ? perform(call, options, events: &events) : performOnce(call, options, events: &events)
        } catch {
            applied = .other(.refused(error))
        }
        if case .closeSession = call.command { return applied }
        // Don't keep the outcome of a claim that found nothing: a retry, or the parked request itself, may find a job later.
        if let retained = retained(of: applied) {
            sessions.keep(retained, sequence: call.sequence, in: slot, RetentionBounds(limits))
        }
        rearmSession(slot)
        return applied
    }

    @inline(__always)
    mutating func perform(_ call: SessionCommand, _ options: ApplyOptions, events: inout [JobEvent]) throws(JobboardError)
        -> Applied
    {
        guard case .exchange(let operations) = call.command else {
            return commit(try plan(call, isChecked: options.isChecked), events: &events)
        }
        try validator.check(call.command)
        return exchange(operations, answers: options.answers, events: &events)
    }

    /// Adds an event with the next position for the job in its current state.
    mutating func emit(
        _ kind: JobEvent.Kind, _ slot: Slot, owner: String? = nil, fence: UInt64? = nil, failure: String? = nil,
        into events: inout [JobEvent]
    ) {
        lastPosition += 1
        let previous = slots[slot].lastEvent
        slots[slot].lastEvent = lastPosition
        let labels = format.has(.labelledEvents) ? slots[slot].rare : nil
        events.append(
            JobEvent(
                position: lastPosition, kind: kind, time: now, board: boardName(of: slot), job: slots[slot].id,
                name: slots.name(of: slot), owner: owner, fence: fence, failure: failure,
                previous: previous == 0 ? nil : previous, group: labels?.values.extras?.values.group,
                tags: labels?.values.tags ?? []))
    }
}
