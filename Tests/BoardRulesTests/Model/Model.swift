import BoardRules
import Primitives

/// A second implementation of the rules that is as simple as possible: lists that are searched from the start each time.
///
/// It follows `Docs/Jobs.md`, `Docs/Flow.md`, `Docs/Workflows.md` and their designs, and knows every format. It takes only
/// commands whose arguments are valid. Where a released format breaks the documents, the model does too; see
/// `FormatThreeRuleTests`. It has no disks, and no limits for pins, idle batches, tombstones and the bytes of steps.
final class Model {
    struct Event: Hashable {
        var kind: JobEvent.Kind
        var board: String
        var job: JobID?
    }

    /// One job in the answer to a post or a claim.
    struct Answer: Equatable {
        var id: JobID
        var state: JobState
        var isDuplicate = false
        var isGone = false
    }

    let limits: BoardLimits
    var format: DataFormat
    /// The position of the last event under format 1 or 2.
    private(set) var lastOldPosition: UInt64 = 0
    private(set) var now: Int64
    private(set) var position: UInt64 = 0
    var fence: UInt64 = 0
    private(set) var boards: [Board] = []
    /// The numbers of the sessions that own claims.
    var sessions: [SessionKey: UInt64] = [:]
    var lastSession: UInt64 = 0
    var entities: [UInt64: [NewEntity]] = [:]
    var bulk: [Bulk] = []
    /// The events since the last comparison.
    var events: [Event] = []
    /// The machine's, which give the jobs of hooks their uuids and their places in a cascade.
    var observed: [JobEvent] = []
    /// The trashed jobs whose children have yet to be cancelled.
    var cancelling: [Item] = []
    /// The children that a caller has stopped waiting for.
    var unwanted: [Item] = []
    /// From format 7 on, the series of the boards that were removed.
    private var shelved: [String: [String: Series]] = [:]
    var outputs: [Output] = []
    var requests: [Request] = []
    /// Orders output and answers.
    var serial = 0
    /// The rules that have decided something so far.
    var reached: Set<Rule> = []

    init(limits: BoardLimits, format: DataFormat, now: Int64) {
        self.limits = limits
        self.format = format
        self.now = now
    }

    /// Any name has a board here; see `Board.exists`.
    func board(_ name: String) -> Board {
        if let board = boards.first(where: { $0.name == name }) { return board }
        boards.append(Board(name: name))
        boards[boards.count - 1].series = shelved[name] ?? [:]
        return boards[boards.count - 1]
    }

    func emit(_ kind: JobEvent.Kind, _ item: Item) {
        emit(kind, on: item.board, job: item.new.id)
        item.lastEvent = position
        if kind == .extended || kind == .changed { item.claim?.changedAt = now }
    }

    func emit(_ kind: JobEvent.Kind, on board: Board, job: JobID? = nil) {
        position += 1
        if format < .three { lastOldPosition = position }
        events.append(Event(kind: kind, board: board.name, job: job))
    }

    /// Refuses the command unless the condition holds. Every rule does so before it changes anything.
    func require(_ condition: Bool, else code: JobboardError.Code, by rule: Rule? = nil) throws {
        guard !condition else { return }
        if let rule { reached.insert(rule) }
        throw JobboardError(code, "refused by the model")
    }

    func unwrap<Value>(_ value: Value?, else code: JobboardError.Code) throws -> Value {
        guard let value else { throw JobboardError(code, "refused by the model") }
        return value
    }

    /// Whether a board that has `own` of something that all share may add to it. Beyond the limit there is a reserve of the same
    /// size, of which a board must leave at least as much as it then has.
    func hasShare(of limit: Int, all: Int, own: Int, adding: Int) -> Bool {
        if adding == 0 || all + adding <= limit { return true }
        let fits = format >= .three && own + adding <= 2 * limit - (all + adding)
        note(.reserve, if: fits)
        return fits
    }

    // MARK: Commands

