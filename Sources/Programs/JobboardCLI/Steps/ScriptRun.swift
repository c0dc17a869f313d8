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
    let id: JobID
    let who: String
    let fence: UInt64
    /// Nil without `jobboard work`. The command then ends the claim itself, and doesn't know the run's other steps.
    let folder: RunFolder?

    private var isInStep: Bool { SystemText.variable(Self.inStepVariable) == Array("\(id)".utf8) }

    // MARK: Reading

    /// The job, if this run may go on with these steps.
    func begin(_ names: [String]) async throws -> Job {
        // A step that has begun may finish, with the steps inside it.
        if !isInStep { try requireNoWait() }
        // The script has dealt with it.
        folder?.clear(.rejected)
        let passed = Set((folder?.lines(of: .passed) ?? []).map { Array($0.utf8) })
        if let name = names.first(where: { passed.contains(Array($0.utf8)) }) {
            throw rejection("the step name '\(name)' is used twice in one run")
        }
        return try await claimedJob()
    }

    /// A script that ignores an exit code must not get past its wait.
    private func requireNoWait() throws(CommandFailure) {
        guard let folder, !folder.lines(of: .awaited).isEmpty || !folder.lines(of: .postponed).isEmpty else { return }
        throw CommandFailure(.suspended, code: "suspended", "an earlier step has to wait; the script should end on exit code 9")
    }

    private func claimedJob() async throws -> Job {
        let job = try await repeating { try await client.job(id) }
        guard job.state == .claimed else { throw JobboardError(.notClaimed, "job \(id) is not claimed") }
        guard job.fence == fence else { throw JobboardError(.staleFence, "job \(id) is claimed under another fence") }
        guard job.owner == who else { throw JobboardError(.notOwner, "job \(id) is claimed by another worker") }
        return job
    }

    /// The step of this name, also if a worker has kept it in the checkpoint; nil if it has to be recorded.
    func step(_ name: String, kind: JobStep.Kind, of job: Job) throws(CommandFailure) -> JobStep? {
        let steps = job.workflow?.values.steps ?? StepList()
        let real: JobStep? = steps.offset(of: name).map { steps[$0] }
        let saved: JobStep? = kind == .value ? Self.checkpointed(name, of: job) : nil
        // The Python worker keeps a result there if an error or a mark has taken the name.
        let isReplaced: Bool = real?.kind == .value && real?.state != .done && saved?.state == .done
        guard let step = isReplaced ? saved : (real ?? saved) else { return nil }
        guard step.kind == kind else {
            throw rejection("step '\(name)' was recorded as a \(step.kind.name) step, not as a \(kind.name) step")
        }
        return step.state == .reopened ? nil : step
    }

    private static func checkpointed(_ name: String, of job: Job) -> JobStep? {
        func member(_ name: String, in json: [UInt8]) -> [UInt8]? {
            JSONMember.all(in: json)?.last { $0.name == Array(name.utf8) }?.value
        }
        guard let checkpoint = job.checkpoint, let steps = member("$steps", in: checkpoint) else { return nil }
        var step = JobStep(name, .value, startedOn: job.lastModified)
        if let value = member(name, in: steps) {
            step.settle(as: .done, value: value, at: job.lastModified)
        } else {
            guard let marks = member("$unstored", in: checkpoint), member(name, in: marks) != nil else { return nil }
            step.settle(as: .unstored, at: job.lastModified)
        }
        return step
    }

    /// The name of this run's next sleep or wait of that name: `NAME`, `NAME#2` and so on.
    func numbered(_ name: String) -> String {
        let passed = Set((folder?.lines(of: .passed) ?? []).map { Array($0.utf8) })
        var (candidate, number) = (name, 1)
        while passed.contains(Array(candidate.utf8)) {
            number += 1
            candidate = "\(name)#\(number)"
        }
        return candidate
    }

    /// The value of a settled step, as JSON.
    func result(of step: JobStep) throws -> [UInt8] {
        let problem: String
        switch step.state {
        case .done: return step.value.isEmpty ? Array("null".utf8) : step.value
        case .unstored: throw rejection(JobboardWorker.Reject(unstored: step.name, of: id, on: client.board).reason)
        case .timedOut: problem = "timed out"
        default:
            let value = try? JSONReader.read(step.value)
            let text: String? = value?.string ?? value?.members?.first { $0.name == "message" }?.value.string
            let child = step.child.map { ": job \($0.id) was trashed" } ?? ""
            problem = "failed\(child)" + (text.map { ": \($0)" } ?? "")
        }
        throw rejection("step '\(step.name)' \(problem)", code: step.state.name)
    }

    static func print(json: [UInt8]) throws(CommandFailure) { try print(JSONSyntax.compacted(json)) }

    static func print(_ text: [UInt8]) throws(CommandFailure) {
        guard Console.isOutputTerminal else { return try Console.write(text + [0x0a]) }
        for line in text.split(separator: 0x0a, omittingEmptySubsequences: false) {
            try Console.write(Console.printable(String(decoding: line, as: UTF8.self)) + "\n")
        }
    }

    // MARK: Recording

    /// Records those of the steps that the job lacks, and returns all of them once they are settled. Until then, it throws.
    func settled(_ wanted: [NewStep], kind: JobStep.Kind, childBoard: String? = nil) async throws -> [JobStep] {
        if isInStep, let first = wanted.first {
            throw rejection("'\(first.name)' can't wait inside another step, whose work would be repeated")
        }
        var job = try await begin(wanted.map(\.name))
        let missing = try wanted.filter { try step($0.name, kind: kind, of: job) == nil }
        var refusal: JobboardError?
        if !missing.isEmpty {
            // Children can't be taken back, so none is posted unless all fit.
            try requireRoom(for: missing, in: job)
            refusal = try await recordWhatFits(missing, childBoard: childBoard)
            job = try await claimedJob()
        }
        var steps = try wanted.compactMap { try step($0.name, kind: kind, of: job) }
        let pending = steps.filter { $0.state == .pending }
        guard pending.isEmpty else { throw try await suspend(for: pending.map(\.name)) }
        if let refusal { throw try await postpone(after: refusal) }
        if steps.contains(where: \.isReferenced) { steps = try await resolved(steps, of: job) }
        try pass(wanted.map(\.name))
        return steps
    }

    /// Returns why some children have to wait. More children than a quota allows get through in parts, over several runs.
    private func recordWhatFits(_ steps: [NewStep], childBoard: String?) async throws -> JobboardError? {
        var batches = NewStep.batches(steps)[...]
        while let batch = batches.popFirst() {
            do {
                try await record(batch, childBoard: childBoard)
            } catch let error as JobboardError {
                if error.code == .invalidArgument || error.code == .tooLarge {
                    throw rejection("can't record the step: \(error.message)", code: error.code.rawValue)
                }
                guard batch[0].child != nil, [.quotaExceeded, .paused, .overloaded, .readOnly].contains(error.code) else {
                    throw error
                }
                guard error.code == .quotaExceeded, batch.count > 1 else { return error }
                batches = [Array(batch[..<(batch.count / 2)]), Array(batch[(batch.count / 2)...])] + batches
            }
        }
        return nil
    }

    private func resolved(_ steps: [JobStep], of job: Job) async throws -> [JobStep] {
        var steps = steps
        for (index, step) in steps.enumerated() where step.isReferenced {
            let offset = job.workflow?.values.steps.offset(of: step.name) ?? 0
            steps[index] = try await repeating { try await client.stepsPage(of: id, from: offset, limit: 1) }.steps.first ?? step
        }
        return steps
    }

    func requireRoom(for steps: [NewStep], in job: Job) throws(CommandFailure) {
        let (values, limits) = (job.workflow?.values ?? JobWorkflow.Values(), BoardLimits())
        let new = steps.filter { values.steps.offset(of: $0.name) == nil }
        let bytes = new.reduce(values.entryBytes) { $0 + StateCost.step + $1.name.utf8.count }
        guard values.entryCount + new.count > limits.steps || bytes > limits.stepBytes else { return }
        throw rejection(StoredRefusal(.stepsFull, ["\(id)", "\(limits.steps)", "\(limits.stepBytes)"]).error.message)
    }

    func record(_ steps: [NewStep], childBoard: String? = nil) async throws {
        _ = try await repeating { try await client.record(steps, of: id, worker: who, fence: fence, childBoard: childBoard) }
    }

    func pass(_ names: [String]) throws(CommandFailure) { try folder?.add(names, to: .passed) }

    /// Tries again after errors that may be temporary. A repeated record is harmless.
    func repeating<Answer>(_ request: () async throws -> Answer) async throws -> Answer {
        for _ in 1..<Self.tries {
            do {
                return try await request()
            } catch let error as JobboardError where error.isRetriable {
                try await Task.sleep(for: .milliseconds(500))
            }
        }
        return try await request()
    }

    // MARK: Ending

    /// A failure that each later run would have too. If it ends the script, the job is trashed.
    func rejection(_ reason: String, code: String = "failed") -> CommandFailure {
        try? folder?.add([Console.printable(reason)], to: .rejected)
        return CommandFailure(.stepFailed, code: code, Console.printable(reason))
    }

    private func suspend(for pending: [String]) async throws -> CommandFailure {
        // The next run waits for the rest.
        let names = Array(pending.prefix(BoardLimits().stepsAtOnce))
        if let folder {
            try folder.add(names, to: .awaited)
            return CommandFailure(.suspended, code: "", "")
        }
        try await client.record([], of: id, worker: who, fence: fence, suspendingFor: StepWait(names))
        return CommandFailure(.suspended, code: "suspended", Console.printable("job \(id) waits for step '\(names[0])'"))
    }

    private func postpone(after error: JobboardError) async throws -> CommandFailure {
        let reason = Console.printable("the children are refused for now: \(error.message)")
        if let folder {
            try folder.add([reason], to: .postponed)
        } else {
            _ = try await client.abandonUnstarted(id, worker: who, fence: fence, delay: Self.postponement)
        }
        return CommandFailure(.suspended, code: "postponed", reason)
    }
}

extension NewStep {
    /// The steps in requests that are well below the limits of one.
    static func batches(_ steps: [NewStep]) -> [[NewStep]] {
        var (batches, bytes) = ([[NewStep]](), 0)
        for step in steps {
            if batches.isEmpty || batches[batches.count - 1].count == BoardLimits().stepsAtOnce || bytes >= 1 << 20 {
                batches.append([])
                bytes = 0
            }
            batches[batches.count - 1].append(step)
            bytes += step.value.count + (step.child?.textBytes ?? 0)
        }
        return batches
    }
}
