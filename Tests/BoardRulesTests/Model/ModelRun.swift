import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

/// Gives the same random commands to a machine and to the model, and compares them after each.
struct ModelRun {
    /// Jobs that are the same to a parked claim.
    private struct Kind: Hashable {
        var board: String
        var name: String
        var priority: JobPriority
    }

    let model: Model
    private(set) var keys = ModelKeys()
    private(set) var accepted = 0
    private var maker: CommandMaker
    private var fixture: BoardFixture
    /// The kinds of jobs that could be claimed at the last comparison.
    private var claimable: Set<Kind> = []
    // What the machine has reported since.
    private var events: [JobEvent] = []
    private var announced: Set<Kind> = []
    private var reopened: Set<String> = []

    /// Most seeds lower some limits. A low `namesAtOnce` makes name indexes incomplete; they are then built at a random pace
    /// between the commands. `conversations`: see `CommandMaker`.
    init(seed: UInt64, history: FormatHistory, conversations: Int = 0) {
        let format = history.first
        var limits = BoardLimits()
        limits.sessionClaims = 4
        limits.bulkOperations = 3
        limits.endedBulkOperations = 2
        limits.groupRules = 4
        limits.sharedGroupLimits = 3
        if seed % 3 > 0 { limits.namesAtOnce = Int(seed % 4) }
        if seed % 2 == 1 {
            limits.dependantsPerBlock = 2
            limits.groups = format >= .three ? 5 : 7
        }
        if seed % 3 != 1, history.last >= .three { limits.completedJobs = 8 }
        if seed % 4 == 0 {
            limits.exchangeBytes = 1000
            limits.exchangeKeptBytes = 600
        }
        limits.steps = 6
        limits.stepsAtOnce = 4
        limits.inboxSignals = 2
        limits.callers = 2
        limits.copiedResultBytes = 12
        limits.windUpMilliseconds = 5000
        limits.idempotencyMilliseconds = 1...ModelKeys.lifetime
        limits.lowerForConversations()
        if conversations > 0, seed % 2 == 0 {
            limits.steps = 12
            limits.inboxSignals = 4
        }
        maker = CommandMaker(seed: seed)
        maker.conversations = conversations
        fixture = BoardFixture(format: format, limits: limits)
        model = Model(limits: limits, format: format, now: fixture.time)
        model.lastSession = fixture.session
    }

    mutating func raise(to format: DataFormat) {
        fixture.machine.raise(to: format)
        if model.format < .five, format >= .five { model.enterFormatFive() }
        model.format = format
    }

    mutating func step(_ step: Int) throws {
        if maker.random.chance(40) {
            wait(Int64(maker.random.below(400)))
            try compare()
        }
        try maker.look(at: fixture.machine)
        let (command, key) = keys.choose(for: maker.command(), step: step)
        do {
            if case .exchange(let operations) = command { try run(operations, key: key) } else { try run(command, key: key) }
            // The overdue waits of a restored job end with the next block, which a cascade may have begun.
            if model.format >= .four, events.contains(where: { $0.kind == .restored }) { wait(0) }
            try compare(including: command.operations.map(\.facts))
            if step % 50 == 0 { try model.compareEverything(with: fixture.machine) }
        } catch let difference as ModelDifference {
            throw ModelDifference(description: "\(difference), after \(command)")
        }
        if step % 20 == 0 { fixture.machine.forgetWhatIsOnlyForSpeed() }
        _ = fixture.machine.buildNameIndexes(records: maker.random.below(6))
        if step % 100 == 0 { try InvariantChecker(fixture.machine).check() }
    }

    private mutating func wait(_ milliseconds: Int64) {
        fixture.wait(milliseconds)
        finishCascades()
        model.advance(to: fixture.time)
    }

    private mutating func run(_ command: Command, key: IdempotencyKey?) throws {
        let invalid = fixture.machine.validator.validate(command)
        if case .claimNext(let want) = command, want.names.isEmpty, want.minRank == 0, invalid == nil {
            let explained = Explainer(fixture.machine).explain(want).job?.id.low
            try ModelDifference.check("the job that a claim is said to get", explained, model.next(for: want)?.id.low)
        }
        fixture.machine.forgetNewlyReady()
        let outcome = fixture.run(command, key: key)
        finishCascades()
        if keys.answers(command, key, got: outcome, at: fixture.time) { return model.settle() }
        if let invalid {
            model.settle()
            return try ModelDifference.check("the refusal", outcome.code, invalid.code)
        }
        try check(outcome) { [model, events] in try model.run(command, actual: events) }
    }

