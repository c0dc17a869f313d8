import BoardRules
import Consensus
import NodeEngine
import WireFormat

/// An engine and the inputs for its next turn. The arrays are reused, so that turns don't allocate them each time. Not
/// copyable, since the compiler would copy the whole engine to read one property through the loop's reference.
struct EngineTurns: ~Copyable {
    private(set) var engine: Engine
    private(set) var commits = CommitClock()
    private var inputs: [EngineInput] = []
    private var weight = 0
    /// The operations that have arrived since the last write to the disk.
    private var operations = 0
    private var effects: [EngineEffect] = []
    private var feed: EventFeed?
    /// When the last turn began, in monotonic milliseconds.
    private var lastTurn: UInt64?
    /// As of the end of the last turn.
    private(set) var hasDeferredWork: Bool
    private(set) var hasPostponedApply = false

    init(_ engine: Engine) {
        self.engine = engine
        hasDeferredWork = engine.hasDeferredWork
    }

    /// A turn starts early once this many inputs are pending, counting an exchange as its operations. When hundreds of requests
    /// arrive together, the first are written to disk and sent to peers while the rest is still being read; otherwise the nodes
    /// would wait for each other in turn.
    private static let inputsPerTurn = 128

    /// From here on, a sync would keep the loop from more work than two wake-ups cost.
    private static let manyOperations = 64

    var isFull: Bool { weight >= Self.inputsPerTurn }
    /// There is something to do.
    var isDue: Bool { !inputs.isEmpty || hasDeferredWork }

    mutating func add(_ input: consuming EngineInput) {
        if case .request(_, .write(let call, _)) = input {
            weight += call.command.operationCount
            operations += call.command.operationCount
        } else {
            weight += 1
        }
        inputs.append(input)
    }

    /// To be called for each write to the disk. Returns whether clients keep this node busy.
    mutating func takeIsBusy() -> Bool { exchange(&operations, with: 0) >= Self.manyOperations }

    /// Runs one turn with all inputs, and returns its effects. The array should be given back with `reuse`.
    mutating func run(at moment: Moment) -> [EngineEffect] {
        var effects: [EngineEffect] = []
        swap(&effects, &self.effects)
        if let lastTurn, moment.monotonic > lastTurn + engine.settings.stallTime { inputs.insert(.stalled, at: 0) }
        lastTurn = moment.monotonic
        engine.step(taking: &inputs, at: moment, into: &effects)
        weight = 0
        hasDeferredWork = engine.hasDeferredWork
        hasPostponedApply = engine.hasPostponedApply
        commits.turned(
            isLeader: engine.replica.isLeader, last: engine.replica.log.lastIndex, commit: engine.replica.commit)
        return effects
    }

    mutating func observe(with observer: any EventObserver) { feed = EventFeed(observer, engine.state.recentEvents) }

    mutating func passEvents() { feed?.pass(engine.state.recentEvents) }

    mutating func reuse(_ array: inout [EngineEffect]) {
        array.removeAll(keepingCapacity: true)
        swap(&array, &effects)
    }
}
