import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard-lab scale session-crowd`: many workers in one process, each with a connection, a session and claims of its own. It
/// runs until it is killed.
struct SessionCrowdCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "session-crowd", abstract: "The workers of 'scale sessions'.", shouldDisplay: false)

    @Option(help: ArgumentHelp("The number of the first worker.", valueName: "number"))
    var first = 0

    @Option(help: ArgumentHelp("The number of workers.", valueName: "number"))
    var sessions: Int

    @Option(help: ArgumentHelp("Claims per worker.", valueName: "number"))
    var claims: Int

    @Option(help: ArgumentHelp("The session TTL.", valueName: "duration"))
    var ttl: Duration

    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        _ = DescriptorLimit.raise()
        let command = self
        try await withThrowingTaskGroup(of: Void.self) { group in
            for number in first..<first + sessions { group.addTask { try await command.work("worker-\(number)") } }
            try await group.waitForAll()
        }
    }

    private func work(_ who: String) async throws {
        let client = try cluster.makeClient()
        let session = try await client.openSession(worker: who, ttl: ttl, timeout: .seconds(120))
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                while true {
                    // Without a leader a heartbeat fails, and the next one may reach the new leader.
                    _ = try? await client.sendHeartbeat(of: session, timeout: ttl / 3)
                    try await Task.sleep(for: ttl / 6)
                }
            }
            var left = claims
            while left > 0 {
                left -= try await client.claimNext(worker: who, count: left, wait: .seconds(30), session: session).count
            }
            try await group.waitForAll()
        }
    }
}
