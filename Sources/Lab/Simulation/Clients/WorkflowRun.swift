import BoardRules
import Consensus

/// One claim of a simulated workflow. A job's id determines its stages, so any worker can resume it.
struct WorkflowRun {
    /// The names of jobs: those that clients post, their children, and their `on_trash`.
    static let parent = "parent"
    static let child = "child"
    static let hook = "hook"

    private enum Stage: CaseIterable {
        case value, sleep, signal
        /// The first of a signal and a sleep.
        case race
        case allChildren, anyChild

        var stepCount: Int { [.value, .sleep, .signal].contains(self) ? 1 : 2 }
        var needsAll: Bool { self != .race && self != .anyChild }

        func names(at number: Int) -> [String] { (0..<stepCount).map { "\(number).\($0)" } }

        func isOver(at number: Int, in job: Job) -> Bool {
            let states = names(at: number).map { name in job.steps.first { $0.name == name }?.state ?? .reopened }
            guard !states.contains(.reopened) else { return false }
            return needsAll ? !states.contains(.pending) : states.contains { $0 != .pending }
        }
    }

    let claim: ClaimCredential
    let caller: JobID?
    /// The stages that are left, with their numbers as indices.
    private var stages: ArraySlice<Stage>
    private let knowsRaces: Bool
    private let recordsErrors: Bool
    /// The steps whose errors the run has got.
    private var failed: [String]
    /// If the job is to start again instead of ending: its waits for signals.
    private var waitsToContinueWith: [String]?
    /// The last command has ended the claim.
    private(set) var isOver = false

    init(_ job: Job) {
        claim = ClaimCredential(board: job.board, job: job.id, who: job.owner ?? "", fence: job.fence)
        var dice = SplitMix64(seed: job.id.low)
        // Children call no children.
        let (kinds, most): (UInt64, UInt64) = job.name == Self.parent ? (6, 4) : (4, 2)
        let all = [Stage.value] + (0..<dice.below(most)).map { _ in Stage.allCases[Int(dice.below(kinds))] }
        stages = all[(all.indices.first { !all[$0].isOver(at: $0, in: job) } ?? all.count)...]
        knowsRaces = job.ownerSeesRaces
        caller = job.calledBy?.id
        recordsErrors = job.ownerKnowsAttempts
        failed = job.steps.filter { $0.state == .failed }.map(\.name)
        guard knowsRaces, job.details.isEmpty, job.name != Self.hook, dice.below(3) == 0 else { return }
        waitsToContinueWith = all.indices.flatMap { all[$0].names(at: $0) }
    }

    static func signalName(_ random: inout SplitMix64) -> String { random.below(4) == 0 ? "stop" : "go" }

    static func newJob(_ name: String, _ random: inout SplitMix64) -> NewJob {
        var job = NewJob(id: JobID.random(using: &random), name: name, details: [])
        // If memory is too short for its steps, lost claims end it.
        job.maxFailures = 2
        job.maxLostClaims = 3
        job.isMaxFailuresDefault = random.below(2) == 0
        if name != hook, random.below(2) == 0 { job.onTrash = newJob(hook, &random) }
        return job
    }

    mutating func next(_ random: inout SplitMix64) -> Command {
        guard let stage = stages.first else {
            isOver = true
            if let waits = waitsToContinueWith {
                let unread: [String] = random.below(3) == 0 ? [] : waits
                return .workflow(.continueWith(claim, details: Array("1".utf8), unread: unread, recordsErrors: recordsErrors))
            }
            return .consume(claim, result: Array("\(random.below(2000))".utf8), followUps: [])
        }
        let names = stage.names(at: stages.startIndex)
        if recordsErrors, random.below(4) == 0, let setback = setback(in: stage, named: names[0], &random) {
            return .workflow(.record(setback))
        }
        var steps = names.indices.map { NewStep(names[$0], Self.action($0, of: stage, &random)) }
        let isRace = knowsRaces && !stage.needsAll
        // A second value for a name must be left out.
        if stages.startIndex > 0, !isRace, random.below(4) == 0 {
            steps.append(NewStep("0.0", Self.action(0, of: .value, &random)))
        }
        if stage == .value { stages.removeFirst() }
        // Steps that are recorded before their suspension may be settled under the claim.
        isOver = stage != .value && random.below(3) > 0
        var want = StepRequest(claim, steps: steps, wait: isOver ? StepWait(names, needsAll: stage.needsAll) : nil)
        want.isRace = isRace
        want.recordsErrors = recordsErrors
        want.handled = recordsErrors ? failed : []
        return .workflow(.record(want))
    }

    /// A hold, a failed attempt of a step, or its last error.
    private mutating func setback(in stage: Stage, named name: String, _ random: inout SplitMix64) -> StepRequest? {
        var want = StepRequest(claim, steps: [])
        want.recordsErrors = true
        switch random.below(4) {
        case 0: want.hold = "the code has changed"
        case 1 where stage == .value:
            want.steps = [NewStep(name, .error([]))]
            failed.append(name)
            stages.removeFirst()
        case _ where stage == .value:
            var pause = NewStep("$attempt:\(name):\(claim.fence ?? 0)", .attempt(of: name, error: Array("0".utf8)))
            pause.runMilliseconds = UInt32(random.below(3))
            want.steps = [pause]
            want.wait = StepWait([pause.name])
        default: return nil
        }
        isOver = want.hold != nil || want.wait != nil
        return want
    }

    private static func action(_ offset: Int, of stage: Stage, _ random: inout SplitMix64) -> NewStep.Action {
        switch (stage, offset) {
        case (.value, _): return .value(Array("\(random.below(1_000_000))".utf8))
        case (.sleep, _), (.race, 0): return .sleep(.after(milliseconds: random.below(400)))
        case (.signal, _), (.race, _):
            let timeout = random.below(random.below(4) == 0 ? 3000 : 500)
            return .signal(signalName(&random), timeout: .after(milliseconds: timeout))
        case (.allChildren, _), (.anyChild, _): return .child(newJob(child, &random), isDetached: random.below(4) == 0)
        }
    }
}
