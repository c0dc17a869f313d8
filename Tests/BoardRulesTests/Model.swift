import Testing

@testable import BoardRules
@testable import BoardState

/// A second implementation of the rules that is as simple as possible: one array, searched from the start each time.
struct Model {
    struct Item {
        var new: NewJob
        var board: String
        var position: UInt64
        var state = JobState.unclaimed
        var ready = true
        var owner: String?
        var fence: UInt64 = 0
        var leaseUntil: Int64 = 0
        /// The number of the session that owns the claim; the claim then has no lease.
        var session: UInt64?
        var readyAt: Int64 = 0
        var expiresAt: Int64?
        var failures: Int = 0
        var lost: Int = 0
        // What can be changed after the post.
        var priority: JobPriority
        var maxFailures: Int?
        var tags: [String]?
        var neverExpires = false
        /// Everything that owners have reported.
        var progress: [(fence: UInt64, json: [UInt8])] = []
        /// The job was claimed, and held its key only until then.
        var hasLostKey = false
        /// When the job came to the trash, or was consumed.
        var endedAt: Int64 = 0
        /// Rises with each job that is consumed.
        var consumed = 0
        /// What was asked to be posted with the consume.
        var followUps: [NewJob] = []

        init(new: NewJob, board: String, position: UInt64) {
            (self.new, self.board, self.position) = (new, board, position)
            (priority, maxFailures) = (new.priority, new.maxFailures)
        }

        var isOnBoard: Bool { state == .unclaimed || state == .claimed }

        func matches(_ credential: ClaimCredential) -> Bool {
            new.id == credential.job && board == credential.board && owner == credential.who
                && (credential.fence == nil || credential.fence == fence)
        }
    }

    var items: [Item] = []
    var now: Int64 = 0
    var fence: UInt64 = 0
    var position: UInt64 = 0
    /// The numbers of the sessions that own claims.
    var sessions: [SessionKey: UInt64] = [:]
    var lastSession: UInt64 = 0
    var entities: [UInt64: [NewEntity]] = [:]
    let limits: BoardLimits
    /// The boards that have a name index.
    var named: Set<String> = []
    /// How many complete jobs were purged or forgotten, by board.
    var purged: [String: Int] = [:]
    var pauses: [Pause] = []
    var settings: [String: BoardSettings] = [:]
    /// The boards that forget complete jobs by limits of their own.
    var ownMemory: Set<String> = []
    /// When a board looks for old trash next.
    var sweeps: [String: Int64] = [:]
    var timedKeys: [TimedKey] = []
    var consumedJobs = 0
    var bulk: [Bulk] = []

    init(limits: BoardLimits) { self.limits = limits }

    /// Advances the time and fires all due timers, the earliest first.
    mutating func advance(to time: Int64) {
        now = max(now, time)
        while true {
            var due: [(Int64, Int, UInt64, Int)] = []
            for (index, item) in items.enumerated() {
                if item.state == .claimed, item.session == nil { due.append((item.leaseUntil, 0, item.position, index)) }
                if item.state == .unclaimed, !item.ready { due.append((item.readyAt, 1, item.position, index)) }
                if let end = item.expiresAt, item.state == .unclaimed || item.state == .claimed {
                    due.append((end, 2, item.position, index))
                }
            }
            due += dueOfBoards
            guard let (deadline, kind, _, index) = due.min(by: <), deadline <= now else { return }
            switch kind {
            case 0: loseClaim(index)
            case 1: items[index].ready = true
            case 2:
                items[index].expiresAt = nil
                guard items[index].state == .unclaimed else { continue }
                trash(index)
                position += 1
            default: fire(kind, index)
            }
        }
    }

    mutating func loseClaim(_ index: Int) {
        items[index].lost += 1
        (items[index].state, items[index].owner, items[index].ready) = (.unclaimed, nil, false)
        items[index].readyAt = now + backoff(items[index].lost, items[index].board)
        position += 1
        let most = items[index].new.maxLostClaims ?? 16
        if most > 0, items[index].lost >= most {
            trash(index)
            position += 1
        } else {
            expireIfOverdue(index)
        }
    }

    /// The claims of a session, in the order in which they were made.
    func claims(of session: UInt64) -> [Int] {
        items.indices.filter { items[$0].state == .claimed && items[$0].session == session }
            .sorted { items[$0].fence < items[$1].fence }
    }

    /// How many jobs a claim may take; nil if it is refused because of its session.
    func room(in key: SessionKey?) -> Int? {
        guard let key else { return .max }
        guard let session = sessions[key] else { return nil }
        let left = limits.sessionClaims - claims(of: session).count
        return left > 0 ? left : nil
    }

    /// Trashes a job that expired while it was claimed.
    mutating func expireIfOverdue(_ index: Int) {
        guard items[index].new.expiresAfterMilliseconds != nil, !items[index].neverExpires, items[index].expiresAt ?? 0 <= now
        else { return }
        items[index].expiresAt = nil
        trash(index)
        position += 1
    }

