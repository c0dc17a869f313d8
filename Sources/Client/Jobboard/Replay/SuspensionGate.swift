/// Decides when one run of a handler begins to unwind.
///
/// If a sleep threw `Suspend` at once, it would cancel a charge in the same task group, and the next run would charge again. So a
/// request that can't go on halts here, and the run unwinds only when no other request is running. After that nothing begins,
/// since code that caught the error can't be told from a concurrent task.
struct SuspensionGate: Sendable {
    /// Why a request can't go on in this run.
    enum Halt: Sendable {
        case wait(SuspensionPlan.Wait)
        case continuing(details: [UInt8])
        /// See `Replay.Ending`.
        case ending

        var wait: SuspensionPlan.Wait? { if case .wait(let wait) = self { wait } else { nil } }
    }

    /// How a halt ends. The request then counts as running again.
    enum Exit: Sendable { case released, cancelled, unwinding }

    /// The requests that have entered, and have neither left nor halted.
    private(set) var running = 0
    /// Changes whenever a request enters, leaves or halts.
    private(set) var activity = 0
    /// By ticket.
    private(set) var halts: [Int: Halt] = [:]
    /// The tickets of waits that are settled, and have not noticed yet.
    private(set) var released: Set<Int> = []
    private(set) var isUnwinding = false
    /// The steps whose function is running, or whose outcome is being stored.
    var working = 0
    /// Whether the handler has got the error of a step.
    var hasFailedStep = false
    private var lastTicket = 0
    private var hasDroppedHalts = false
    private var hasReleased = false
    /// When `keepsHalted` first kept each wait halted, by ticket.
    private var haltedSince: [Int: Duration] = [:]

    private var orderedHalts: [Halt] { halts.sorted { $0.key < $1.key }.map(\.value) }
    var waits: [SuspensionPlan.Wait] { orderedHalts.compactMap(\.wait) }
    /// Why the run ends; nil unless it is unwinding, and after `dropHaltsIfStepFailed`.
    var finalHalts: [Halt]? { isUnwinding && !hasDroppedHalts ? orderedHalts : nil }

    /// Counts a request as running, until `leave`. Returns false if the run is unwinding.
    mutating func enter() -> Bool {
        guard !isUnwinding else { return false }
        running += 1
        activity += 1
        return true
    }

    mutating func leave() {
        running -= 1
        activity += 1
    }

    /// Stops counting a request as running, until `exit` has an answer for the returned ticket.
    mutating func halt(_ halt: Halt) -> Int {
        lastTicket += 1
        halts[lastTicket] = halt
        leave()
        return lastTicket
    }

    /// Whether a settled wait stays halted, in a run that has a time limit.
    ///
    /// If branches wake one after the other, and each starts a step before the last has ended, the run never unwinds, and times
    /// out. So after half of its limit, waits stay halted until the next run, which has the whole limit again. The running steps
    /// may need a halted branch, though, so a wait stays halted for only half of the time that was left at first.
    mutating func keepsHalted(_ ticket: Int, after elapsed: Duration, of limit: Duration) -> Bool {
        guard hasReleased, elapsed > limit / 2 else { return false }
        let since = haltedSince[ticket] ?? elapsed
        haltedSince[ticket] = since
        return elapsed - since < (limit - since) / 2
    }

    /// Lets a halted wait go on. Returns false if it is too late for that.
    mutating func release(_ ticket: Int) -> Bool {
        guard !isUnwinding, halts.removeValue(forKey: ticket) != nil else { return false }
        released.insert(ticket)
        hasReleased = true
        running += 1
        return true
    }

    /// Nil if the request must stay halted.
    /// - Parameter quietSince: `activity` before the other branches were given time to reach their next requests.
    mutating func exit(_ ticket: Int, quietSince: Int, isCancelled: Bool) -> Exit? {
        if released.remove(ticket) != nil { return .released }
        if !isUnwinding, isCancelled {
            halts[ticket] = nil
            running += 1
            return .cancelled
        }
        guard isUnwinding || running == 0 && activity == quietSince else { return nil }
        isUnwinding = true
        running += 1
        return .unwinding
    }

    /// Lets no further request begin. Returns a ticket that no halt has.
    mutating func close() -> Int {
        isUnwinding = true
        lastTicket += 1
        return lastTicket
    }

    /// For a handler that has ended with a recorded error. Returns whether that error counts instead of the halts.
    mutating func dropHaltsIfStepFailed() -> Bool {
        hasDroppedHalts = hasFailedStep
        return hasDroppedHalts
    }
}
