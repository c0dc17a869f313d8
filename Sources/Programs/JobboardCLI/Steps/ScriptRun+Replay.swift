import BoardRules
import CommandSupport
import Jobboard

/// Asks the replay core what a command gets.
extension ScriptRun {
    /// How long new work waits for commands in the background to ask for the job's recorded steps.
    private static let timeForBranches = Duration.seconds(5)

    func replay(of job: Job) -> ScriptReplay {
        guard let folder else { return ScriptReplay(job, notes: nil) }
        var notes = ScriptReplay.Notes()
        notes.passed = folder.lines(of: .passed).map { Array($0.utf8) }
        notes.performed = folder.names(in: .performed)
        notes.preceding = stepsInBranch
        notes.emptyLists = folder.lines(of: .empty)
        notes.isInStep = isInStep
        notes.isInBackground = Self.isInBackground
        return ScriptReplay(job, notes: notes)
    }

    /// Turns the core's refusal into the command's failure.
    func ask<Answer>(_ replay: inout ScriptReplay, _ body: (inout ScriptReplay) throws -> Answer) throws -> Answer {
        do {
            return try body(&replay)
        } catch ScriptReplay.Refusal.hold(let reason) {
            throw hold(reason)
        } catch ScriptReplay.Refusal.reject(let reason) {
            throw rejection(reason)
        }
    }

    /// Holds the job if it must not begin these steps.
    func requireNoObstacle(before new: [String], in job: Job) async throws {
        let end = ContinuousClock.now + Self.timeForBranches
        while let reason = replay(of: job).obstacle(before: new) {
            try folder?.requireNoEnding()
            try requireRunningWorker()
            guard ContinuousClock.now < end else { throw hold(reason) }
            try await Task.sleep(for: .milliseconds(50))
        }
    }

    /// Returns why the job must be held instead of consumed. Otherwise the signals that the script has not read go back to the
    /// inbox, so that a successor gets those that came with a post.
    /// - Parameter claimed: the job as the run has found it. It is read again if a wait may have got its signal since.
    func prepareToConsume(claimed: Job?) async throws -> String? {
        if let reason = try await obstacleToConsume(claimed: claimed) { return reason }
        var request = StepRequest(credential, steps: [])
        request.recordsErrors = true
        request.unread = folder?.unreadWaits ?? []
        guard !isCheck, !request.unread.isEmpty else { return nil }
        do {
            _ = try await repeating { try await client.perform(.record(request)) }
        } catch let error as JobboardError where [.unsupported, .notClaimed, .notOwner, .staleFence].contains(error.code) {
            // An older cluster has no successors, and the consume reports a lost claim.
        }
        return nil
    }

    private func obstacleToConsume(claimed: Job?) async throws -> String? {
        guard let folder, folder.start != .noSteps else { return nil }
        let mayBeStale = claimed?.steps.contains { $0.signal != nil && $0.state == .pending } ?? true
        let job: Job? = mayBeStale && !isCheck ? try await repeating { try await client.job(id) } : claimed
        return job.flatMap { $0.state == .complete ? nil : replay(of: $0).obstacleToEnd() }
    }
}

extension ScriptRun {
    /// The run that this process belongs to; nil unless the claim is that run's.
    init?(holding claim: CredentialOptions, _ client: JobboardClient) {
        guard let fence = claim.fence, let folder = RunFolder.inherited(for: claim.job, fence: fence) else { return nil }
        self.init(client: client, board: client.board, id: claim.job, who: claim.who, fence: fence, folder: folder)
    }
}
