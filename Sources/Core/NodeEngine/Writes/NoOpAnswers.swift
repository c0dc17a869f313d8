import Consensus
import DequeModule
package import BoardState
import WireFormat

/// Requests that this leader has answered, in its term, without an effect: refusals, claims that got nothing or were cancelled,
/// posts of existing jobs.
///
/// Such an answer costs no log entry, so the session table does not have it. But a late copy of the same request, from a
/// connection that the client has given up, must not be carried out, since the client was told that nothing happened. Other
/// leaders need not know, because a copy is addressed to one term (`AddressedTerm`).
///
/// The memory is limited: if all sessions together have too many numbers, the largest sessions lose their lowest ones. Lost
/// numbers are below the session's floor, and an unknown request below the floor is never carried out.
package struct NoOpAnswers: Sendable {
    /// The part of an answer that is remembered.
    package enum Answer: Sendable, Equatable {
        /// A claim of the next job got nothing.
        case nothing
        case refused(JobboardError.Code, JobboardError.Reason?)
        /// All jobs of a post were there before.
        case posted
        /// The board had the pauses and settings already.
        case done
        /// An owning session was open or closed already, or had the entity.
        case session
        /// The answer was that of another request with the same idempotency key.
        case replayed

        /// Nil for an answer that the session table has, or that no copy can contradict.
        init?(_ outcome: Outcome) {
            switch outcome {
            case .claimed(let jobs) where jobs.isEmpty: self = .nothing
            case .posted(_, let duplicates) where duplicates.allSatisfy(\.self): self = .posted
            case .refused(let error) where !error.isOfRequestSession: self = .refused(error.code, error.reason)
            case .done: self = .done
            case .sessionOpened, .sessionClosed: self = .session
            // Nothing was done, so all of it can be sent again.
            case .exchanged: self = .refused(.overloaded, nil)
            // An operation that has ended stays so: to cancel it later would have no effect either.
            case .posted, .claimed, .changed, .bulk, .refused, .created: return nil
            }
        }
    }

    package enum Verdict: Sendable, Equatable {
        /// Unknown: it can be carried out.
        case new
        case answered(Answer)
        /// It was acknowledged, or its answer is no longer remembered: it must not be carried out.
        case forgotten
    }

    private struct Session: Sendable {
        /// The client has acknowledged the answers below it.
        var acknowledged: UInt64 = 0
        /// Requests below it are not carried out, since their answers are no longer remembered.
        var floor: UInt64 = 0
        /// The highest number of a claim that was sent more than once.
        var lastRepeated: UInt64?
        /// In order of their sequence numbers.
        var answered: Deque<(sequence: UInt64, answer: Answer)> = []

        /// Whether the request may have been answered, although it is not in `answered`.
        func mayHaveForgotten(_ sequence: UInt64, waited: Bool) -> Bool {
            guard sequence < floor else { return false }
            return !waited || sequence < acknowledged || lastRepeated.map { sequence <= $0 } ?? false
        }

        func offset(of sequence: UInt64) -> Int {
            guard let last = answered.last, last.sequence >= sequence else { return answered.count }
            var low = 0
            var high = answered.count
            while low < high {
                let middle = (low + high) / 2
                if answered[middle].sequence < sequence { low = middle + 1 } else { high = middle }
            }
            return low
        }

        mutating func acknowledge(below sequence: UInt64) {
            acknowledged = max(acknowledged, sequence)
            forget(below: sequence)
        }

        mutating func forget(below sequence: UInt64) {
            floor = max(floor, sequence)
            while let first = answered.first, first.sequence < floor { answered.removeFirst() }
        }

        mutating func forgetLowest() {
            if let first = answered.first { forget(below: first.sequence + 1) }
        }
    }

    /// A session in the order in which sessions lose their lowest numbers: by how many they have, in powers of two.
    private struct Sized: Comparable {
        /// The bits that its count has; 0 for a session without any, which is not in the order.
        let size: Int
        let session: UInt64

        init(_ session: UInt64, count: Int) {
            size = Int.bitWidth - count.leadingZeroBitCount
            self.session = session
        }

        static func < (left: Sized, right: Sized) -> Bool {
            left.size != right.size ? left.size > right.size : left.session < right.session
        }
    }

    /// The most numbers for one session: as many as a client can leave unanswered.
    static let window = 4096

    // Only looked up, but for what is done to each alike.
    private var sessions = SplitDictionary<UInt64, Session>()
    private var largest = SortedPages<Sized>()
    /// Numbers of all sessions together.
    package private(set) var count = 0
    /// At this many sessions, those that have ended are removed.
    private var sweepsAt = 1024

    package init() {}

    var isEmpty: Bool { sessions.isEmpty }

    /// Remembers that the request was answered without an effect. `limit`: for the numbers of all sessions.
    package mutating func add(_ call: SessionCommand, _ outcome: Outcome, limit: Int) {
        if let answer = Answer(outcome) { add(call, answer, limit: limit) }
    }

    mutating func add(_ call: SessionCommand, _ answer: Answer, limit: Int) {
        guard call.session != 0 else { return }
        change(call.session) { session in
            session.acknowledge(below: call.acknowledgedBelow)
            guard call.sequence >= session.floor else { return }
            let offset = session.offset(of: call.sequence)
            if offset < session.answered.count, session.answered[offset].sequence == call.sequence { return }
            session.answered.insert((call.sequence, answer), at: offset)
            if session.answered.count > Self.window { session.forgetLowest() }
        }
        while count > limit, let first = largest.first { change(first.session) { $0.forgetLowest() } }
    }

    /// A claim was sent again, so two copies of it may be parked, and one may be answered while the other waits.
    mutating func noteRepeated(_ call: SessionCommand) {
        change(call.session) { $0.lastRepeated = max($0.lastRepeated ?? 0, call.sequence) }
    }

    /// What is known of a request. Removes the answers that its client acknowledges with it.
    ///
    /// `waited`: the request was found new before and has waited unanswered since. Then it does not matter that its number is
    /// below the floor, if the floor rose only for want of memory and no other copy can have been answered.
    package mutating func verdict(on call: SessionCommand, waited: Bool = false) -> Verdict {
        guard let session = sessions[call.session] else { return .new }
        let offset = session.offset(of: call.sequence)
        if offset < session.answered.count, session.answered[offset].sequence == call.sequence {
            return .answered(session.answered[offset].answer)
        }
        guard !session.mayHaveForgotten(call.sequence, waited: waited) else { return .forgotten }
        if call.acknowledgedBelow > session.floor, call.acknowledgedBelow <= call.sequence {
            change(call.session) { $0.acknowledge(below: call.acknowledgedBelow) }
        }
        return .new
    }

    /// The answer to a request that must not be carried out, since an earlier copy was answered; nil if it may be.
    mutating func outcome(of call: SessionCommand, waited: Bool) -> Outcome? {
        guard !sessions.isEmpty else { return nil }
        switch verdict(on: call, waited: waited) {
        case .new: return nil
        case .answered(.nothing): return .claimed([])
        case .answered(.done): return .done
        case .answered(.refused(let code, let reason)):
            return .refused(JobboardError(code, "an earlier attempt of this request was refused with this code", reason: reason))
        case .answered(.posted), .answered(.session), .answered(.replayed), .forgotten:
            return .refused(SessionCommand.acknowledgedBefore(call.sequence))
        }
    }

    mutating func removeAll() { self = NoOpAnswers() }

    func checkInvariants(limit: Int) {
        var recount = 0
        sessions.forEach { recount += $1.answered.count }
        invariant(recount == count, "the count of numbers differs from a recount")
        invariant(count <= limit, "too many numbers are remembered")
    }

    private mutating func change(_ id: UInt64, _ body: (inout Session) -> Void) {
        let (before, after) = Self.change(&sessions[id, default: Session()], body)
        count += after - before
        let old = Sized(id, count: before)
        let new = Sized(id, count: after)
        guard old != new else { return }
        if old.size > 0 { largest.remove(old) }
        if new.size > 0 { largest.insert(new) }
    }

    /// In place, so that the session is not copied. Returns its numbers before and after.
    private static func change(_ session: inout Session, _ body: (inout Session) -> Void) -> (Int, Int) {
        let before = session.answered.count
        body(&session)
        return (before, session.answered.count)
    }

    /// Removes the sessions that have ended, if there may be many.
    mutating func forgetEnded(in machine: borrowing BoardMachine) {
        guard sessions.count >= sweepsAt else { return }
        var ended: [UInt64] = []
        sessions.forEach { id, _ in if !machine.hasSession(id) { ended.append(id) } }
        for id in ended {
            change(id) { $0.forget(below: .max) }
            sessions[id] = nil
        }
        sweepsAt = max(1024, 2 * sessions.count)
    }
}

/// The answer to a repeated request, while an earlier copy may be in flight.
struct SettledRepeat: Sendable {
    let outcome: Outcome
    let request: RepeatedRequest
    /// The last batch that can hold an earlier copy.
    let after: UInt64
}
