import Consensus
import DequeModule
import BoardState

/// Requests that wait, at any node, for a board to have a claimable job, or for a job's end, output or answer.
///
/// An event wakes only the requests that wait for it. Each turn answers a limited number of them; the others are answered in
/// the following turns, if the condition still holds.
struct ParkedWaits: Sendable {
    /// The condition that a request waits for.
    enum Kind: Hashable, Sendable {
        case claimable(String)
        case end(board: String, JobID)
        indirect case output(OutputQuery)
        indirect case answer(RequestKey)

        var followed: JobKey? { if case .output(let query) = self { JobKey(board: query.board, id: query.job) } else { nil } }
    }

    private struct Wait: Sendable {
        var client: ClientReference
        var kind: Kind
        var deadline: UInt64
    }

    /// By ticket. Only looked up, never walked.
    private var waits = SplitDictionary<UInt64, Wait>()
    private var index = ClientIndex()
    /// The tickets of the requests that wait for the same, first come, first served.
    private var groups = SplitDictionary<Kind, SortedPages<UInt64>>()
    /// The tickets of each job's followers, who may each be at another position.
    private var followers = SplitDictionary<JobKey, SortedPages<UInt64>>()
    /// Conditions that may hold now, with requests that are not answered yet.
    private var due: Deque<Kind> = []
    private var dueKinds: Set<Kind> = []
    private var deadlines = SortedPages<ParkedDeadline>()
    private var nextTicket: UInt64 = 1
    /// The approximate size in memory.
    private(set) var byteCount = 0

    var isEmpty: Bool { waits.isEmpty }
    var count: Int { waits.count }

    /// Replaces a wait with the same request number on the same connection.
    mutating func park(_ kind: Kind, _ client: ClientReference, deadline: UInt64) {
        _ = cancel(client)
        let ticket = nextTicket
        nextTicket += 1
        waits[ticket] = Wait(client: client, kind: kind, deadline: deadline)
        index.insert(ticket, for: client)
        groups[kind, default: SortedPages()].insert(ticket)
        if let job = kind.followed { followers[job, default: SortedPages()].insert(ticket) }
        deadlines.insert(ParkedDeadline(deadline: deadline, ticket: ticket))
        byteCount += Self.bytes(of: kind)
    }

    static func bytes(of kind: Kind) -> Int {
        switch kind {
        case .claimable(let board), .end(let board, _): 192 + 2 * board.utf8.count
        case .output(let query): 384 + query.board.utf8.count + (query.topic?.utf8.count ?? 0)
        case .answer(let key): 256 + key.board.utf8.count + key.id.utf8.count
        }
    }

    /// The condition may hold now.
    mutating func wake(_ kind: Kind) {
        guard !groups.isEmpty, groups[kind] != nil, dueKinds.insert(kind).inserted else { return }
        due.append(kind)
    }

    /// The job has new output, or has ended.
    mutating func wakeFollowers(of job: JobKey) {
        guard !followers.isEmpty, let tickets = followers[job] else { return }
        tickets.forEach { if let kind = waits[$0]?.kind { wake(kind) } }
    }

    /// Any condition may hold now, since a snapshot was installed. Wakes all waits, in the order of parking.
    mutating func wakeAll() {
        var first: [(ticket: UInt64, kind: Kind)] = []
        groups.forEach { kind, tickets in if let ticket = tickets.first { first.append((ticket, kind)) } }
        for (_, kind) in first.sorted(by: { $0.ticket < $1.ticket }) { wake(kind) }
    }

    var hasDue: Bool { !due.isEmpty }
    /// The first condition that may hold.
    var firstDue: Kind? { due.first }

    /// Removes and returns the first request that waits for `firstDue`; nil if there is none left.
    mutating func popFirstDue() -> ClientReference? {
        guard let kind = due.first else { return nil }
        guard let ticket = groups[kind]?.first else {
            dropFirstDue()
            return nil
        }
        return remove(ticket).client
    }

    /// The condition does not hold, or all its requests are answered.
    mutating func dropFirstDue() {
        if let kind = due.popFirst() { dueKinds.remove(kind) }
    }

    mutating func cancel(_ client: ClientReference) -> Bool {
        guard let ticket = index[client] else { return false }
        _ = remove(ticket)
        return true
    }

    /// Its requests are removed over several turns. Answers made until then are dropped.
    mutating func close(_ connection: UInt64) { index.close(connection) }

    var hasAbandoned: Bool { index.hasAbandoned }

    /// Removes requests of closed connections, at most `left`.
    mutating func removeAbandoned(_ left: inout Int) {
        while left > 0, let ticket = index.popAbandoned() {
            guard waits[ticket] != nil else { continue }
            _ = remove(ticket)
            left -= 1
        }
    }

    func hasExpired(at now: UInt64) -> Bool { deadlines.hasDue(at: now) }

    mutating func popExpired(at now: UInt64) -> (client: ClientReference, kind: Kind)? {
        guard deadlines.hasDue(at: now), let first = deadlines.first else { return nil }
        let wait = remove(first.ticket)
        return (wait.client, wait.kind)
    }

    private mutating func remove(_ ticket: UInt64) -> Wait {
        guard let wait = waits.removeValue(forKey: ticket) else { fatalError("wait \(ticket) is not parked") }
        index.remove(wait.client)
        groups[wait.kind]?.remove(ticket)
        if groups[wait.kind]?.isEmpty == true { groups[wait.kind] = nil }
        if let job = wait.kind.followed {
            followers[job]?.remove(ticket)
            if followers[job]?.isEmpty == true { followers[job] = nil }
        }
        deadlines.remove(ParkedDeadline(deadline: wait.deadline, ticket: ticket))
        byteCount -= Self.bytes(of: wait.kind)
        return wait
    }

    /// Checks the invariants by looking at all requests.
    func checkInvariants() {
        invariant(index.count == waits.count, "\(waits.count) requests wait, \(index.count) are in the index")
        var grouped = 0
        var bytes = 0
        groups.forEach { grouped += $1.count }
        waits.forEach { bytes += Self.bytes(of: $1.kind) }
        invariant(grouped == waits.count && deadlines.count == grouped, "the groups differ from the requests that wait")
        invariant(due.count == dueKinds.count, "what is to be told differs from its set")
        invariant(bytes == byteCount, "waits take not \(byteCount) bytes")
    }
}
