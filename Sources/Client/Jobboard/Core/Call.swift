package import BoardRules
package import WireFormat

/// One call, from its submission until its caller has a reply. A claim whose caller has gone is kept until its jobs are given
/// back.
///
/// A class, since a call is read and changed many times: a struct would be copied each time. Only `CallTable` holds it.
package final class Call<Waiter> {
    package enum Phase: Hashable, Sendable {
        /// Waits to be sent, in the queue or parked in its lane.
        case queued
        /// Sent at `since` and not answered yet. The node may park it for `wait` nanoseconds.
        case onWire(since: Moment, wait: Int64)
    }

    struct Sharing {
        /// The size of a call that may go into an exchange; see `Command.sharedBytes`.
        var bytes: Int?
        /// The exchange that carries this call, with its number. The call itself is not sent meanwhile.
        var carrier: (call: Call, number: UInt64)?
        /// For an exchange that the state machine has made: the calls in it, and how many of them are open.
        var members: [UInt64] = []
        var openMembers = 0
        /// How many commands the call stands for.
        var width = 1
    }

    // `begin` sets all of these.
    var work = Work.openSession(.prompt)
    /// With a key, the request can be made again in another session, as long as the cluster knows the key.
    private(set) var keyed: (key: IdempotencyKey, keptUntil: Moment)?
    /// For whom a gateway makes the call.
    var caller: Caller?
    /// Receives the reply. Nil for the state machine's own calls, and for a claim whose caller has gone.
    var waiter: Waiter?
    /// Identifies the call when its caller cancels it; 0 if it can't be cancelled.
    var ticket: UInt64 = 0
    var deadline = Moment.never
    /// Until this time, an empty answer makes the client ask again instead of ending the call. Only for requests that wait.
    var waitUntil = Moment.never
    /// Rises with each call. After a reconnect, calls are sent again in this order.
    var order: UInt64 = 0
    var phase = Phase.queued
    var identity: SessionLane.Identity?
    var lane = SessionLane.Name.prompt
    /// An earlier copy may have taken effect, since its answer was lost.
    var uncertain = false
    /// The last node that was asked said that another part of the cluster has the board.
    var isElsewhere = false
    var addressed = AddressedTerm()
    var sharing = Sharing()

    /// Makes this a new call.
    func begin(
        _ work: consuming Work, keyed: (key: IdempotencyKey, keptUntil: Moment)?, waiter: Waiter?, ticket: UInt64,
        deadline: Moment, waitUntil: Moment, order: UInt64
    ) {
        self.keyed = keyed
        self.waiter = waiter
        self.ticket = ticket
        self.deadline = deadline
        self.waitUntil = waitUntil
        self.order = order
        lane = work.wait > 0 ? .waiting : .prompt
        caller = nil
        phase = .queued
        identity = nil
        uncertain = false
        isElsewhere = false
        addressed = AddressedTerm()
        sharing.bytes = keyed == nil ? work.sharedBytes : nil
        sharing.width = min(max(1, work.operationCount), Int(SessionLane.window))
        self.work = work
    }

    /// Whether its last copy was sent at least this many nanoseconds ago.
    func hasWaited(_ time: Int64, at now: Moment) -> Bool {
        if case .onWire(let since, _) = phase { since.adding(time) <= now } else { false }
    }

    var isOnWire: Bool {
        switch phase {
        case .queued: false
        case .onWire: true
        }
    }

    /// How much of `maximumOnWire` it takes. One that may be slow must leave room for the others.
    var wireWidth: Int { lane == .lookup ? 1 : sharing.width }

    var isShared: Bool { sharing.bytes != nil || !sharing.members.isEmpty }

    /// Whether this is the state machine's own request for a session.
    var isOpening: Bool {
        if case .openSession = work { true } else { false }
    }

    /// The outcome to report if the call ends without an answer.
    var effect: JobboardError.Outcome {
        if let carrier = sharing.carrier { return carrier.call.effect }
        if work.isRepeated { return .unknown }
        return work.changes && (uncertain || isOnWire) ? .unknown : .notApplied
    }
}

