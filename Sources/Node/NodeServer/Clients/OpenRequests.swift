import BoardRules
import WireFormat

/// A client's requests that are not answered yet.
struct OpenRequests {
    /// Those that may take long by design: waits, watches, and claims that wait for a job.
    private var waiting: Set<UInt64> = []
    /// A set, since a cancelled read gets no answer, and of two reads with the same number only one gets an answer.
    private var reads: Set<UInt64> = []
    /// The number of all others. Each of them gets exactly one answer.
    private var writes = 0
    /// Reading pauses at this count.
    let limit: Int

    init(limit: Int) { self.limit = limit }

    /// The requests that the node should answer soon.
    var count: Int { writes + reads.count }

    mutating func began(_ request: Request, _ number: UInt64) {
        switch request {
        case .write(let call, let sending) where sending.waitMilliseconds > 0 && call.command.mayWait: waiting.insert(number)
        case .write, .session, .transferLeadership, .raiseFormat, .changeMembers: writes += 1
        case .read, .heartbeat: reads.insert(number)
        case .waitForClaimable, .waitForEnd, .follow, .waitForAnswer, .watch: waiting.insert(number)
        case .cancel(let other):
            waiting.remove(other)
            reads.remove(other)
        }
    }

    mutating func ended(_ number: UInt64, with response: Response) {
        switch response {
        case .watching, .events: return
        default: break
        }
        // An answer that was already on its way when its request was cancelled is in neither set, and lowers `writes`. So the
        // count may be too low, but never too high.
        if !waiting.isEmpty, waiting.remove(number) != nil { return }
        if reads.isEmpty || reads.remove(number) == nil { writes = max(0, writes - 1) }
    }
}

extension Command {
    /// Whether the command may be parked until a job is available.
    fileprivate var mayWait: Bool {
        if case .claimNext = self { true } else { false }
    }
}
