import BoardRules
import CommandSupport
import Jobboard
import Primitives
import WireFormat

/// Sends a copy its signals as the original got them: as requests, and with their posts.
extension StepWriter {
    func requireFormat(for copies: [CopyPlan.Step]) async throws {
        guard let first = copies.first(where: { $0.steps?.allSignals.contains { !$0.origin.isPlain } == true }),
            try await client.status().formats.cluster < DataFormat.seven.rawValue
        else { return }
        throw CommandFailure.cannotCopy(
            first.job.id, "has requests or posted signals; first run 'jobboard upgrade finalize' on this cluster")
    }

    func send(_ signal: JobSignal, to job: Job) async throws {
        // The cluster would take a request that it knows for a repeat, and not deliver the signal.
        let request: String? = try await knows(signal.request) ? nil : signal.request
        if var post = signal.post(reaching: NewJob(repeating: job)) {
            post.id = .random()
            post.markIDAsMadeUp()
            if !post.name.hasSameBytes(as: job.name) { post.chosenConflict = .same }
            try await client.post(post, withSignal: signal.name, json: signal.value, request: request, board: board)
        } else if let request {
            // An asker resumes by naming the job in the same way, which is most likely its key.
            let target: SignalTarget = NewJob(repeating: job).lastingKey.map { .key($0) } ?? .job(job.id)
            try await client.signal(target, signal.name, json: signal.value, request: request, board: board)
        } else {
            try await client.signal(.job(job.id), signal.name, json: signal.value, board: board)
        }
    }

    private func knows(_ request: String?) async throws(JobboardError) -> Bool {
        guard let request else { return false }
        do {
            _ = try await client.status(ofRequest: request, board: board)
            return true
        } catch {
            guard error.code == .notFound else { throw error }
            return false
        }
    }
}

extension StepCopy {
    /// Those that its waits have taken, and those in its inbox.
    var allSignals: [JobSignal] { steps.compactMap(signal(takenBy:)) + signals }

    /// A request that has its answer must not become pending again.
    func signal(takenBy step: JobStep) -> JobSignal? {
        guard step.hasTakenSignal, let name = step.signal else { return nil }
        var signal = JobSignal(name, value: step.value, sentOn: step.startedOn)
        signal.origin = step.origin
        if step.request != nil, answers.contains(Array(step.nameOfAnswer.utf8)) { signal.origin.request = nil }
        if step.origin.isPosted { signal.post = lastPost }
        return signal
    }
}

extension JobSignal {
    /// The post that it came with, if that would find this job by its key. Otherwise it would start another one.
    func post(reaching job: NewJob) -> NewJob? {
        guard let key = job.lastingKey, post?.key?.hasSameBytes(as: key) == true else { return nil }
        return post
    }
}

extension NewJob {
    /// Its key, if it holds that until it ends.
    fileprivate var lastingKey: String? { keyUntil == .ended && keyMilliseconds == nil ? key : nil }
}
