import Consensus
import DequeModule
import BoardState

/// Claims of the next job that wait at the leader until there is one.
///
/// They are grouped by what they ask for, so a job that becomes ready is offered to the oldest claim that its name and priority
/// match, by looking at no more than 64 groups. Jobs that claims in flight (queued for the log and not yet applied) can take
/// are not offered: they are kept as openings. A claim that was parked because claims in flight could take all jobs is
/// *overtaken*, and is tried again when fewer are in flight.
struct ParkedClaims: Sendable {
    /// Claims with the same name, or with none, and the same set of priorities.
    fileprivate struct Group: Sendable {
        var priorities: UInt8
        /// First come, first served.
        var tickets = SortedPages<UInt64>()
    }

    private struct Board: Sendable {
        /// By name; nil for claims of any name. Only looked up, never walked.
        var groups = SplitDictionary<String?, [Group]>()
        /// The tickets of all its claims.
        var tickets = SortedPages<UInt64>()
        /// Slots of jobs that became ready and were not yet offered to a claim, in that order.
        var openings: Deque<Slot> = []
        /// Tickets of overtaken claims: the jobs for them are ready already, so no event will announce them.
        var overtaken = SortedPages<UInt64>()
        /// The tickets that are still to be tried again since the board was reopened, as if their claims were overtaken.
        var retried: Range<UInt64> = 0..<0
        /// The claim that `nextServable` returned last was for the first opening.
        var isServingOpening = false
        /// The board is in `toServe`.
        var isMarked = false

        /// Whether it may have a job for a claim.
        var mayServe: Bool { !openings.isEmpty || !overtaken.isEmpty || !retried.isEmpty }

        /// The oldest claim that is to be tried again. The next call returns another one.
        mutating func nextOvertaken() -> UInt64? {
            var next: UInt64?
            if !retried.isEmpty {
                var location = tickets.location(after: retried.lowerBound - 1)
                next = tickets.element(from: &location).flatMap { $0 < retried.upperBound ? $0 : nil }
            }
            if let other = overtaken.first, other <= next ?? .max {
                overtaken.removeFirst()
                guard other == next else { return other }
            }
            retried = next.map { $0 + 1..<retried.upperBound } ?? 0..<0
            return next
        }
    }

    /// By ticket. Only looked up, never walked.
    private var claims = SplitDictionary<UInt64, Write>()
    private var index = ClientIndex()
    private var boards = SplitDictionary<String, Board>()
    /// By claim in flight, the job that it was taken out for. The claim may get another job and leave this one.
    private var offers: [ClientReference: Slot] = [:]
    /// The tickets of claims with an idempotency key, by its name.
    private var keyed = SplitDictionary<IdempotencyKey.Name, SortedPages<UInt64>>()
    private var sessions = SessionIndex()
    /// Boards that may have a job for a parked claim.
    private var toServe: Deque<String> = []
    private var deadlines = SortedPages<ParkedDeadline>()
    private var nextTicket: UInt64 = 1
    /// The approximate size in memory.
    private(set) var byteCount = 0
    var throttle = WorkflowThrottle()

    var isEmpty: Bool { claims.isEmpty }
    var count: Int { claims.count }
    /// Some claims are parked, or were and are in flight.
    var isInUse: Bool { !claims.isEmpty || !offers.isEmpty }
    var hasBoardsToServe: Bool { !toServe.isEmpty }

    func contains(_ client: ClientReference) -> Bool { index[client] != nil }

    /// The number of claims that wait for a job of this board.
    func count(on board: String) -> Int { boards[board]?.tickets.count ?? 0 }

    /// The number of those whose names and priorities the job has.
    func count(on board: String, fitting job: Job) -> Int {
        guard let groups = boards[board]?.groups else { return 0 }
        return ([job.name, nil] as [String?]).reduce(0) { sum, name in
            (groups[name] ?? []).reduce(sum) { $1.priorities & job.priority.bit != 0 ? $0 + $1.tickets.count : $0 }
        }
    }

    /// Parks a claim. `overtaken`: jobs are ready, but claims in flight may take all of them.
    mutating func park(_ write: Write, _ want: ClaimNext, overtaken: Bool) {
        let ticket = write.ticket > 0 ? write.ticket : nextTicket
        nextTicket += 1
        claims[ticket] = write
        claims[ticket]?.ticket = 0
        index.insert(ticket, for: write.client)
        deadlines.insert(ParkedDeadline(deadline: write.deadline, ticket: ticket))
        if let key = write.call.key { keyed[key.name, default: SortedPages()].insert(ticket) }
        if let session = want.session { sessions.insert(ticket, for: session) }
        byteCount += Self.bytes(of: want, hasKey: write.call.key != nil)
        Self.change(&boards[want.board, default: Board()]) { board in
            board.tickets.insert(ticket)
            for name in want.queues { board.groups[name, default: []].update(want.prioritySet) { $0.insert(ticket) } }
            if overtaken { board.overtaken.insert(ticket) }
        }
    }