/// A caller's request. Waits are in nanoseconds. Large cases are `indirect`, so that the frames of a call stay small.
package enum Work: Sendable {
    /// A command that the node answers at once.
    case write(Command)
    /// A write of which other gateways may have copies. It is marked as a retry from the start.
    indirect case repeated(Command)
    /// A command in the session of a gateway's caller, with that caller's number.
    indirect case numbered(Command, CallerNumber)
    /// Claims jobs; if none is claimable, the node parks the request.
    indirect case claimNext(ClaimNext, wait: Int64)
    indirect case read(Query, fresh: Bool)
    /// Only the leader answers it.
    case heartbeat(SessionToken)
    /// Safe to repeat, since only the leader of this term acts on it.
    case transferLeadership(term: UInt64, to: UInt64?)
    case raiseFormat(UInt16)
    indirect case changeMembers(MemberChange)
    indirect case waitForClaimable(board: String, wait: Int64)
    indirect case waitForEnd(board: String, job: JobID, wait: Int64)
    indirect case follow(OutputQuery, wait: Int64)
    indirect case waitForAnswer(board: String, request: String, wait: Int64)
    /// The state machine's own request: opens a session for a lane.
    case openSession(SessionLane.Name)

    /// The command of a write in the client's own session.
    var command: Command? {
        switch self {
        case .write(let command), .repeated(let command): command
        default: nil
        }
    }

    /// The caller may have sent it through another gateway too.
    var isRepeated: Bool {
        switch self {
        case .repeated: true
        case .numbered(_, let given): given.isRepeated
        default: false
        }
    }

    /// How long the node may park the request.
    var wait: Int64 {
        switch self {
        case .write, .repeated, .numbered, .read, .heartbeat, .transferLeadership, .raiseFormat, .changeMembers, .openSession: 0
        case .claimNext(_, let wait), .waitForClaimable(_, let wait), .waitForEnd(_, _, let wait), .follow(_, let wait),
            .waitForAnswer(_, _, let wait):
            wait
        }
    }

    /// The command, if the request is one that can have an idempotency key. Commands about sessions are recognised by tokens,
    /// which a digest in the log must not reveal.
    var keyedCommand: Command? {
        switch self {
        case .write(let command), .repeated(let command): command.facts.answer == .session ? nil : command
        case .claimNext(let claim, _): .claimNext(claim)
        case .numbered: nil
        case .read, .heartbeat, .transferLeadership, .raiseFormat, .changeMembers, .waitForClaimable, .waitForEnd, .openSession,
            .follow, .waitForAnswer:
            nil
        }
    }

    /// Whether an answer shows that the node can reach a quorum.
    var provesQuorum: Bool {
        switch self {
        case .write, .repeated, .numbered, .claimNext, .heartbeat, .openSession: true
        case .read(_, let fresh): fresh
        case .transferLeadership, .raiseFormat, .changeMembers, .waitForClaimable, .waitForEnd, .follow, .waitForAnswer: false
        }
    }

    /// Whether the request claims jobs that its caller can't ask for again.
    var claims: Bool {
        switch self {
        case .claimNext: true
        case .write(let command), .repeated(let command):
            command.operations.contains { if case .claimed = $0.facts.answer { true } else { false } }
        case .numbered, .read, .heartbeat, .transferLeadership, .raiseFormat, .changeMembers, .waitForClaimable, .waitForEnd,
            .openSession, .follow, .waitForAnswer:
            false
        }
    }

    /// The request as an operation of an exchange.
    var operation: Command? {
        switch self {
        case .write(let command): command
        case .claimNext(let claim, wait: 0): .claimNext(claim)
        default: nil
        }
    }

    fileprivate var operationCount: Int {
        switch self {
        case .write(let command), .repeated(let command): command.operationCount
        default: 1
        }
    }

    fileprivate var sharedBytes: Int? {
        switch self {
        case .write(let command): command.sharedBytes
        case .claimNext(let claim, wait: 0): Command.claimNext(claim).sharedBytes
        default: nil
        }
    }

    /// Whether the request can change the state of the cluster.
    var changes: Bool {
        switch self {
        case .write, .repeated, .numbered, .claimNext, .openSession: true
        case .read, .heartbeat, .transferLeadership, .raiseFormat, .changeMembers, .waitForClaimable, .waitForEnd, .follow,
            .waitForAnswer:
            false
        }
    }

    var emits: Bool {
        switch self {
        case .write(.workflow(.emit)), .repeated(.workflow(.emit)): true
        default: false
        }
    }
}

