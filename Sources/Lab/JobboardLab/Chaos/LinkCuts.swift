/// The packets that are dropped between nodes and clients. A pure value.
///
/// A party is a node, by its number, or `clients`: the harness, where all clients run.
struct LinkCuts: Equatable, Sendable {
    enum Traffic: String, Sendable {
        case all
        /// Only UDP.
        case datagrams = "UDP"
        /// Only TCP.
        case streams = "TCP"
    }

    /// Packets from `from` to `to` are lost.
    struct Cut: Hashable, Sendable {
        var from: Int
        var to: Int
        var traffic: Traffic = .all
    }

    static let clients = 0

    private(set) var cuts: Set<Cut> = []

    /// Drops all packets in one direction.
    mutating func cut(from: Int, to: Int, _ traffic: Traffic = .all) {
        precondition(from != to, "a party can't be cut off from itself")
        cuts.insert(Cut(from: from, to: to, traffic: traffic))
    }

    mutating func cutBothWays(_ one: Int, _ other: Int, _ traffic: Traffic = .all) {
        cut(from: one, to: other, traffic)
        cut(from: other, to: one, traffic)
    }

    /// Whether two parties can still replicate in both directions. Streams can replace datagrams, but not the other way round.
    private func isLinked(_ one: Int, _ other: Int) -> Bool {
        !cuts.contains { cut in
            cut.traffic != .datagrams && [cut.from, cut.to].sorted() == [min(one, other), max(one, other)]
        }
    }

    /// Whether more than half of all nodes are running and connected to each other, and clients reach every running node. If
    /// clients can't reach the leader, writes fail although the nodes have a quorum, and the leader does not step down.
    /// - Parameter up: the running nodes.
    func hasConnectedMajority(of nodes: Int, up: Set<Int>) -> Bool {
        guard up.allSatisfy({ isLinked($0, Self.clients) }) else { return false }
        let able = up.sorted()
        return (0..<1 << able.count).contains { choice in
            let chosen = able.indices.filter { choice >> $0 & 1 == 1 }.map { able[$0] }
            guard chosen.count > nodes / 2 else { return false }
            return chosen.allSatisfy { one in chosen.allSatisfy { one == $0 || isLinked(one, $0) } }
        }
    }

    /// The nftables rules of one party's packet filter.
    func rules(of party: Int, address: (Int) -> String) -> String {
        var text = "table ip chaos\ndelete table ip chaos\ntable ip chaos {\n  chain in {\n"
        text += "    type filter hook input priority 0; policy accept;\n"
        for cut in cuts.sorted(by: { ($0.from, $0.traffic.rawValue) < ($1.from, $1.traffic.rawValue) }) where cut.to == party {
            let kind =
                switch cut.traffic {
                case .all: ""
                case .datagrams: " ip protocol udp"
                case .streams: " ip protocol tcp"
                }
            text += "    ip saddr \(address(cut.from))\(kind) drop\n"
        }
        return text + "  }\n}\n"
    }
}
