import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// One run of a job's script, as a `jobboard step` command sees it.
struct ScriptRun {
    /// After a board has refused children for now.
    static let postponement = Duration.seconds(5)
    /// Set for the command of `step run`, to the id of the job.
    static let inStepVariable = "JOBBOARD_IN_STEP"
    /// Of a request that fails for a reason that may pass. Finished work is worth waiting for an election or a restart.
    private static let tries = 30

    let client: JobboardClient
    let board: String
    let id: JobID
    let who: String
    let fence: UInt64
    /// Nil without `jobboard work`. The command then ends the claim itself, and doesn't know the run's other steps.
    let folder: RunFolder?

    var isInStep: Bool { SystemText.variable(Self.inStepVariable) == Array("\(id)".utf8) }

    var isCheck: Bool { folder?.isCheck == true }

    var credential: ClaimCredential { ClaimCredential(board: board, job: id, who: who, fence: fence) }

    /// Lets the worker know that a step is open. A wait, or a failure that is not recorded, must not choose the script's path,
    /// so it ends the script.
    func perform(_ body: (ScriptRun) async throws -> Void) async throws {
        guard let folder else { return try await body(self) }
        try folder.openStep()
        defer { folder.noteBorder() }
        do {
            try await body(self)
        } catch {
            let failure = CommandFailure(error)
            if failure.status != .suspended, failure.status != .stepFailed {
                try folder.add([Console.printable(failure.line)], to: .broken)
            } else if isInStep, let outer = SystemText.variable(StepProcess.outerVariable) {
                let end = RunningProcess.End.exited(failure.status.rawValue)
                try folder.add(["\(String(decoding: outer, as: UTF8.self)) \(end.text)"], to: .inner)
            }
            if failure.status != .stepFailed { folder.endScript(isInStep: isInStep) }
            throw error
        }
    }

    // MARK: Reading

    /// The job, if this run may go on.
    func begin() async throws -> Job {
        // A step that has begun may finish, with the steps inside it.
        if !isInStep { try folder?.requireNoEnding() }
        folder?.clear(.unhandled)
        return try await claimedJob()
    }

    func claimedJob() async throws -> Job {
        if let folder, isCheck { return try folder.savedJob() }
        let job = try await repeating { try await client.job(id) }
        guard job.state == .claimed else { throw JobboardError(.notClaimed, "job \(id) is not claimed") }
        guard job.fence == fence else { throw JobboardError(.staleFence, "job \(id) is claimed under another fence") }
        guard job.owner == who else { throw JobboardError(.notOwner, "job \(id) is claimed by another worker") }
        return job
    }

    func requireFolder(for command: String) throws(CommandFailure) -> RunFolder {
        guard let folder else { throw .usage("run 'jobboard step \(command)' in a command of 'jobboard work'") }
        return folder
    }

    /// The values of settled steps, as JSON.
    func results(of steps: [JobStep]) throws -> [[UInt8]] {
        note(errorsOf: steps.filter { $0.state == .failed })
        return try steps.map(result(of:))
    }

    /// The value of a settled step, as JSON.
    func result(of step: JobStep) throws -> [UInt8] {
        let problem: String
        switch step.state {
        case .done: return step.value.isEmpty ? Array("null".utf8) : step.value
        case .unstored: throw rejection(JobboardWorker.Reject(unstored: step.name, of: id, on: board).reason)
        case .timedOut: problem = "timed out"
        default:
            let value = try? JSONReader.read(step.value)
            let text: String? = value?.string ?? value?.members?.first { $0.name == "message" }?.value.string
            let child = step.child.map { ": job \($0.id) was trashed" } ?? ""
            problem = "failed\(child)" + (text.map { ": \(FailureText.summary(of: $0))" } ?? "")
        }
        note(errorsOf: [step])
        throw rejection("step '\(step.name)' \(problem)", code: step.state.name)
    }

    func note(errorsOf steps: [JobStep]) {
        try? folder?.add(steps.map(\.name), to: .unhandled)
        try? folder?.add(steps.map(\.name), to: .raised)
        noteUnexpected(errorsOf: steps)
    }

    static func print(json: [UInt8]) throws(CommandFailure) { try print(JSONSyntax.compacted(json)) }

    static func print(_ text: [UInt8]) throws(CommandFailure) {
        guard Console.isOutputTerminal else { return try Console.write(text + [0x0a]) }
        for line in text.split(separator: 0x0a, omittingEmptySubsequences: false) {
            try Console.write(Console.printable(String(decoding: line, as: UTF8.self)) + "\n")
        }
    }

    // MARK: Recording

    func record(_ steps: [NewStep], childBoard: String? = nil, isRace: Bool = false, handled: [String] = []) async throws {
        try endIfCheck()
        if steps.contains(where: { !JobStep.isInternal(name: $0.name) }) { folder?.noteNewWork() }
        var request = StepRequest(credential, steps: steps, childBoard: childBoard)
        // The claims of `jobboard claim` don't know attempts, and would not get the job again.
        request.isRace = isRace
        request.recordsErrors = folder != nil
        request.handled = handled
        _ = try await repeating { try await client.perform(.record(request)) }
    }

    func record(marks: [NewStep]) async throws { if !marks.isEmpty { try await record(marks) } }

    /// Records work that is done. If the job was trashed meanwhile, its `on_trash` must still see that.
    func record(result step: NewStep) async throws {
        do {
            try await record([step])
        } catch let error as JobboardError where [.notClaimed, .notOwner, .staleFence].contains(error.code) {
            await recordLate(step)
            throw error
        }
    }

    /// It is refused unless the job was trashed while this run had it.
    func recordLate(_ step: NewStep) async {
        var step = step
        step.runMilliseconds = 0
        do {
            _ = try await repeating { try await client.perform(.windUp(credential, steps: [step], hasEnded: false)) }
        } catch {
            if (error as? JobboardError)?.code == .tooLarge, step.action != .unstored {
                await recordLate(NewStep(step.name, .unstored))
            }
        }
    }

    /// The errors that the script has got, which a new step builds on. If one request can't name them all, this sends the rest.
    func errorsToMark(in job: Job) async throws -> [String] {
        var names: [String] = (folder?.lines(of: .raised) ?? []).filter { job.stepList[named: $0]?.isHandled != true }
        while names.count > BoardLimits().stepsAtOnce {
            try await record([], handled: Array(names.suffix(BoardLimits().stepsAtOnce)))
            names.removeLast(BoardLimits().stepsAtOnce)
        }
        return names
    }

    func pass(_ names: [String]) throws(CommandFailure) {
        guard let folder else { return }
        try noteInBranch(names)
        try folder.add(names, to: .passed)
    }

    /// Tries again after errors that may be temporary. A repeated record is harmless.
    func repeating<Answer>(_ request: () async throws -> Answer) async throws -> Answer {
        for number in 1..<Self.tries {
            do {
                return try await request()
            } catch let error as JobboardError where error.isRetriable {
                if number == 1, error.code == .readOnly {
                    Console.warn("job \(id): a step is refused, retrying: \(error.message)")
                }
                try await Task.sleep(for: .milliseconds(500))
            }
        }
        return try await request()
    }
}

extension Job {
    var stepList: StepList { workflow?.values.steps ?? StepList() }
}
