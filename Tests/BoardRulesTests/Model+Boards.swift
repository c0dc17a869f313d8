@testable import BoardRules
@testable import BoardState

/// What the plain model does for whole boards, and with keys.
extension Model {
    struct Pause {
        var board: String
        var name: String?
        var flow: BoardFlow
        var until: Int64?
        var position: UInt64
    }

    struct TimedKey {
        var board: String
        var key: String
        var end: Int64
        /// That of the job.
        var position: UInt64
    }

    /// What is left of a post without the jobs that exist already.
    enum Step {
        case new(NewJob)
        case replace(UInt64, NewJob)
        case delay(UInt64, NewJob)
    }

    static let boards = ["x", "y"]

    func exists(_ board: String) -> Bool {
        items.contains { $0.board == board } || pauses.contains { $0.board == board } || settings[board] != nil
            || timedKeys.contains { $0.board == board }
    }

    mutating func dropIfEmpty(_ board: String) {
        guard !exists(board) else { return }
        (purged[board], sweeps[board]) = (nil, nil)
        named.remove(board)
        ownMemory.remove(board)
    }

    // MARK: Pauses

    /// `name`: nil for jobs of any name.
    func stops(_ flow: BoardFlow, _ board: String, _ name: String?) -> Bool {
        pauses.contains { $0.board == board && $0.flow.contains(flow) && ($0.name == nil || $0.name == name) }
    }

    mutating func pause(_ want: PauseRequest) -> Bool {
        guard exists(want.board) else { return false }
        let end = want.milliseconds.map { now + Int64($0) } ?? .max
        let others = pauses.filter { $0.board == want.board && $0.name == want.name && !$0.flow.isSubset(of: want.flow) }
        guard others.allSatisfy({ $0.until ?? .max <= end }) else { return false }
        position += 1
        let old = pauses.firstIndex { $0.board == want.board && $0.name == want.name }.map { pauses.remove(at: $0) }
        pauses.append(
            Pause(
                board: want.board, name: want.name, flow: want.flow.union(old?.flow ?? []),
                until: want.milliseconds.map { now + Int64($0) }, position: position))
        return true
    }

    mutating func resume(_ board: String, _ name: String?, _ flow: BoardFlow) -> Bool {
        guard exists(board) else { return false }
        let index = pauses.firstIndex { $0.board == board && $0.name == name && !$0.flow.isDisjoint(with: flow) }
        guard let index else { return true }
        position += 1
        pauses[index].flow.subtract(flow)
        if pauses[index].flow.isEmpty { pauses.remove(at: index) }
        dropIfEmpty(board)
        return true
    }

    // MARK: Settings

    mutating func configure(_ board: String, _ changes: BoardSettings, resets: Bool) -> Bool {
        let old = settings[board] ?? BoardSettings()
        let new = resets ? changes : changes.filled(from: old)
        guard new != old else { return true }
        if let first = new.firstBackoffMilliseconds, first > new.longestBackoffMilliseconds ?? .max { return false }
        position += 1
        settings[board] = new == BoardSettings() ? nil : new
        if new.hasOwnMemory { ownMemory.insert(board) }
        forgetComplete(board)
        let hasTrash = items.contains { $0.board == board && $0.state == .trashed }
        sweeps[board] = new.trashedMilliseconds != nil && hasTrash ? now + 1 : nil
        dropIfEmpty(board)
        return true
    }

    func backoff(_ count: Int, _ board: String) -> Int64 {
        let first = settings[board]?.firstBackoffMilliseconds ?? 1000
        let longest = settings[board]?.longestBackoffMilliseconds ?? max(first, 300_000)
        return Int64((1..<count).reduce(min(first, longest)) { pause, _ in min(longest, 2 * pause) })
    }

    mutating func trash(_ index: Int) {
        (items[index].state, items[index].endedAt) = (.trashed, now)
        let board = items[index].board
        guard let keeps = settings[board]?.trashedMilliseconds, sweeps[board] == nil else { return }
        sweeps[board] = now + Int64(keeps)
    }

    private mutating func sweep(_ board: String) {
        let keeps = Int64(settings[board]?.trashedMilliseconds ?? 0)
        let count = items.count
        items.removeAll { [now] in $0.board == board && $0.state == .trashed && $0.endedAt + keeps <= now }
        position += UInt64(count - items.count)
        let oldest = items.filter { $0.board == board && $0.state == .trashed }.map(\.endedAt).min()
        sweeps[board] = oldest.map { max($0 + keeps, now + max(1000, keeps / 16)) }
    }

