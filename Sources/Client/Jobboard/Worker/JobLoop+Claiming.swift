import BoardRules
import Logging
import NIOConcurrencyHelpers
import ServiceLifecycle

extension JobLoop {
    /// The result of one of the loop's child tasks.
    enum Step: Sendable {
        case claimed([Job], WorkerSession)
        /// The claim failed or was cancelled, and the pause after it is over: claim again.
        case retryClaim
        /// A job is done with. If its handler could not begin, this is why.
        case handled(JobboardWorker.CannotRun?)
        /// A job's outcome waits for a quota. It frees its slot, since this worker may be the only one that can make space.
        case blocked(SavedOutcome, Job, WorkerSession)
        case unblocked
        /// A job was abandoned without running its handler.
        case abandoned
        /// The pause is over; handlers may be able to begin again.
        case pauseIsOver
        /// The worker is being shut down or was cancelled.
        case stop
        /// The time for running handlers to finish at a shutdown is over.
        case timeIsUp
        case batch(Gathering.Event)
    }

    private static let maxBlocked = 64

    /// One child task claims jobs, and one for each job or batch handles it. This loop starts them and processes their results.
    func work(in group: inout ThrowingTaskGroup<Step, any Error>) async throws {
        let slots = max(1, min(configuration.concurrency, maxClaims))
        var gathering = batching.map { Gathering($0, loop: self) }
        var handling = 0
        var blocked = 0
        var claiming = false
        var stopping = false
        var pauses = WorkerPauses()
        var retries = Self.backoff(shortest: 500, longest: 5000)
        var fatal: JobboardWorker.CannotRun?
        while !stopping || claiming || handling + blocked + (gathering?.held ?? 0) > 0 {
            let isOpen = !stopping && !pauses.isPausing
            handling += gathering?.advance(freeSlots: slots - handling, isOpen: isOpen, in: &group) ?? 0
            if isOpen, !claiming, handling < slots, case let count = gathering?.wanted ?? (slots - handling), count > 0 {
                claiming = true
                let pause = Duration.nanoseconds(retries.next())
                if gathering == nil {
                    group.addTask { try await claim(count, pauseAfterFailure: pause) }
                } else {
                    gathering?.claim(in: &group) { try await claim(count, pauseAfterFailure: pause) }
                }
            }
            guard let step = try await group.next() else { return }
            switch step {
            case .claimed(let jobs, let session):
                claiming = false
                retries.reset()
                if gathering == nil {
                    handling += jobs.count
                    for job in jobs { begin(job, session, isAbandoning: !isOpen, in: &group) }
                } else {
                    gathering?.gather(jobs, session, in: &group)
                }
            case .batch(let event): gathering?.note(event, in: &group)
            case .retryClaim: claiming = false
            case .handled(nil):
                handling -= 1
                pauses.handlerRan()
            case .abandoned: handling -= 1
            case .blocked(let outcome, let job, let session):
                handling -= 1
                blocked += 1
                // Outcomes must not pile up, and to stop claiming could keep the quota full forever.
                let failure = "quota_exceeded: the follow-ups wait for a quota, and the outcome is too large to save"
                let report: Report =
                    blocked <= max(slots, Self.maxBlocked) ? .awaitQuota(outcome) : .verdict(.abandon(failure: failure))
                configuration.isBusy(true)
                group.addTask {
                    defer { configuration.isBusy(false) }
                    await keepSending(report, of: job, session)
                    return .unblocked
                }
            case .unblocked: blocked -= 1
            case .handled(let trouble?):
                handling -= 1
                if trouble.isPassing {
                    pause(because: trouble, &pauses, in: &group)
                } else if !stopping {
                    fatal = trouble
                    stopping = true
                    stop(&group)
                }
            case .pauseIsOver:
                pauses.ended()
                configuration.isBusy(false)
            case .stop:
                stopping = true
                stop(&group)
            case .timeIsUp:
                if handling > 0, !Task.isCancelled { warnOfShortGrace() }
                group.cancelAll()
            }
        }
        if let fatal { throw fatal }
    }

    private func begin(
        _ job: Job, _ session: WorkerSession, isAbandoning: Bool, in group: inout ThrowingTaskGroup<Step, any Error>
    ) {
        configuration.isBusy(true)
        group.addTask {
            defer { configuration.isBusy(false) }
            guard isAbandoning else { return await handle(job, session) }
            await abandon(unstarted: job)
            return .abandoned
        }
    }

    private func pause(
        because trouble: JobboardWorker.CannotRun, _ pauses: inout WorkerPauses,
        in group: inout ThrowingTaskGroup<Step, any Error>
    ) {
        guard let length = pauses.begin() else { return }
        configuration.isBusy(true)
        logger.error(
            "can't run the handler; abandoned the job and backing off before the next claim",
            metadata: ["jobboard.reason": "\(trouble)", "jobboard.pause": "\(length)"])
        group.addTask {
            try? await cancelWhenGracefulShutdown { try await clock.sleep(for: length) }
            return .pauseIsOver
        }
    }

    private func stop(_ group: inout ThrowingTaskGroup<Step, any Error>) {
        isStopping.withLockedValue { $0 = true }
        switch configuration.shutdown {
        case .cancel:
            group.cancelAll()
        case .finish(let limit):
            group.addTask {
                try? await clock.sleep(for: limit)
                return .timeIsUp
            }
        }
    }

    /// The variable may have been meant for `jobboard work`, whose commands inherit it.
    private func warnOfShortGrace() {
        guard configuration.isShutdownDefault, case .finish(let grace) = configuration.shutdown,
            grace < JobboardWorker.Configuration.defaultGrace([:])
        else { return }
        logger.warning(
            "cancelling handlers early because of JOBBOARD_WORK_DRAIN; to give them more time, set the configuration's shutdown",
            metadata: ["jobboard.grace": "\(grace)"])
    }

    /// Claims once. A shutdown cancels the claim; jobs that it got all the same are returned as `claimed`.
    private func claim(_ count: Int, pauseAfterFailure pause: Duration) async throws -> Step {
        try await cancelWhenGracefulShutdown {
            guard let session = await sessions.current() else { return .retryClaim }
            do throws(JobboardError) {
                let jobs = try await claimNext(count, session.session)
                // A claim whose answer was lost may be answered again when its job is gone already.
                let owned = jobs.filter { !$0.isGone && !session.hasDisowned($0.fence ?? 0) }
                if await giveBack(owned.filter { !$0.ownerKnowsAttempts }) { throw JobboardError.olderCluster }
                return .claimed(owned.filter(\.ownerKnowsAttempts), session)
            } catch {
                if error.code == .cancelled { return .retryClaim }
                guard error.isRetriable else { throw error }
                logger.warning("claim failed, retrying", metadata: ["jobboard.error": "\(error)"])
                try? await clock.sleep(for: pause)
                return .retryClaim
            }
        }
    }

    /// For claims that don't allow attempts. Returns whether the cluster is too old for them. Otherwise the answer was a repeated
    /// one, and the claims have ended since.
    private func giveBack(_ jobs: [Job]) async -> Bool {
        var isOlder = false
        for job in jobs {
            do throws(JobboardError) {
                try await board.abandonUnstarted(
                    job.id, worker: worker, fence: job.fence, delay: nil, board: job.board, timeout: nil)
                isOlder = true
            } catch {
                if error.code == .unsupported { isOlder = true }
            }
        }
        return isOlder
    }
}
