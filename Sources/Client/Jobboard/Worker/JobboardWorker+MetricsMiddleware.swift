public import Metrics

extension JobboardWorker {
    /// Reports metrics through swift-metrics. Each has the dimension `job`, the job's name:
    /// - `jobboard_worker_jobs_total`: handled jobs, with the dimension `verdict`: `consumed`, `abandoned`, `suspended` or
    ///   `failed`
    /// - `jobboard_worker_job_duration_seconds`: how long handlers ran
    /// - `jobboard_worker_jobs_running`: handlers that are running now
    public struct MetricsMiddleware: Middleware {
        private typealias Run = (running: Meter, began: ContinuousClock.Instant)

        private let factory: any MetricsFactory

        /// - Parameter factory: creates the metrics; by default the one that `MetricsSystem` was bootstrapped with.
        public init(factory: any MetricsFactory = MetricsSystem.factory) {
            self.factory = factory
        }

        /// Measures the handler.
        public func handle(_ context: Context, next: Handler) async throws -> Verdict {
            let run = begin(context.job.name)
            var word = "failed"
            defer {
                end(run, context.job.name)
                count(1, context.job.name, as: word)
            }
            let verdict: Verdict
            do {
                verdict = try await next(context)
            } catch let suspend as Suspend {
                word = "suspended"
                throw suspend
            }
            switch verdict {
            case .consume: word = "consumed"
            case .abandon(_, failure: nil): word = "abandoned"
            case .abandon: break
            }
            return verdict
        }

        /// Measures the handler once, and counts each job.
        public func handleBatch(_ context: BatchContext, next: BatchHandler) async throws -> [BatchOutcome] {
            let name = context.jobs[0].name
            let run = begin(name)
            var consumed = 0
            defer {
                end(run, name)
                count(consumed, name, as: "consumed")
                count(context.jobs.count - consumed, name, as: "failed")
            }
            let outcomes = try await next(context)
            for case .success in outcomes { consumed += 1 }
            return outcomes
        }

        private func begin(_ name: String) -> Run {
            let running = Meter(label: "jobboard_worker_jobs_running", dimensions: [("job", name)], factory: factory)
            running.increment()
            return (running, .now)
        }

        private func end(_ run: Run, _ name: String) {
            Timer(label: "jobboard_worker_job_duration_seconds", dimensions: [("job", name)], factory: factory)
                .record(duration: ContinuousClock.now - run.began)
            run.running.decrement()
        }

        private func count(_ jobs: Int, _ name: String, as verdict: String) {
            guard jobs > 0 else { return }
            Counter(label: "jobboard_worker_jobs_total", dimensions: [("job", name), ("verdict", verdict)], factory: factory)
                .increment(by: jobs)
        }
    }
}