    private mutating func run(_ given: [Command], key: IdempotencyKey?) throws {
        var operations = given
        // The model ends a cascade at once, and the machine may need more blocks. No operation must see it half done.
        while operations.count > 1, !keys.isUsed(key, at: fixture.time), leavesCascade(operations.dropLast()) {
            operations.removeLast()
        }
        fixture.machine.forgetNewlyReady()
        let outcome = fixture.run(.exchange(operations), key: key)
        finishCascades()
        if keys.answers(.exchange(operations), key, got: outcome, at: fixture.time) { return model.settle() }
        try ModelDifference.check("the number of outcomes", outcome.outcomes.count, operations.count)
        // `ExchangeTests` has the sizes at which an answer is full.
        let done = outcome.outcomes.prefix { $0.error?.reason != .exchangeFull }.count
        let rest = outcome.outcomes[max(1, done)...].filter { $0.error?.reason != .exchangeFull }
        try ModelDifference.check("the outcomes after a full answer", rest, [])
        var exchange = Model.Exchange()
        for (operation, outcome) in zip(operations, outcome.outcomes.prefix(max(1, done))) {
            let invalid = fixture.machine.validator.validate(operation)
            try check(outcome.expanded(for: operation)) { [model] in try model.run(operation, in: &exchange, invalid: invalid) }
        }
    }

    private func leavesCascade(_ operations: [Command]) -> Bool {
        var trial = fixture
        _ = trial.run(.exchange(operations))
        return !trial.machine.deferred.isEmpty
    }

    /// Compares the machine's outcome with what the model returns or throws.
    private mutating func check(_ outcome: Outcome, _ expectation: () throws -> [Model.Answer]?) throws {
        do {
            let expected = try expectation()
            try ModelDifference.check("the refusal", outcome.error, nil)
            accepted += 1
            guard let expected else { return }
            let answers = outcome.jobs.enumerated().map { index, job in
                let isDuplicate = outcome.duplicates?[index] ?? false
                // A new job whose dependency has failed is answered either before or after the cascade trashes it.
                let hasCascaded = !isDuplicate && events.contains { $0.kind == .trashed && $0.job == job.id }
                let state = hasCascaded && job.state == .trashed ? .unclaimed : job.state
                return Model.Answer(id: job.id, state: state, isDuplicate: isDuplicate, isGone: job.isGone)
            }
            try ModelDifference.check("the answer", answers, expected)
        } catch let refusal as JobboardError {
            try ModelDifference.check("the refusal", outcome.code, refusal.code)
        }
    }

    /// Collects what the machine reports. The model ends a cascade at once, so the machine gets the blocks that it needs.
    private mutating func finishCascades() {
        while true {
            events += fixture.events
            model.observed += fixture.events
            announced.formUnion(fixture.machine.newlyReady.map { Kind(board: $0.board, name: $0.name, priority: $0.priority) })
            reopened.formUnion(fixture.machine.takeReopened())
            if fixture.machine.deferred.isEmpty { return }
            fixture.wait(0)
        }
    }

    /// `commands`: their jobs may have changed without an event.
    private mutating func compare(including commands: [CommandFacts] = []) throws {
        try model.compare(events: events)
        let items = model.boards.flatMap { model.claimable(on: $0) }
        try model.compareCounts(with: fixture.machine, claimable: items)
        try model.compareConversations(with: fixture.machine)
        let named: [(board: String?, job: JobID?)] = events.map { ($0.board, $0.job) } + commands.map { ($0.board, $0.job) }
        for case (let board, let id?) in named {
            guard let item = model.boards.first(where: { $0.name == board })?.item(id) else { continue }
            try model.compare(item, with: fixture.machine)
        }
        // Parked claims are tried again only for jobs that the machine announces.
        let kinds = Set(items.map { Kind(board: $0.board.name, name: $0.name, priority: $0.priority) })
        let unannounced = kinds.subtracting(claimable).subtracting(announced).filter { !reopened.contains($0.board) }
        try ModelDifference.check("claimable jobs that were not announced", unannounced, [])
        claimable = kinds
        events = []
        announced = []
        reopened = []
        model.observed = []
    }
}