    /// Applies a command, or throws its refusal. Returns the jobs of a post or a claim, and nil for other commands.
    ///
    /// `actual`: the machine's events. They decide only what the documents leave open: the uuids of a schedule's jobs, and the
    /// order in which dependants are restored.
    func run(_ command: Command, actual: [JobEvent]) throws -> [Answer]? {
        defer { settle() }
        func jobs(_ kind: JobEvent.Kind) -> [JobID] {
            actual.filter { $0.kind == kind && (kind != .posted || $0.name != Self.hookName) }.compactMap(\.job)
        }
        switch command {
        case .post(let name, let jobs): return try post(jobs, on: board(name))
        case .claimNext(let want): return try claimNext(want)
        case .claim(let name, let id, let who, let lease, let session, let stepSupport):
            var want = ClaimNext(board: name, who: who, leaseMilliseconds: lease, session: session)
            want.stepSupport = stepSupport
            return [try claim(id, want)]
        case .workflow(.atMostOnce(let claim, let lease, let progress, let checkpoint)):
            let item = try held(claim)
            item.claim?.isLast = true
            extend(item, lease: lease, progress: progress, checkpoint: checkpoint)
        case .workflow(.send(let want)): return try send(want)
        case .workflow(.emit(let want)): try store(want)
        case .workflow(.record(let want)) where !want.unread.isEmpty: try returnSignals(want.unread, of: try held(want.claim))
        case .workflow(.record(let want)):
            if want.wait != nil { try require((try? held(want.claim))?.claim?.isLast != true, else: .invalidArgument) }
            try record(want)
        case .workflow(.continueWith(let claim, let details, let unread, _)):
            try require((try? held(claim))?.claim?.isLast != true, else: .invalidArgument)
            continueJob(try held(claim), with: details, unread: unread)
        case .workflow(.windUp(let claim, let steps, let hasEnded, _)): try windUp(claim, steps, hasEnded: hasEnded)
        case .workflow(.signal(let name, let target, let signal, let value)): try send(signal, value, to: target, on: name)
        case .workflow(.restore(let name, let id, let reset, let revives)):
            let item = try restorable(id, on: name, hasReset: true)
            try restore(item, reset)
            if revives { reviveDependants(of: [item], order: jobs(.restored)) }
        case .extend(let credential, let lease, let progress, let checkpoint):
            extend(try held(credential), lease: lease, progress: progress, checkpoint: checkpoint)
        case .abandon(let credential, let delay, let failure): abandon(try held(credential), delay: delay, failure: failure)
        case .abandonUnstarted(let credential, let delay): abandonUnstarted(try held(credential), delay: delay)
        case .refuse(let error): throw error
        case .exchange: preconditionFailure("the model takes an exchange one operation at a time")
        case .consume(let credential, let result, let followUps): try consume(credential, result, followUps)
        case .release(let name, let id, let reason, let toTrash):
            let item = try find(id, on: name)
            try require(item.state == .claimed, else: .notClaimed)
            let isUnknown = item.claim?.isLast == true && (!toTrash || format >= .seven)
            let text = !isUnknown ? reason : "outcome unknown: released" + (reason.isEmpty ? "" : ": " + reason)
            if toTrash || item.claim?.isLast == true { trashUnderOwner(item, because: text) } else { release(item) }
        case .trash(let credential, let reason):
            let item = try find(credential.job, on: credential.board)
            trash(try item.state == .unclaimed && credential.fence == nil ? item : held(credential), because: reason)
        case .restore(let name, let id): restore(try restorable(id, on: name))
        case .purge(let name, let id):
            let item = try find(id, on: name)
            try require(!item.isOnBoard, else: .notTrashed)
            purge(item)
        case .set(let name, let id, let changes):
            let item = try find(id, on: name)
            try require(item.state == .unclaimed, else: .unclaimable)
            set(item, changes)
        case .pause(let want): try pause(want)
        case .resume(let name, let jobName, let flow): try resume(board(name), jobName, flow)
        case .configure(let name, let settings, let resets): try configure(board(name), settings, resets: resets)
        case .startBulk(let want): try startBulk(want)
        case .cancelBulk(let id): try cancelBulk(id)
        case .stepBulk(let id, let changes): stepBulk(id, changes: changes, order: jobs(.restored))
        case .openOwningSession(let key, _, _, _): openSession(key)
        case .closeOwningSession(let key): closeSession(key)
        case .expireSession(let number): try expireSession(number)
        case .register(let entity, let key): try register(entity, key)
        case .flow(let name, .setGroup(let pattern, let policy, let resets)):
            try setPolicy(policy, for: pattern, on: board(name), resets: resets)
        case .flow(let name, .deleteGroup(let pattern)): try deletePolicy(for: pattern, on: board(name))
        case .flow(let name, .deleteSharedLimit(let pattern)): try setSharedLimit(nil, for: pattern, on: board(name))
        case .flow(let name, .pauseGroup(let group, _, let until, let length)):
            try pauseGroup(group, on: board(name), until: length.map { now + Int64($0) } ?? until?.milliseconds ?? .max)
        case .flow(let name, .resumeGroup(let group)): resumeGroup(group, on: board(name))
        case .revive(let name, let id):
            let item = try restorable(id, on: name)
            restore(item)
            reviveDependants(of: [item], order: jobs(.restored))
        case .cancel(let name, let id): try cancel(try find(id, on: name))
        case .purgeFinished, .planArchive, .stepStoredPurge, .moveResults, .holdJobs, .prolongClaims:
            preconditionFailure("the model has no disks")
        case .flow(let name, .setSchedule(let schedule)): setSchedule(schedule, on: board(name))
        case .flow(let name, .deleteSchedule(let schedule)): try deleteSchedule(schedule, on: board(name))
        case .flow(let name, .pauseSchedule(let schedule, let isPaused)): try pauseSchedule(schedule, on: board(name), isPaused)
        case .flow(let name, .runSchedule(let schedule)):
            return [try runSchedule(schedule, on: board(name), id: jobs(.posted).first)]
        case .stepSchedule(let step): apply(step, ids: jobs(.posted))
        case .openSession, .closeSession: preconditionFailure("the model has no sessions that number requests")
        }
        return nil
    }

