/// The known nodes, the presumed leader, and which node to try next.
package struct NodeDirectory: Sendable {
    /// How long to ignore hints that name a node we just failed to reach: followers name a dead leader until they have elected
    /// another.
    package static let distrust: Int64 = .milliseconds(250)
    /// How long a node that hangs is passed over.
    private static let avoidance: Int64 = .milliseconds(3000)
    /// An attempt to connect that fails after this time was not refused, but ran into a timeout.
    private static let slowFailure: Int64 = .milliseconds(500)
    /// Nodes that other nodes name are added to those that the user named, up to this many in all.
    private static let most = 32

    private var known: [String]
    /// The first this many were named by the user.
    private let given: Int
    private var next: Int
    private let start: Int
    private var leader: String?
    private var distrusted: (node: String, until: Moment)?
    /// A node that took a connection and then said nothing. Each attempt there costs a whole timeout.
    private var silent: (node: String, until: Moment)?
    /// The node with which the last handshake was completed, and when.
    private var lastReached: (node: String, at: Moment)?
    /// A node that others named as the leader, and how often in a row no connection to it came about.
    private var missed: (leader: String, count: Int)?
    /// By node: how many handshakes in a row have timed out, up to 3.
    private var slowHandshakes: [String: Int] = [:]
    /// An address that is no member's, through which the client has reached a leader that it can't connect to. The other
    /// members are most likely out of reach too, so the client keeps to it until it fails several times in a row.
    private(set) var balancer: String?
    private var balancerFailures = 0

    /// - Parameter start: the index of the first node to try. Random, so that clients don't all start with the same node.
    package init(nodes: [String], start: Int) {
        precondition(!nodes.isEmpty, "a directory of no nodes")
        known = nodes
        given = nodes.count
        next = start % nodes.count
        self.start = start
    }

    /// The number of nodes to try before a pause.
    package var count: Int { known.count }

    /// All other nodes that are known.
    func nodes(except node: String) -> [String] { known.filter { $0 != node } }

    /// The node to connect to: the leader if we know one, else the next in turn.
    package mutating func choose() -> String {
        if let address = balancer ?? leader { return address }
        defer { next = (next + 1) % known.count }
        return known[next]
    }

    /// Whether to follow a hint that `address` leads.
    package func trusts(_ address: String, now: Moment) -> Bool {
        guard let distrusted, distrusted.node == address else { return true }
        return distrusted.until <= now
    }

    /// Records a hint that `address` leads.
    package mutating func learned(leader address: String) {
        leader = address
        if balancer != nil { missed = (address, 2) }
        if !known.contains(address), known.count < Self.most { known.append(address) }
    }

    /// A node has named the voters. Clients add them in different orders, so that they don't all go to the same one when their
    /// node is gone. Only the leader's list is certainly current, so only that makes the client forget learned addresses.
    package mutating func learned(members: [String], fromLeader: Bool = false) {
        if fromLeader, !members.isEmpty {
            let upcoming = known[next]
            known = known.prefix(given) + known.dropFirst(given).filter { members.contains($0) || $0 == leader }
            next = known.firstIndex(of: upcoming) ?? 0
        }
        for offset in members.indices where known.count < Self.most {
            let member = members[(start + offset) % members.count]
            if !known.contains(member) { known.append(member) }
        }
    }

    /// The leader to which other nodes are asked to relay. One quick failure is not enough: it happens in every fail-over.
    package var unreachableLeader: String? { missed.flatMap { $0.count >= 2 ? $0.leader : nil } }

    /// No connection to the node came about, or no handshake. To be called before `failed`.
    package mutating func missed(_ node: String, now: Moment) {
        guard node == leader else { return }
        missed = (node, missed.map { $0.leader == node ? $0.count + 1 : 1 } ?? 1)
        // Packets to the leader are dropped. Another attempt would take as long, and so may those at other nodes.
        guard let lastReached, lastReached.at.adding(Self.slowFailure) <= now, lastReached.node != node else { return }
        missed = (node, 2)
        next = known.firstIndex(of: lastReached.node) ?? next
    }

    /// The node closed the connection during the handshake, as one does that can't reach the leader either. Without a relay the
    /// next one still answers stale reads.
    package mutating func hungUp(_ node: String) {
        if node != missed?.leader, node != balancer { missed?.count = 1 }
    }

    /// The node has completed a handshake and named a leader. If that is another one, the old one gets a new chance later.
    package mutating func reached(_ node: String, naming leader: String?, now: Moment) {
        lastReached = (node, now)
        guard node != balancer else {
            missed = leader.map { ($0, 2) } ?? missed
            return
        }
        if missed?.leader == node || leader != nil && leader != missed?.leader { missed = nil }
    }

    /// To be called after `reached`.
    mutating func noteBalancer(_ node: String, members: [String]) {
        guard unreachableLeader != nil, !members.isEmpty, !members.contains(node) else { return }
        balancer = node
        balancerFailures = 0
    }

    func hasSilentNode(now: Moment) -> Bool { silent.map { now < $0.until } ?? false }

    /// The node could not be reached, stopped answering, or can't serve requests.
    package mutating func failed(_ node: String, now: Moment) {
        if leader == node { leader = nil }
        if balancer == node {
            balancerFailures += 1
            if balancerFailures > 8 { balancer = nil }
        }
        distrusted = (node, now.adding(Self.distrust))
        // Don't try the same node next.
        if known[next] == node { next = (next + 1) % known.count }
        if let silent, now < silent.until, known[next] == silent.node { next = (next + 1) % known.count }
    }

    /// The timeout doubles with each handshake that exceeds it. Otherwise, when thousands of clients queue at a node, each would
    /// give up before its turn and queue again, and none would ever get through.
    package func handshakeDeadline(at node: String, timeout: Int64, now: Moment) -> Moment {
        (0..<1 << slowHandshakes[node, default: 0]).reduce(now) { end, _ in end.adding(timeout) }
    }

    package mutating func handshakeTimedOut(at node: String) {
        if known.contains(node) { slowHandshakes[node] = min(3, slowHandshakes[node, default: 0] + 1) }
    }

    /// Only the leader is still worth a long wait: any other node that is slow may just hang.
    package mutating func handshakeSucceeded(at node: String, naming leader: String?) {
        slowHandshakes = slowHandshakes.filter { $0.key == leader && $0.key != node }
    }

    /// The node hangs. For a while it is tried only if another node names it as the leader. To be called before `failed`.
    package mutating func fellSilent(_ node: String, now: Moment) { silent = (node, now.adding(Self.avoidance)) }
}