    mutating func insert(_ new: NewJob, _ board: String) {
        position += 1
        holdKey(of: new, board)
        var item = Item(new: new, board: board, position: position)
        item.readyAt = now + Int64(new.delayMilliseconds ?? 0)
        item.ready = item.readyAt <= now
        item.expiresAt = new.expiresAfterMilliseconds.map { now + Int64($0) }
        items.append(item)
    }

    /// The jobs that a claim returns, in order.
    mutating func claim(_ want: ClaimNext) -> [JobID] {
        if stops(.claims, want.board, want.name) { return [] }
        let live = items.filter { $0.board == want.board && ($0.state == .unclaimed || $0.state == .claimed) }
        // The first claim by name creates the board's index. If the board has many jobs, it does nothing else.
        if want.name != nil, live.contains(where: { $0.ready && $0.state == .unclaimed }), named.insert(want.board).inserted,
            live.count > limits.namesAtOnce
        {
            return []
        }
        var wanted = items.indices.filter { index in
            let item = items[index]
            return item.board == want.board && item.ready && item.state == .unclaimed
                && !stops(.claims, item.board, item.new.name) && (want.name == nil || want.name == item.new.name)
                && (want.priorities.isEmpty || want.priorities.contains(item.priority))
        }
        wanted.sort {
            (items[$0].priority.rawValue, items[$0].position) < (items[$1].priority.rawValue, items[$1].position)
        }
        return wanted.prefix(min(Int(want.count), room(in: want.session) ?? 0)).map { index in
            items[index].session = want.session.flatMap { sessions[$0] }
            fence += 1
            position += 1
            items[index].state = .claimed
            if case .claimed = items[index].new.keyUntil { items[index].hasLostKey = true }
            (items[index].owner, items[index].fence) = (want.who, fence)
            items[index].leaseUntil = now + Int64(want.leaseMilliseconds ?? items[index].new.leaseMilliseconds ?? 30_000)
            return items[index].new.id
        }
    }

    func index(_ credential: ClaimCredential) -> Int? {
        items.firstIndex { $0.state == .claimed && $0.matches(credential) }
    }

    mutating func abandon(_ index: Int, delay: UInt64?, failure: Bool) {
        position += 1
        items[index].owner = nil
        var delay = delay
        if failure {
            items[index].failures += 1
            if let most = items[index].maxFailures, items[index].failures >= most { return trash(index) }
            delay = delay ?? UInt64(backoff(items[index].failures, items[index].board))
        }
        items[index].state = .unclaimed
        items[index].readyAt = now + Int64(delay ?? 0)
        items[index].ready = items[index].readyAt <= now
        expireIfOverdue(index)
    }

    mutating func consume(_ index: Int, _ followUps: [Step]) {
        position += 1
        consumedJobs += 1
        items[index].state = .complete
        (items[index].endedAt, items[index].consumed) = (now, consumedJobs)
        let board = items[index].board
        carryOut(followUps, board)
        forgetComplete(board)
    }

    /// Whether a post contains an id that exists with other content, on a board or earlier in the same post.
    func clashes(_ jobs: [NewJob], _ board: String) -> Bool {
        var seen = items.map { ($0.new, $0.board) }
        for job in jobs {
            if let (index, other) = seen.enumerated().first(where: { $0.1.0.id == job.id && $0.1.1 == board }) {
                // What to do about another job with the key is no part of a job that is on the board.
                var (old, new) = (other.0, job)
                if index < items.count { (old.onConflict, new.onConflict) = (.same, .same) }
                if old != new { return true }
            }
            seen.append((job, board))
        }
        return false
    }

