public import Metrics

extension JobboardWorker {
    /// Reports metrics through swift-metrics. Each has the dimension `job`, the job's name:
    /// - `jobboard_worker_jobs_total`: handled jobs, with the dimension `verdict`: `consumed`, `abandoned`, `suspended` or
    ///   `failed`
    /// - `jobboard_worker_job_duration_seconds`: how long handlers ran
    /// - `jobboard_worker_jobs_running`: handlers that are running now
    public struct MetricsMiddleware: Middleware {
        private let factory: any MetricsFactory

        /// - Parameter factory: creates the metrics; by default the one that `MetricsSystem` was bootstrapped with.
        public init(factory: any MetricsFactory = MetricsSystem.factory) {
            self.factory = factory
        }

        /// Measures the handler.
        public func handle(_ context: Context, next: Handler) async throws -> Verdict {
            let job = ("job", context.job.name)
            let running = Meter(label: "jobboard_worker_jobs_running", dimensions: [job], factory: factory)
            running.increment()
            defer { running.decrement() }
            let began = ContinuousClock.now
            var word = "failed"
            defer {
                Timer(label: "jobboard_worker_job_duration_seconds", dimensions: [job], factory: factory)
                    .record(duration: ContinuousClock.now - began)
                Counter(label: "jobboard_worker_jobs_total", dimensions: [job, ("verdict", word)], factory: factory).increment()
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
    }
}