    mutating func forgetComplete(_ board: String) {
        while ownMemory.contains(board), let oldest = oldestComplete(board) {
            let count = items.count { $0.board == board && $0.state == .complete }
            let most = settings[board]?.completeJobs.map(Int.init) ?? limits.completedJobs
            let keeps = settings[board]?.completeMilliseconds
            guard count > most || keeps.map({ items[oldest].endedAt + Int64($0) <= now }) ?? false else { return }
            items.remove(at: oldest)
            purged[board, default: 0] += 1
            dropIfEmpty(board)
        }
    }

    private func oldestComplete(_ board: String) -> Int? {
        items.indices.filter { items[$0].board == board && items[$0].state == .complete }
            .min { items[$0].consumed < items[$1].consumed }
    }

    // MARK: Keys

    enum KeyHolder {
        case job(Int)
        case gone
    }

    /// `leaving`: the position of a job that the same command consumes.
    func holder(of key: String, _ board: String, leaving: UInt64? = nil) -> KeyHolder? {
        let owner = items.firstIndex {
            $0.board == board && $0.new.key == key && $0.isOnBoard && !$0.hasLostKey && !$0.new.hasTimedKey
                && $0.position != leaving
        }
        if let owner { return .job(owner) }
        guard let timed = timedKeys.first(where: { $0.board == board && $0.key == key }) else { return nil }
        return items.firstIndex { $0.position == timed.position }.map { .job($0) } ?? .gone
    }

    mutating func holdKey(of new: NewJob, _ board: String) {
        guard let key = new.key else { return }
        var end = new.keyMilliseconds.map { now + Int64($0) }
        if case .time(let time) = new.keyUntil { end = time.milliseconds }
        if let end { timedKeys.append(TimedKey(board: board, key: key, end: end, position: position)) }
    }

    /// Whether a post of the job would change nothing.
    func isKnown(_ job: NewJob, _ board: String) -> Bool {
        if items.contains(where: { $0.new.id == job.id && $0.board == board }) { return !clashes([job], board) }
        guard let key = job.key, job.onConflict == .same else { return false }
        return holder(of: key, board) != nil
    }

    /// Nil if the post is refused because of a key.
    func plan(_ jobs: [NewJob], _ board: String, leaving: UInt64? = nil) -> [Step]? {
        var steps: [Step] = []
        var (ids, keys): ([JobID], [String]) = ([], [])
        for job in jobs where !ids.contains(job.id) && !items.contains(where: { $0.new.id == job.id && $0.board == board }) {
            ids.append(job.id)
            guard let key = job.key else {
                steps.append(.new(job))
                continue
            }
            guard let holder = holder(of: key, board, leaving: leaving) else {
                if case .time(let end) = job.keyUntil, end.milliseconds <= now { return nil }
                if !keys.contains(key) { steps.append(.new(job)) } else if job.onConflict != .same { return nil }
                keys.append(key)
                continue
            }
            if job.onConflict == .same { continue }
            guard case .job(let index) = holder, items[index].state == .unclaimed, job.onConflict != .refuse else { return nil }
            steps.append(job.onConflict == .replace ? .replace(items[index].position, job) : .delay(items[index].position, job))
        }
        return steps
    }

    func isPaused(_ steps: [Step], _ board: String) -> Bool {
        steps.contains { step in
            switch step {
            case .new(let job), .replace(_, let job), .delay(_, let job): stops(.posts, board, job.name)
            }
        }
    }

    mutating func carryOut(_ steps: [Step], _ board: String) {
        for step in steps {
            switch step {
            case .new(let job): insert(job, board)
            case .replace(let old, let job), .delay(let old, let job):
                guard let index = items.firstIndex(where: { $0.position == old }) else { continue }
                position += 1
                if case .replace = step { items[index].priority = job.priority }
                items[index].readyAt = now + Int64(job.delayMilliseconds ?? 0)
                items[index].ready = items[index].readyAt <= now
            }
        }
    }

    // MARK: Time

    /// Deadline, kind, position and number, as for jobs.
    var dueOfBoards: [(Int64, Int, UInt64, Int)] {
        var due: [(Int64, Int, UInt64, Int)] = []
        for (index, pause) in pauses.enumerated() { if let end = pause.until { due.append((end, 4, pause.position, index)) } }
        for (index, board) in Self.boards.enumerated() {
            if let keeps = settings[board]?.completeMilliseconds, let oldest = oldestComplete(board) {
                due.append((items[oldest].endedAt + Int64(keeps), 5, 0, index))
            }
            if let moment = sweeps[board] { due.append((moment, 6, 0, index)) }
        }
        for (index, key) in timedKeys.enumerated() { due.append((key.end, 7, key.position, index)) }
        return due
    }

    mutating func fire(_ kind: Int, _ index: Int) {
        switch kind {
        case 4:
            position += 1
            dropIfEmpty(pauses.remove(at: index).board)
        case 5: forgetComplete(Self.boards[index])
        case 6: sweep(Self.boards[index])
        default: dropIfEmpty(timedKeys.remove(at: index).board)
        }
    }
}
