import CommandSupport
import Foundation
import ProcessHarness

/// A private network: each node has a network namespace of its own, a bridge in this process's namespace connects them, and each
/// receiver has a packet filter.
///
/// Needs private mount and network namespaces (`ChaosEnclosure`), and disappears with them.
struct ChaosNetwork: Sendable {
    private static let bridge = "chaos"

    private let nodes: Int
    private let folder: String

    /// Creates the network.
    /// - Parameter folder: for the packet filters' rules.
    init(nodes: Int, folder: String) throws(CommandFailure) {
        self.nodes = nodes
        self.folder = folder
        // Named namespaces are files in /run/netns, so mount a private /run.
        try run(["mount", "-t", "tmpfs", "-o", "size=1m", "chaos-run", "/run"])
        try run(["ip", "link", "set", "lo", "up"])
        try run(["ip", "link", "add", Self.bridge, "type", "bridge"])
        try run(["ip", "address", "add", "\(address(of: LinkCuts.clients))/24", "dev", Self.bridge])
        try run(["ip", "link", "set", Self.bridge, "up"])
        for node in 1...nodes { try join(node) }
    }

    private func join(_ node: Int) throws(CommandFailure) {
        let space = Self.space(of: node)
        let outer = "node\(node)"
        try run(["ip", "netns", "add", space])
        try run(["ip", "link", "add", outer, "type", "veth", "peer", "name", "eth0", "netns", space])
        try run(["ip", "link", "set", outer, "master", Self.bridge, "up"])
        try run(["ip", "-n", space, "address", "add", "\(address(of: node))/24", "dev", "eth0"])
        try run(["ip", "-n", space, "link", "set", "lo", "up"])
        try run(["ip", "-n", space, "link", "set", "eth0", "up"])
        // After a process dies, the kernel keeps telling its peers that their connections are closed. A machine that loses power
        // doesn't, so stop after two tries.
        try run(wrapper(ofNode: node) + ["sh", "-c", "echo 1 >/proc/sys/net/ipv4/tcp_orphan_retries"])
    }

    private static func space(of node: Int) -> String { "node-\(node)" }

    /// The address of a node or of the clients.
    func address(of party: Int) -> String {
        "10.203.7.\(party == LinkCuts.clients ? 254 : party)"
    }

    /// The prefix of a command that runs it in the node's namespace.
    func wrapper(ofNode node: Int) -> [String] {
        node == LinkCuts.clients ? [] : ["nsenter", "--net=/run/netns/\(Self.space(of: node))"]
    }

    /// Drops exactly these packets from now on.
    func apply(_ cuts: LinkCuts) throws(CommandFailure) {
        for party in 0...nodes {
            let file = "\(folder)/filter-\(party).nft"
            let text = Data(cuts.rules(of: party, address: address(of:)).utf8)
            guard FileManager.default.createFile(atPath: file, contents: text) else { throw .failed("can't write \(file)") }
            try run(wrapper(ofNode: party) + ["nft", "-f", file])
        }
    }

    private func run(_ command: [String]) throws(CommandFailure) {
        try FinishedCommand.succeed(command)
    }
}
