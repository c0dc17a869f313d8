import ArgumentParser
import BoardRules
import CommandSupport
import Foundation
import Jobboard
import Logging
import ServiceLifecycle
import UnixSignals

/// `jobboard-lab driver`: the Swift library's driver for Tests/Conformance, whose README describes the protocol.
struct DriverCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "driver", abstract: "The Swift library's driver for the conformance suite.", shouldDisplay: false)

    @Argument var board: String

    func run() async throws {
        let environment = ProcessInfo.processInfo.environment.filter { !$0.value.isEmpty }
        let client = try ClusterOptions.makeClient(
            ClusterOptions.split(environment["JOBBOARD_NODES"] ?? ClusterOptions.defaultNode), board: board,
            timeout: .milliseconds(environment["DRIVER_TIMEOUT_MS"].flatMap { Int($0) } ?? 10_000),
            credentials: try ClientCredentials(
                caFile: environment["JOBBOARD_TLS_CA"], tokenFile: environment["JOBBOARD_TOKEN_FILE"]))
        let logger = Logger(label: "driver", factory: { StreamLogHandler.standardError(label: $0) })
        let (workers, start) = AsyncStream.makeStream(of: JobboardWorker.self)
        let requests = DriverRequests(client: client, logger: logger, workers: start)
        // They stop in reverse order, so that the harness can still open the gates of a stopping worker.
        let services: [ServiceGroupConfiguration.ServiceConfiguration] = [
            .init(service: Reading(requests: requests), successTerminationBehavior: .gracefullyShutdownGroup),
            .init(service: Working(workers: workers)),
        ]
        var failure: (any Error)?
        do {
            try await ServiceGroup(configuration: .init(services: services, gracefulShutdownSignals: [.sigterm], logger: logger))
                .run()
        } catch {
            failure = error
        }
        await client.shutdown()
        guard let failure else { return }
        try DriverValue.print(["event": .text("worker_failed"), "error": DriverRequests.describe(failure)])
        throw ExitCode(1)
    }

    /// Runs the worker that a request starts.
    private struct Working: Service {
        let workers: AsyncStream<JobboardWorker>

        func run() async throws {
            for await worker in workers.cancelOnGracefulShutdown() { return try await worker.run() }
        }
    }

    /// Answers the lines of standard input, until that ends or the driver is stopped.
    private struct Reading: Service {
        let requests: DriverRequests

        func run() async throws {
            let (lines, input) = AsyncStream.makeStream(of: String.self)
            Thread.detachNewThread {
                while let line = readLine() { input.yield(line) }
                input.finish()
            }
            try await withThrowingDiscardingTaskGroup { group in
                for await line in lines.cancelOnGracefulShutdown() { group.addTask { try await requests.answer(line) } }
            }
        }
    }
}
