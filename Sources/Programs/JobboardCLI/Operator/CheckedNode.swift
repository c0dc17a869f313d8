import ArgumentParser
import CommandSupport
import NodeServer

/// The options of the checks that are about one node.
struct CheckedNode: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The cluster file. Default: \(InstalledCluster.file) if it exists, else the settings of a plain 'jobboard serve'.",
            valueName: "file", variable: "JOBBOARD_CONFIG"), completion: .file())
    var config: String?

    @Option(help: ArgumentHelp("The node to check.", valueName: "id|auto", variable: "JOBBOARD_NODE"))
    var node = NodeChoice.auto

    @Option(help: ArgumentHelp("How long to wait for the answer.", valueName: "duration", variable: "JOBBOARD_TIMEOUT"))
    var timeout: Duration = .seconds(10)

    func validate() throws {
        if timeout <= .zero { throw ValidationError("--timeout must be greater than 0") }
    }

    func clusterFile() throws -> ClusterConfiguration {
        try config.map(ClusterConfiguration.load) ?? InstalledCluster.load() ?? .singleNode()
    }

    func node(in configuration: ClusterConfiguration) throws -> ClusterConfiguration.Node {
        var chosen = try node.node(in: configuration)
        // The address that another machine's node listens on, such as 0.0.0.0, does not lead there.
        if chosen.listen != nil, !ThisMachine.current.nodes(in: configuration).contains(chosen) { chosen.listen = nil }
        return chosen
    }
}