    /// Applies the command to the model. Returns whether it was accepted, and compares the claimed jobs with those of the
    /// machine.
    mutating func run(_ command: Command, got outcome: Outcome) -> Bool {
        switch command {
        case .post(let board, let jobs):
            guard !clashes(jobs, board), let steps = plan(jobs, board), !isPaused(steps, board) else { return false }
            carryOut(steps, board)
        case .claimNext(let want):
            guard room(in: want.session) != nil else { return false }
            let ids = claim(want)
            guard case .claimed(let jobs) = outcome else { return ids.isEmpty }
            #expect(jobs.map(\.id) == ids && jobs.allSatisfy { $0.session != nil || $0.leaseUntil!.milliseconds > now })
            #expect(jobs.allSatisfy { $0.session == want.session.flatMap { sessions[$0] } })
        case .claim(let board, let id, let who, let lease, let session):
            guard room(in: session) != nil else { return false }
            let wanted = items.firstIndex { $0.new.id == id && $0.board == board }
            guard let wanted, items[wanted].state == .unclaimed, items[wanted].ready,
                !stops(.claims, board, items[wanted].new.name)
            else { return false }
            let others = items.map(\.ready)
            for index in items.indices where index != wanted { items[index].ready = false }
            let ids = claim(ClaimNext(board: board, who: who, leaseMilliseconds: lease, session: session))
            for index in items.indices where index != wanted { items[index].ready = others[index] }
            #expect(ids == [id] && outcome.job?.fence == fence)
        case .extend(let credential, let lease, let progress):
            guard let index = index(credential) else { return false }
            if let progress { items[index].progress.append((items[index].fence, progress)) }
            position += 1
            items[index].leaseUntil = now + Int64(lease ?? items[index].new.leaseMilliseconds ?? 30_000)
        case .abandon(let credential, let delay, let failure):
            guard let index = index(credential) else { return false }
            abandon(index, delay: delay, failure: failure != nil)
        case .consume(let credential, _, let followUps):
            let consumed = items.first { $0.state == .complete && $0.matches(credential) }
            if credential.fence != nil, let consumed {
                if consumed.followUps == followUps || followUps.allSatisfy({ isKnown($0, credential.board) }) { return true }
            }
            guard let index = index(credential), !clashes(followUps, items[index].board),
                let steps = plan(followUps, items[index].board, leaving: items[index].position)
            else { return false }
            items[index].followUps = followUps
            consume(index, steps)
        case .trash(let credential, _):
            let unclaimed = items.firstIndex {
                $0.new.id == credential.job && $0.board == credential.board && $0.state == .unclaimed && credential.fence == nil
            }
            guard let index = unclaimed ?? index(credential) else { return false }
            move(index, to: .trashed)
        case .restore(let board, let id):
            guard let index = index(id, board, { $0 == .trashed }), canRestore(items[index]) else { return false }
            restore(index)
        case .purge(let board, let id):
            guard let index = index(id, board, { $0 == .trashed || $0 == .complete }) else { return false }
            purge(index)
        case .set(let board, let id, let changes):
            guard let index = index(id, board, { $0 == .unclaimed }) else { return false }
            set(index, changes)
        case .release(let board, let id, _, let toTrash):
            guard let index = index(id, board, { $0 == .claimed }) else { return false }
            move(index, to: toTrash ? .trashed : .unclaimed)
            if !toTrash { expireIfOverdue(index) }
        case .pause(let want): return pause(want)
        case .resume(let board, let name, let flow): return resume(board, name, flow)
        case .configure(let board, let settings, let resets): return configure(board, settings, resets: resets)
        case .startBulk(let want): return startBulk(want)
        case .cancelBulk(let id): return cancelBulk(id)
        case .stepBulk(let id, let changes): stepBulk(id, changes: changes)
        // The model is of format 1, which refuses the last two.
        case .openSession, .closeSession, .flow, .stepSchedule: return false
        case .openOwningSession(let key, _, _):
            guard sessions[key] == nil else { return true }
            lastSession += 1
            sessions[key] = lastSession
        case .closeOwningSession(let key):
            guard let session = sessions.removeValue(forKey: key) else { return true }
            for index in claims(of: session) { abandon(index, delay: nil, failure: false) }
        case .register(let entity, let key): return register(entity, key)
        case .expireSession(let session):
            guard let key = sessions.first(where: { $0.value == session })?.key else { return false }
            for index in claims(of: session) { loseClaim(index) }
            sessions[key] = nil
        }
        return true
    }

    mutating func restore(_ index: Int) {
        move(index, to: .unclaimed)
        items[index].hasLostKey = false
        (items[index].failures, items[index].lost, items[index].neverExpires) = (0, 0, true)
    }

    mutating func purge(_ index: Int) {
        position += 1
        let item = items.remove(at: index)
        if item.state == .complete { purged[item.board, default: 0] += 1 }
        dropIfEmpty(item.board)
    }

    mutating func set(_ index: Int, _ changes: JobChanges) {
        position += 1
        if let tags = changes.tags { items[index].tags = tags }
        if let priority = changes.priority { items[index].priority = priority }
        if let most = changes.maxFailures { items[index].maxFailures = most == 0 ? nil : most }
        if let moment = changes.notBefore { items[index].readyAt = moment.milliseconds }
        items[index].ready = items[index].readyAt <= now
    }

    mutating func move(_ index: Int, to state: JobState) {
        position += 1
        (items[index].state, items[index].owner, items[index].ready) = (state, nil, true)
        items[index].readyAt = now
        guard state == .trashed else { return }
        items[index].expiresAt = nil
        trash(index)
    }

    private func index(_ id: JobID, _ board: String, _ isWanted: (JobState) -> Bool) -> Int? {
        items.firstIndex { $0.new.id == id && $0.board == board && isWanted($0.state) }
    }

    func count(_ board: String, _ state: JobState) -> Int {
        items.count { $0.board == board && $0.state == state } + (state == .complete ? purged[board] ?? 0 : 0)
    }
}