/// How a gateway's caller numbers a request in a session of its own.
package struct CallerNumber: Sendable, Equatable {
    package var session: SessionToken
    package var number: UInt64
    package var acknowledgedBelow: UInt64
    /// The caller has sent this request before, perhaps to another gateway.
    package var isRepeated: Bool

    package init(session: SessionToken, number: UInt64, acknowledgedBelow: UInt64, isRepeated: Bool) {
        self.session = session
        self.number = number
        self.acknowledgedBelow = acknowledgedBelow
        self.isRepeated = isRepeated
    }
}

/// How a call ended.
package enum Reply: Sendable {
    case response(Response)
    indirect case failed(JobboardError)
}

/// The open calls, by the number that also identifies them on the wire. The lower half of a number is a slot, and the upper half
/// counts the calls that have used the slot. So a late answer does not match a newer call in the same slot.
package struct CallTable<Waiter> {
    private struct Slot {
        var generation: UInt32
        var call: Call<Waiter>?
    }

    private var slots: [Slot] = []
    private var free: [UInt32] = []
    /// Calls that have ended, and those of them that can be used again.
    private var ended = [Call<Waiter>]()
    private var spare = [Call<Waiter>]()
    package private(set) var count = 0

    package init() {}

    /// An object for a call to begin in.
    mutating func blank() -> Call<Waiter> { spare.popLast() ?? Call() }

    /// Drops the requests of the calls that have ended. Until then, the code that removed one can still read it.
    mutating func recycle() {
        while let call = ended.popLast() {
            call.work = .openSession(.prompt)
            call.caller = nil
            call.waiter = nil
            if !call.sharing.members.isEmpty { call.sharing.members = [] }
            spare.append(call)
        }
    }

    package mutating func insert(_ call: Call<Waiter>) -> UInt64 {
        count += 1
        if let index = free.popLast() {
            slots[Int(index)].call = call
            return UInt64(slots[Int(index)].generation) << 32 | UInt64(index)
        }
        slots.append(Slot(generation: 1, call: call))
        return 1 << 32 | UInt64(slots.count - 1)
    }

    /// The call with this number; nil if it has ended.
    func find(_ number: UInt64) -> Call<Waiter>? {
        let index = Int(number & 0xffff_ffff)
        return index < slots.count && slots[index].generation == UInt32(number >> 32) ? slots[index].call : nil
    }

    package func contains(_ number: UInt64) -> Bool { find(number) != nil }

    /// The call with this number. Precondition: it is open.
    package subscript(_ number: UInt64) -> Call<Waiter> {
        guard let call = find(number) else { preconditionFailure("no call \(number) is open") }
        return call
    }

    package mutating func remove(_ number: UInt64) -> Call<Waiter> {
        let call = self[number]
        let index = Int(number & 0xffff_ffff)
        slots[index].call = nil
        slots[index].generation = slots[index].generation == .max ? 1 : slots[index].generation + 1
        free.append(UInt32(index))
        ended.append(call)
        count -= 1
        return call
    }

    /// The numbers of the open calls that match, in slot order.
    package func numbers(where passes: (Call<Waiter>) -> Bool) -> [UInt64] {
        slots.indices.compactMap { index in
            guard let call = slots[index].call, passes(call) else { return nil }
            return UInt64(slots[index].generation) << 32 | UInt64(index)
        }
    }
}
