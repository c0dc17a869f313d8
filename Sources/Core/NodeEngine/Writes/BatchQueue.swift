import BoardRules
import DequeModule
import Primitives
import WireFormat

/// Writes that wait to be proposed, grouped into the blocks that will hold them. All batches but the last are full.
struct BatchQueue: Sendable {
    private var batches: Deque<Batch> = []
    private(set) var byteCount = 0
    /// Batches begun since the node started.
    private(set) var begun: UInt64 = 0
    /// Of the last batch that was proposed, since the next one is likely to be similar.
    private var lastSize = (writes: 0, bytes: 0)

    var isEmpty: Bool { batches.isEmpty }
    var hasFull: Bool { batches.count > 1 }
    var writes: [Write] { batches.flatMap(\.writes) }

    /// Adds a command; false if the queue would then exceed `limit` bytes.
    mutating func add(_ write: Write, growth: UInt64, limit: Int, isFull: (Batch) -> Bool) -> Bool {
        var isAdded = false
        ByteWriter.onStack { command in
            CommandCodec.append(write.call, to: &command)
            guard hasCapacity(for: command.count, limit: limit) else { return }
            if batches.isEmpty || isFull(batches[batches.count - 1]) {
                batches.append(Batch(expecting: lastSize))
                begun += 1
            }
            batches[batches.count - 1].add(write, command, growth: growth)
            byteCount += command.count
            isAdded = true
        }
        return isAdded
    }

    func hasCapacity(for bytes: Int, limit: Int) -> Bool { byteCount + bytes <= limit }

    /// The writes of the last batch that this has not returned before.
    mutating func takeUnseen() -> ArraySlice<Write> {
        guard !batches.isEmpty else { return [] }
        let last = batches.count - 1
        defer { batches[last].seen = batches[last].writes.count }
        return batches[last].writes[batches[last].seen...]
    }

    mutating func popFirst() -> Batch? {
        guard let first = batches.popFirst() else { return nil }
        byteCount -= first.byteCount
        lastSize = (first.writes.count, min(first.byteCount, 64 << 10))
        return first
    }

    mutating func removeAll() -> [Write] {
        let writes = self.writes
        batches = []
        byteCount = 0
        return writes
    }
}

/// The writes of one future block.
struct Batch: Sendable {
    var writes: [Write] = []
    var payload: [UInt8] = []
    /// The most jobs that its claims of the next job can take, and that other writes look at besides their own.
    var claimedJobs = 0
    /// The most bytes that its writes can add to the state.
    var growth: UInt64 = 0
    /// Its commands, with each exchange counted as its operations.
    var operations = 0
    fileprivate var seen = 0

    var byteCount: Int { payload.count }

    fileprivate mutating func add(_ write: Write, _ command: borrowing ByteWriter, growth: UInt64) {
        command.append(to: &payload)
        claimedJobs += write.call.command.maxJobs
        operations += write.call.command.operationCount
        writes.append(write)
        self.growth += growth
    }
}

extension Batch {
    fileprivate init(expecting size: (writes: Int, bytes: Int)) {
        self.init()
        writes.reserveCapacity(size.writes)
        payload.reserveCapacity(size.bytes)
    }
}

extension Command {
    /// The most jobs that it can take or look at, if they are many.
    fileprivate var maxJobs: Int {
        switch self {
        case .claimNext(let want): Int(want.count) + want.namesEffort
        // These build an index of the board's names.
        case .pause(let want) where want.name != nil: BoardLimits().namesAtOnce
        case .resume(_, .some, _): BoardLimits().namesAtOnce
        case .closeOwningSession: BoardLimits().sessionClaims
        case .configure: BoardLimits().forgottenAtOnce
        case .exchange(let operations): operations.sum { $0.maxJobs }
        default: 0
        }
    }
}