    static func bytes(of want: ClaimNext, hasKey: Bool = false) -> Int {
        (hasKey ? 384 : 256) + 2 * want.board.utf8.count + want.who.utf8.count + 2 * (want.name?.utf8.count ?? 0)
            + 192 * want.names.count + 2 * want.namesBytes
    }

    /// So that the board is changed in place and not copied.
    private static func change(_ board: inout Board, _ body: (inout Board) -> Void) { body(&board) }

    // MARK: What wakes them

    /// A job has become claimable.
    mutating func jobIsReady(_ job: ReadyJob, in machine: BoardMachine) {
        guard boards[job.board] != nil else { return }
        boards[job.board]!.openings.append(job.slot)
        if boards[job.board]!.openings.count > 1024,
            boards[job.board]!.openings.count > 2 * machine.claimableCount(board: job.board)
        {
            var kept: Set<Slot> = []
            boards[job.board]!.openings.removeAll { machine.readyJob($0) == nil || !kept.insert($0).inserted }
        }
        mark(job.board)
    }

    /// Jobs that were ready before can be claimed again. No event announces them one by one, so all claims are tried again, over
    /// several turns if there are many.
    mutating func boardReopened(_ board: String) {
        guard boards[board] != nil else { return }
        boards[board]!.retried = 1..<nextTicket
        mark(board)
    }

    /// A claim's entry was applied. It may have left the job that it was taken out for, or others.
    mutating func cameOut(_ client: ClientReference, on board: String) {
        let offered = offers.isEmpty ? nil : offers.removeValue(forKey: client)
        guard boards[board] != nil else { return }
        if let offered { boards[board]!.openings.prepend(offered) }
        if boards[board]!.mayServe { mark(board) }
    }

    private mutating func mark(_ board: String) {
        guard boards[board]?.isMarked == false else { return }
        boards[board]!.isMarked = true
        toServe.append(board)
    }

    /// No more claims can be served now: the board is tried again later.
    mutating func serveLater(_ board: String) { mark(board) }

    mutating func nextBoardToServe() -> String? {
        while let board = toServe.popFirst() {
            guard boards[board] != nil else { continue }
            boards[board]!.isMarked = false
            return board
        }
        return nil
    }

    /// Removes and returns the oldest claim for which the board has a job. Looks at no more than `left` jobs and claims, and
    /// lowers that by their number; if nothing is left, there may be a claim that was not looked at.
    mutating func nextServable(on board: String, in machine: BoardMachine, _ left: inout Int) -> Write? {
        while left > 0, let slot = boards[board]?.openings.first {
            left -= 1
            if let job = machine.readyJob(slot), job.board == board,
                let ticket = firstClaim(on: board, fitting: job.name, job.priority),
                throttle.minRanks[board] == nil || request(ticket).map(machine.mayClaim) == true
            {
                boards[board]!.isServingOpening = true
                return remove(ticket)
            }
            boards[board]!.openings.removeFirst()
        }
        while left > 0, let ticket = boards[board]?.nextOvertaken() {
            left -= 1
            guard let want = request(ticket) else { continue }
            left = max(0, left - want.namesEffort / 16)
            guard machine.mayClaim(want) else { continue }
            boards[board]!.isServingOpening = false
            return remove(ticket)
        }
        return nil
    }

    /// The claim that `nextServable` returned is in flight, so its job is offered to no other until its entry is applied.
    mutating func isInFlight(_ client: ClientReference, on board: String) {
        guard boards[board]?.isServingOpening == true else { return }
        offers[client] = boards[board]!.openings.removeFirst()
        boards[board]!.isServingOpening = false
    }

    /// What a claim would ask for if it were admitted now.
    private func request(_ ticket: UInt64) -> ClaimNext? {
        guard case .claimNext(let want)? = claims[ticket]?.call.command else { return nil }
        return throttle.applied(to: want)
    }

    /// Removes and returns the oldest claim that the job would fit.
    mutating func removeClaim(for job: ExpectedJob) -> Write? {
        guard throttle.minRanks[job.board] == nil, let ticket = firstClaim(on: job.board, fitting: job.name, job.priority)
        else { return nil }
        var write = remove(ticket)
        write.ticket = ticket
        return write
    }

    private func firstClaim(on board: String, fitting name: String, _ priority: JobPriority) -> UInt64? {
        var first: UInt64?
        for name in [name, nil] as [String?] {
            for group in boards[board]?.groups[name] ?? [] where group.priorities & priority.bit != 0 {
                if let ticket = group.tickets.first, ticket < first ?? .max { first = ticket }
            }
        }
        return first
    }

    // MARK: What ends them

    mutating func cancel(_ client: ClientReference) -> Write? { index[client].map { remove($0) } }

    /// Claims with this idempotency key, whose request has had its effect. There are rarely more than one or two; after the first
    /// 16 the others learn the outcome when their wait ends.
    mutating func removeClaims(with key: IdempotencyKey.Name) -> [Write] {
        var removed: [Write] = []
        while removed.count < ClaimCopies.perClaim, let ticket = keyed[key]?.first { removed.append(remove(ticket)) }
        return removed
    }

