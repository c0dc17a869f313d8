import BoardRules
import Consensus
import Jobboard

/// A client that uses the verbs that the workers don't, on a board of its own: groups, schedules,
/// dependencies, sessions, the trash, bulk operations, pauses and settings. `FlowLedger` checks what comes of it.
struct ChaosAdmin {
    enum Verb: String, CaseIterable, Sendable {
        case postGrouped, postDependant, postKeyed, work, workInSession, trash, restore, restoreWithDependants, purge, set
        case release, bulk, cancelBulk, pause, resume, configure, setGroup, deleteGroup, setSchedule, deleteSchedule
        case pauseSchedule, resumeSchedule, runSchedule, list, explain, history, listFlow, cancel, parents, stored
        case setSharedLimit, deleteSharedLimit, pauseGroup, resumeGroup

        /// In snake case, like the names of the workers' operations.
        var name: String { rawValue.map { $0.isUppercase ? "_" + $0.lowercased() : String($0) }.joined() }
    }

    static let board = "flow"
    /// Work must keep up with posts and schedules.
    private static let deck = Verb.allCases + Array(repeating: .work, count: 10) + [.postGrouped, .postDependant]

    let name: String
    let client: JobboardClient
    let flow: FlowControl
    let ledger: FlowLedger
    var random: SplitMix64

    init(number: Int, _ harness: ChaosHarness, _ ledger: FlowLedger, seed: UInt64) throws {
        name = "admin-\(number)"
        client = try harness.makeClient(beginningWith: number, timeout: .seconds(2 * number), board: Self.board)
        flow = client.flowControl()
        self.ledger = ledger
        random = SplitMix64(seed: seed)
    }

    /// Runs until the meter is over or the task is cancelled.
    mutating func live(until meter: ProgressMeter, pause: Duration) async throws {
        var isPrepared = false
        while !meter.isOver, !Task.isCancelled {
            try await Task.sleep(for: pause)
            let verb = isPrepared ? pick(Self.deck) : .setGroup
            do {
                if isPrepared { try await perform(verb) } else { try await prepare() }
                isPrepared = true
                ledger.note(verb, nil)
            } catch let error as JobboardError {
                ledger.note(verb, error)
            }
        }
        await client.shutdown()
    }

    /// No verb changes this policy or this schedule.
    private func prepare() async throws {
        try await flow.setPolicy(GroupPolicy(running: FlowLedger.limit, order: .ready), for: FlowLedger.limited)
        try await flow.set(Schedule("tick", .every(.seconds(1)), job: NewJob("tick"), catchUp: .all))
    }

    mutating func pick<Item>(_ items: [Item]) -> Item { items[Int(random.below(UInt64(items.count)))] }
}
