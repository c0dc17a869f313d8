import BoardRules
import CommandSupport
import Jobboard

/// The steps that the cluster settles.
extension ScriptRun {
    /// Records what the job lacks, and throws until the request's steps are settled.
    /// - Returns: its steps, or the winner of a race and that one's index.
    func settled(_ request: ScriptReplay.Request, childBoard: String? = nil) async throws -> (steps: [JobStep], index: Int) {
        var job = try await begin()
        var refusal: JobboardError?
        var isFirst = true
        while true {
            var replay = replay(of: job)
            let answer = try ask(&replay) { try $0.answer(to: request) }
            for text in replay.takeWarnings() where isFirst { Console.warn("job \(id): \(text)") }
            isFirst = false
            switch answer {
            case .settled(let outcome):
                let steps = try await resolved(outcome.steps, of: job)
                try pass(outcome.names)
                return (steps, outcome.index)
            case .wait(let wait) where !wait.new.isEmpty && refusal == nil:
                refusal = try await record(wait, of: replay, job, childBoard: childBoard)
                job = try await claimedJob()
            case .wait(let wait):
                if let refusal, wait.pending.isEmpty { throw try await postpone(after: refusal) }
                throw try await suspend(for: wait.pending, isRace: wait.isRace)
            }
        }
    }

    /// Returns why some children have to wait. More children than a quota allows get through in parts, over several runs.
    private func record(_ wait: ScriptReplay.Wait, of replay: ScriptReplay, _ job: Job, childBoard: String?) async throws
        -> JobboardError?
    {
        try await requireNoObstacle(before: wait.new.map(\.name), in: job)
        // A continue-with that runs beside this command may read the job too early to see them.
        try folder?.add(wait.new.filter { $0.signal != nil }.map(\.name), to: .unread)
        let handled = try await errorsToMark(in: job)
        do {
            try await replay.record(wait) { try await record($0, childBoard: childBoard, isRace: $1, handled: handled) }
            return nil
        } catch let error as JobboardError {
            if error.reason == .compensating { throw hold(error.message) }
            if error.code == .invalidArgument || error.code == .tooLarge {
                throw rejection("can't record the step: \(error.message)", code: error.code.rawValue)
            }
            let codes: [JobboardError.Code] = [.quotaExceeded, .paused, .overloaded, .readOnly]
            guard wait.new.contains(where: { $0.child != nil }), codes.contains(error.code) else { throw error }
            return error
        }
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
        var batches = [[NewStep]]()
        var bytes = 0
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