    /// Its claims are removed over several turns. Until then, the caller must check whether a claim's connection is open.
    mutating func close(_ connection: UInt64) { index.close(connection) }

    var hasAbandoned: Bool { index.hasAbandoned }

    /// Removes claims of closed connections, at most `left`.
    mutating func removeAbandoned(_ left: inout Int) {
        while left > 0, let ticket = index.popAbandoned() {
            guard claims[ticket] != nil else { continue }
            _ = remove(ticket)
            left -= 1
        }
    }

    /// The wait of a claim is over when the session that would own it has ended.
    mutating func expireClaims(ofSessionsEndedIn machine: borrowing BoardMachine) {
        guard !sessions.isEmpty else { return }
        for session in machine.endedSessions { sessions.ended(session) }
    }

    func hasExpired(at now: UInt64) -> Bool { sessions.hasOrphaned || deadlines.hasDue(at: now) }

    mutating func popExpired(at now: UInt64) -> Write? {
        while let ticket = sessions.popOrphaned() {
            if claims[ticket] != nil { return remove(ticket) }
        }
        return deadlines.hasDue(at: now) ? deadlines.first.map { remove($0.ticket) } : nil
    }

    /// In the order of parking.
    mutating func removeAll() -> [Write] {
        var tickets: [UInt64] = []
        claims.forEach { ticket, _ in tickets.append(ticket) }
        let all = claims
        let next = nextTicket
        self = ParkedClaims()
        nextTicket = next
        return tickets.sorted().compactMap { all[$0] }
    }

    private mutating func remove(_ ticket: UInt64) -> Write {
        guard let write = claims.removeValue(forKey: ticket), case .claimNext(let want) = write.call.command else {
            fatalError("claim \(ticket) is not parked")
        }
        index.remove(write.client)
        if let key = write.call.key?.name {
            keyed[key]?.remove(ticket)
            if keyed[key]?.isEmpty == true { keyed[key] = nil }
        }
        if let session = want.session { sessions.remove(ticket, of: session) }
        byteCount -= Self.bytes(of: want, hasKey: write.call.key != nil)
        deadlines.remove(ParkedDeadline(deadline: write.deadline, ticket: ticket))
        Self.change(&boards[want.board]!) { board in
            board.tickets.remove(ticket)
            for name in want.queues {
                board.groups[name]!.update(want.prioritySet) { $0.remove(ticket) }
                if board.groups[name]!.isEmpty { board.groups[name] = nil }
            }
            _ = board.overtaken.removeIfPresent(ticket)
        }
        if boards[want.board]!.tickets.isEmpty { boards[want.board] = nil }
        return write
    }

    // MARK: Checks

    /// Checks the invariants by looking at all claims. `mayWait`: a ready job may wait on this board, because claims are in
    /// flight.
    func checkInvariants(_ machine: BoardMachine, mayWait: (String) -> Bool) {
        invariant(index.count == claims.count, "\(claims.count) claims are parked, \(index.count) are in the index")
        var inBoards = 0
        var inGroups = 0
        var bytes = 0
        boards.forEach { _, board in
            inBoards += board.tickets.count
            board.groups.forEach { _, groups in for group in groups { inGroups += group.tickets.count } }
        }
        invariant(inBoards == claims.count, "the boards differ from the claims that are parked")
        invariant(deadlines.count == claims.count, "a parked claim has no deadline, or two")
        sessions.checkInvariants(machine)
        var withKey = 0
        keyed.forEach { withKey += $1.count }
        claims.forEach { _, write in
            guard case .claimNext(let want) = write.call.command else { fatalError("only claims of the next job wait") }
            bytes += Self.bytes(of: want, hasKey: write.call.key != nil)
            inGroups -= want.queues.count
            if write.call.key != nil { withKey -= 1 }
            guard claims.count <= 1000, boards[want.board]?.isMarked == false, !mayWait(want.board) else { return }
            let waitsInVain = machine.hasClaimable(throttle.applied(to: want))
            invariant(!waitsInVain, "a job is ready on \(want.board), and a claim that it fits waits for it")
        }
        invariant(inGroups == 0, "the groups differ from the claims that are parked")
        invariant(withKey == 0, "the parked claims with a key differ from their index")
        invariant(bytes == byteCount, "parked claims take \(bytes) bytes, not \(byteCount)")
    }
}

extension [ParkedClaims.Group] {
    /// Changes the queue of a set of priorities, and removes it if it is then empty.
    fileprivate mutating func update(_ priorities: UInt8, _ body: (inout SortedPages<UInt64>) -> Void) {
        let offset: Int
        if let found = firstIndex(where: { $0.priorities == priorities }) {
            offset = found
        } else {
            offset = count
            append(ParkedClaims.Group(priorities: priorities))
        }
        body(&self[offset].tickets)
        if self[offset].tickets.isEmpty { remove(at: offset) }
    }
}

extension ClaimNext {

    /// One bit for each priority that the claim accepts.
    fileprivate var prioritySet: UInt8 {
        priorities.isEmpty ? 0b1_1111 : priorities.mask
    }
}

extension JobPriority {
    fileprivate var bit: UInt8 { 1 << rawValue }
}
