/// A change to all jobs of a board that match a filter, which the cluster carries out step by step.
///
/// The operation looks at the jobs in posting order, each once, and at none that was posted after it began.
public struct BulkOperation: Sendable, Equatable {
    /// How far an operation has come.
    @nonexhaustive public enum State: UInt8, Sendable, CaseIterable {
        /// It goes on by itself, also after a change of the leader.
        case running = 1
        /// It has looked at all jobs, or has changed as many as it was to.
        case done = 2
        /// It was ended early. What it had changed stays changed.
        case cancelled = 3

        /// The state's name in the CLI and in JSON.
        public var name: String {
            switch self {
            case .running: "RUNNING"
            case .done: "DONE"
            case .cancelled: "CANCELLED"
            }
        }
    }

    /// Identifies the operation: the position of its BULK_STARTED event.
    public let id: UInt64
    /// What was asked for.
    public let request: BulkRequest
    /// When it began.
    public let startedOn: JobTimestamp
    /// How far it has come.
    public package(set) var state = State.running
    /// When it ended; nil while it runs.
    public package(set) var endedOn: JobTimestamp?
    /// About how many jobs it has to look at: those that were there when it began.
    public let expected: Int
    /// How many it has looked at.
    public package(set) var examined = 0
    /// How many it has changed.
    public package(set) var changed = 0
    /// How many match and were left as they are: they are claimed, or another job has their key by now.
    public package(set) var skipped = 0
    /// The posting position of the last job that it has looked at. It only rises, and no job ever changes its own. So no job is
    /// looked at twice.
    package var cursor: UInt64 = 0
    /// Not before this time does it go on, so that it keeps to its rate.
    package var resumesOn: JobTimestamp

    package init(id: UInt64, _ request: BulkRequest, startedOn: JobTimestamp, expected: Int) {
        self.id = id
        self.request = request
        self.startedOn = startedOn
        self.expected = expected
        resumesOn = startedOn
    }

    /// How many jobs match, of those that it has looked at.
    public var matched: Int { changed + skipped }
}

extension BulkOperation {
    var isRunning: Bool { state == .running }

    /// The posting position of the last job that it may touch.
    var last: UInt64 { min(id - 1, request.filter.lastPosition) }

    /// How many jobs the next step may change. `wanted`: by the leader's choice.
    func stepLimit(_ wanted: UInt32, _ limits: BoardLimits) -> Int {
        var most = min(max(1, Int(wanted)), limits.bulkChanges)
        // About ten steps a second, so that the changes are spread over the time.
        if let rate = request.perSecond { most = min(most, max(1, Int(rate) / 10)) }
        if let all = request.mostJobs { most = min(most, Int(clamping: all) - changed) }
        return most
    }

    /// A step at `time` has looked at these jobs.
    mutating func advance(_ search: BulkSearch, changed count: Int, at time: JobTimestamp) {
        cursor = search.cursor
        examined += search.examined
        skipped += search.skipped + search.slots.count - count
        changed += count
        if let rate = request.perSecond {
            resumesOn = time.adding(milliseconds: (Int64(count) * 1000 + Int64(rate) - 1) / Int64(rate))
        }
        if search.isComplete || request.mostJobs.map({ changed >= Int(clamping: $0) }) ?? false { end(.done, at: time) }
    }

    mutating func end(_ state: State, at time: JobTimestamp) { (self.state, endedOn) = (state, time) }

    /// The accounted size in bytes.
    package var cost: Int { StateCost.bulkOperation + request.textBytes }
}

/// The bulk operations that run, and those that ended last, by id.
struct BulkOperations: Sendable, Equatable {
    private(set) var all: [BulkOperation] = []
    /// Their accounted size.
    private(set) var bytes = 0
    private(set) var running = 0

    func index(of id: UInt64) -> Int? { all.firstIndex { $0.id == id } }

    subscript(id: UInt64) -> BulkOperation? { index(of: id).map { all[$0] } }

    /// Adds an operation that is newer than all others, and forgets the oldest of those that have ended if there are more than
    /// `remembered`.
    mutating func add(_ operation: BulkOperation, remembered: Int) {
        all.append(operation)
        bytes += operation.cost
        if operation.isRunning { running += 1 }
        forget(over: remembered)
    }

    mutating func replace(_ operation: BulkOperation, remembered: Int) {
        guard let index = index(of: operation.id) else { return }
        running += (operation.isRunning ? 1 : 0) - (all[index].isRunning ? 1 : 0)
        all[index] = operation
        forget(over: remembered)
    }

    private mutating func forget(over remembered: Int) {
        while all.count - running > remembered, let oldest = all.firstIndex(where: { !$0.isRunning }) {
            bytes -= all[oldest].cost
            all.remove(at: oldest)
        }
    }
}
