import Jobboard
import JobboardTesting
import Logging
import ServiceLifecycle
import Testing

@Suite struct DefaultGraceTests {
    @Test(arguments: [("600s", 600), ("0s", 0), ("", 30), ("soon", 30)])
    func `the environment gives the grace period that a program leaves out`(variable: String, seconds: Int) {
        #expect(JobboardWorker.Configuration.defaultGrace(["JOBBOARD_WORK_DRAIN": variable]) == .seconds(seconds))
    }

    @Test(.timeLimit(.minutes(5)), arguments: [false, true])
    func `a worker warns if the variable for jobboard work cuts its handlers short`(isFromVariable: Bool) async throws {
        let bench = WorkflowBench { (configuration: inout JobboardWorker.Configuration) in
            configuration.shutdown = .finish(within: JobboardWorker.Configuration.defaultGrace(["JOBBOARD_WORK_DRAIN": "0s"]))
            if isFromVariable { configuration.isShutdownDefault = true }
        }
        let id = try await bench.post { [notes = bench.notes] (_: JobboardWorker.Context) -> Int in
            notes.add("begun")
            try await Task.sleep(for: .seconds(3600))
            return 0
        }
        let services = ServiceGroup(
            services: [bench.worker], logger: Logger(label: "", factory: { _ in SwiftLogNoOpLogHandler() }))
        let running = Task { try await services.run() }
        try await bench.job(id) { _ in !bench.notes.all.isEmpty }
        await services.triggerGracefulShutdown()
        try await running.value
        #expect(bench.warnings(with: "JOBBOARD_WORK_DRAIN").count == (isFromVariable ? 1 : 0))
    }
}