    // MARK: Time

    /// Advances the time, and does what is due, the earliest first.
    func advance(to time: Int64) {
        now = max(now, time)
        while let next = deadlines().min(by: { $0.order < $1.order }) { next.action() }
        settle()
    }

    /// What is due. Deadlines at the same time are ordered by their kind, and then by position.
    private func deadlines() -> [(order: (Int64, Int, UInt64), action: () -> Void)] {
        var due: [(order: (Int64, Int, UInt64), action: () -> Void)] = []
        for board in boards {
            for item in board.items where item.isOnBoard {
                if let end = item.claim?.leaseUntil, end <= now {
                    due.append(((end, 0, item.position), { self.loseClaim(item) }))
                }
                if let end = item.claim?.runUntil, end <= now { due.append(((end, 5, item.position), { self.endRun(item) })) }
                if let end = item.run.deadline, end <= now { due.append(((end, 6, item.position), { self.endWaits(of: item) })) }
                guard item.state == .unclaimed else { continue }
                if let end = item.delayedUntil, end <= now { due.append(((end, 1, item.position), { self.endDelay(item) })) }
                if let end = item.expiresAt, end <= now { due.append(((end, 2, item.position), { self.expireIfOverdue(item) })) }
            }
            for pause in board.pauses where pause.until <= now {
                due.append(((pause.until, 3, 0), { self.lift(pause.flow, of: pause.name, on: board) }))
            }
            for group in board.groups {
                guard let end = group.pausedUntil, end <= now else { continue }
                due.append(((end, 4, 1 << 62 + group.serial), { self.resumeGroup(group.name, on: board) }))
            }
            if let start = board.nextSweep, start <= now { due.append(((start, 4, 0), { self.sweep(board) })) }
        }
        return due
    }

    /// What follows from any command, and from the passing of time.
    func settle() {
        repeat { for board in boards { settleDependants(on: board) } } while cancelNextChild()
        for board in boards {
            dropUnusedGroups(on: board)
            forgetComplete(on: board)
            board.timedKeys.removeAll { $0.end <= now }
        }
        forgetShared()
        for board in boards { releasePins(on: board) }
        for board in boards where !board.exists && format >= .seven { shelved[board.name] = board.series }
        boards.removeAll { !$0.exists }
    }
}
