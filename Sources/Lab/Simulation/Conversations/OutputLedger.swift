import BoardRules

/// What the log says that one chat has emitted, and what has become of each value. It knows no budgets and no positions.
struct OutputLedger {
    enum Fate {
        case draft, final
        /// A restore has made it void, which followers must learn by the next claim.
        case doomed
        case void
    }

    struct Item {
        /// Nil for a gap.
        var value: EmitRequest.Value?
        var fate = Fate.final
        /// It has come again after the cluster had to leave it out.
        var mayBeMissing = false

        /// The turn of a status.
        var turn: UInt64? { value.flatMap { $0.topic == ChatRun.status ? ChatValue.numbers(in: $0.json).last : nil } }
    }

    private(set) var items: [Item] = []
    /// Of the present claim: the number of values that have come, and of those that were announced.
    private var stored: UInt64 = 0
    private var announced: UInt64 = 0
    /// The first item since the job has continued.
    private var roundStart = 0

    mutating func take(_ want: EmitRequest, _ coverage: inout Coverage) throws(Violation) {
        if want.first > announced {
            items.append(Item())
            coverage.add(.gapsEmitted)
        }
        if want.first < stored { coverage.add(.valuesRepeated) }
        for (number, value) in zip(want.first..., want.values) where number >= stored {
            let item = Item(
                value: value, fate: value.topic == OutputEntry.logTopic ? .final : .draft, mayBeMissing: number < announced)
            if let turn = item.turn { try check(statusOf: turn, want.claim.job) }
            items.append(item)
            stored = number + 1
        }
        announced = max(announced, want.first + UInt64(want.values.count))
    }

    /// Over all replays, the statuses that count are those of the turns, each once.
    private func check(statusOf turn: UInt64, _ job: JobID) throws(Violation) {
        let round = items[roundStart...]
        let turns = round.filter { $0.fate == .final || $0.fate == .draft }.compactMap(\.turn)
        guard !turns.contains(turn) else { throw Violation("a replay of job \(job) emits the status of turn \(turn) again") }
        guard turns.count == turn || round.contains(where: { $0.value == nil }) else {
            throw Violation("job \(job) has \(turns.count) statuses before that of turn \(turn)")
        }
    }

    /// Every request of a chat has a step or a wait.
    mutating func take(_ want: StepRequest) {
        for step in want.steps where step.signal == nil {
            change(.draft, to: step.isFailure ? .void : .final) { $0.value?.step == step.attemptOf ?? step.name }
        }
        change(.draft, to: .final) { $0.value?.step == nil }
    }

    mutating func claimed() {
        for fate in [Fate.draft, .doomed] { change(fate, to: .void) { _ in true } }
        stored = 0
        announced = 0
    }

    /// The job continues, or is consumed.
    mutating func endRound() {
        change(.draft, to: .final) { _ in true }
        roundStart = items.count
    }

    /// A restore has left the job these steps, so it will emit everything else again.
    mutating func reset(keeping steps: [JobStep]) {
        let marked = ChatRun.markedStatuses(in: steps)
        change(.draft, to: .doomed) { _ in true }
        for offset in roundStart..<items.count where items[offset].fate == .final {
            guard let value = items[offset].value, value.topic != OutputEntry.logTopic,
                items[offset].turn.map({ $0 >= marked }) ?? !steps.contains(where: { $0.name == value.step })
            else { continue }
            items[offset].fate = .doomed
        }
    }

    private mutating func change(_ old: Fate, to new: Fate, where matches: (Item) -> Bool) {
        for offset in items.indices where items[offset].fate == old && matches(items[offset]) { items[offset].fate = new }
    }
}
