import Consensus

/// The nodes in the cluster file, whether or not they are members. The dictionaries' order never matters.
struct NodeListing: Sendable {
    /// A node that waits asks five times as often.
    private static let timeout: UInt64 = 1000

    /// "host:port" for clients.
    var addresses: [NodeID: String] = [:] {
        didSet { requests = requests.filter { addresses[$0.key] != nil } }
    }
    /// The members without an address that operators were told about.
    var reportedUnlisted: [NodeID] = []
    /// Each node's last request for the log's end. A node that waits to be added sends nothing else.
    private var requests: [NodeID: (nonce: UInt32, at: UInt64)] = [:]

    mutating func asked(by node: NodeID, nonce: UInt32, now: UInt64) {
        if addresses[node] != nil { requests[node] = (nonce, now) }
    }

    /// Nil unless the node is running and waits.
    func learner(_ node: NodeID, now: UInt64) -> Configuration.Learner? {
        requests[node].flatMap { now - $0.at <= Self.timeout ? Configuration.Learner(id: node, nonce: $0.nonce) : nil }
    }
}
