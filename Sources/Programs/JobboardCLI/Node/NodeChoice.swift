import ArgumentParser
import CommandSupport
import Logging
import NodeServer

/// The value of `--node`.
enum NodeChoice: ExpressibleByArgument, Equatable {
    case id(UInt64)
    /// The node that runs on this machine.
    case auto

    /// How long a node waits for its name or address. At boot, and in a new container, they can come after the process.
    private static let addressTimeout = Duration.seconds(60)

    init?(argument: String) {
        guard let choice = argument.lowercased() == "auto" ? .auto : UInt64(argument).map(Self.id) else { return nil }
        self = choice
    }

    var defaultValueDescription: String { if case .id(let id) = self { "\(id)" } else { "auto" } }

    func node(in configuration: ClusterConfiguration) throws(ConfigurationError) -> ClusterConfiguration.Node {
        if case .id(let id) = self { try configuration.node(id) } else { try ThisMachine.current.node(in: configuration) }
    }

    /// The node, once this machine has the address that it listens on.
    func waitForNode(in configuration: ClusterConfiguration, logger: Logger) async throws -> ClusterConfiguration.Node {
        // Loopback is always there, and any other address is refused later.
        guard configuration.security.mayLeaveLoopback else { return try node(in: configuration) }
        let deadline = ContinuousClock.now + Self.addressTimeout
        var hasWarned = false
        while true {
            do throws(ConfigurationError) {
                let node = try node(in: configuration)
                try ThisMachine.checkAddress(of: node)
                return node
            } catch {
                guard error.mayPass else { throw error }
                guard .now < deadline else {
                    // systemd starts a node again after a failure, but not after a usage error.
                    throw ServiceManager.isPresent ? CommandFailure.failed(error.description) : .usage(error.description)
                }
                if !hasWarned { logger.warning("waiting up to a minute for the network", metadata: ["error.reason": "\(error)"]) }
                hasWarned = true
            }
            try await Task.sleep(for: .milliseconds(500))
        }
    }
}
