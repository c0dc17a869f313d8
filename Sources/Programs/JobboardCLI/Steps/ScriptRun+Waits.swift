import BoardRules
import CommandSupport
import Jobboard

/// The steps that the cluster settles. Each method records what the job lacks, and throws until the steps are settled.
extension ScriptRun {
    /// A sleep or a wait for a signal. In a loop, its step is `NAME#2` and so on.
    func settled(wait: NewStep) async throws -> JobStep {
        var job = try await beginWaiting(wait.name, using: [])
        while true {
            let new = wait.named(try recordedName(of: wait.name, [wait], isRace: false, in: job))
            try require(new.name, toBe: .init(new.stepKind), in: job)
            let isMissing = try step(new.name, kind: new.stepKind, of: job) == nil
            if isMissing {
                try await requireNoSkippedStep(before: new.name, asking: [new.name], in: job)
                if new.signal != nil { try requireNoUnaskedWait(before: new.name, [new], in: job) }
                _ = try await recordWhatFits([new], in: job, childBoard: nil)
                job = try await claimedJob()
            }
            guard let step = job.stepList[named: new.name], step.kind == new.stepKind else { continue }
            guard step.isLike(new) else {
                // A command in the background may just have taken the name.
                if isMissing { continue }
                throw hold("the wait '\(new.name)' was recorded for '\(step.signal ?? "")', but is now for '\(new.signal ?? "")'")
            }
            guard step.isSettled else { throw try await suspend(for: [step.name]) }
            try pass([step.name])
            return step
        }
    }

    /// - Parameter list: the name of a fan-out, whose calls get their steps' names here.
    func settled(calls: [NewStep], under list: String? = nil, childBoard: String?) async throws -> [JobStep] {
        var job = try await beginWaiting(list ?? calls[0].name, using: list == nil ? calls.map(\.name) : [])
        if let list {
            try requireFit(job.stepList.misfit(ofCalls: calls, under: list, passed: passed))
        } else if let name = calls.first?.name {
            try require(name, toBe: .call, in: job)
        }
        let wanted = list.map { job.stepList.placing(calls, under: $0) } ?? calls
        try requireUnused(wanted.map(\.name))
        if let mismatch = job.stepList.mismatch(among: wanted) { Console.warn("job \(id): \(mismatch)") }
        let missing = try wanted.filter { try step($0.name, kind: .child, of: job) == nil }
        var refusal: JobboardError?
        if !missing.isEmpty {
            try await requireNoSkippedStep(before: missing[0].name, asking: wanted.map(\.name), in: job)
            // Children can't be taken back, so none is posted unless all fit.
            let mark: NewStep? = list.map { StepList.markOfParts(of: $0, count: calls.count) }
            refusal = try await recordWhatFits(missing, in: job, childBoard: childBoard, markOfParts: mark)
            job = try await claimedJob()
        }
        let steps = try wanted.compactMap { try step($0.name, kind: .child, of: job) }
        let pending = steps.filter { $0.state == .pending }
        guard pending.isEmpty else { throw try await suspend(for: pending.map(\.name)) }
        if let refusal { throw try await postpone(after: refusal) }
        let resolved = try await resolved(steps, of: job)
        try pass(wanted.map(\.name))
        return resolved
    }

    /// Returns the winner and its index.
    func settled(race: String, of waits: [NewStep], childBoard: String?) async throws -> (index: Int, step: JobStep) {
        _ = try requireFolder(for: "first")
        var job = try await beginWaiting(race, using: [])
        let name = try recordedName(of: race, waits, isRace: true, in: job)
        try require(name, toBe: .race, in: job)
        let wanted = waits.indices.map { waits[$0].named("\(name)[\($0)]") }
        if let misfit = job.stepList.misfit(ofRace: name, waits) {
            guard let (index, step) = job.stepList.keptWinner(ofRace: name, among: wanted) else { throw hold(misfit) }
            let winner = try await resolved([step], of: job)[0]
            try pass(job.stepList.members(of: name).map(\.name))
            return (index, winner)
        }
        let staying = wanted.filter { job.stepList[named: $0.name]?.newPlace(among: wanted) == nil }
        if let mismatch = job.stepList.mismatch(among: staying) { Console.warn("job \(id): \(mismatch)") }
        if job.stepList.members(of: name).allSatisfy({ $0.state == .reopened }) {
            try await requireNoSkippedStep(before: name, asking: wanted.map(\.name), in: job)
            try requireNoUnaskedWait(before: name, wanted, in: job)
            if let refusal = try await recordWhatFits(wanted, in: job, childBoard: childBoard, isRace: true) {
                throw try await postpone(after: refusal)
            }
            job = try await claimedJob()
        }
        let members = job.stepList.members(of: name)
        if members.contains(where: { $0.race == 0 }) { throw rejection("step '\(name)[0]' was not recorded by first; rename it") }
        guard let index = members.firstIndex(where: \.isSettled) else {
            throw try await suspend(for: members.filter { $0.state == .pending }.map(\.name), isRace: true)
        }
        let place = members[index].newPlace(among: wanted) ?? index
        let winner = try await resolved([members[index]], of: job)[0]
        try pass(members.map(\.name))
        return (place, winner)
    }

    private func beginWaiting(_ name: String, using names: [String]) async throws -> Job {
        if isInStep { throw rejection("'\(name)' can't wait inside another step, whose work would be repeated") }
        return try await begin(names)
    }

    private func prepare(_ steps: [NewStep], in job: Job) throws {
        try requireRoom(for: steps, in: job)
        warnOfOlderCode(in: job)
        // A continue-with that runs beside this command may read the job too early to see them.
        try folder?.add(steps.filter { $0.signal != nil }.map(\.name), to: .unread)
    }

    /// Returns why some children have to wait. More children than a quota allows get through in parts, over several runs.
    private func recordWhatFits(
        _ steps: [NewStep], in job: Job, childBoard: String?, isRace: Bool = false, markOfParts: NewStep? = nil
    ) async throws -> JobboardError? {
        try prepare(steps, in: job)
        let handled = try await errorsToMark(in: job)
        var batches = (isRace ? [steps] : NewStep.batches(steps))[...]
        var mark = markOfParts
        while let batch = batches.popFirst() {
            if batch.count < steps.count, let first = mark.take() { try await record([first]) }
            do {
                try await record(batch, childBoard: childBoard, isRace: isRace, handled: handled)
            } catch let error as JobboardError {
                if error.reason == .compensating { throw hold(error.message) }
                if error.code == .invalidArgument || error.code == .tooLarge {
                    throw rejection("can't record the step: \(error.message)", code: error.code.rawValue)
                }
                let codes: [JobboardError.Code] = [.quotaExceeded, .paused, .overloaded, .readOnly]
                guard batch.contains(where: { $0.child != nil }), codes.contains(error.code) else { throw error }
                guard error.code == .quotaExceeded, batch.count > 1, !isRace else { return error }
                batches = [Array(batch[..<(batch.count / 2)]), Array(batch[(batch.count / 2)...])] + batches
            }
        }
        return nil
    }

    private func resolved(_ steps: [JobStep], of job: Job) async throws -> [JobStep] {
        var steps = steps
        for (index, step) in steps.enumerated() where step.isReferenced {
            let offset = job.stepList.offset(of: step.name) ?? 0
            steps[index] = try await repeating { try await client.stepsPage(of: id, from: offset, limit: 1) }.steps.first ?? step
        }
        return steps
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
