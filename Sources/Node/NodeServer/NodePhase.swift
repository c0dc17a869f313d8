/// What a node's process is doing, for service managers and probes.
package enum NodePhase: Sendable, Equatable, CustomStringConvertible {
    /// The data folder is locked and being read. The client and peer ports are closed.
    case reading
    /// The node needs its peers before it can take part: its log is damaged or empty.
    case repairing(waitsFor: [UInt64])
    case serving
    case stopping

    /// Whether the node answers on its client port.
    package var isListening: Bool { self != .reading && self != .stopping }

    package var description: String {
        switch self {
        case .reading: "Reading the data folder"
        case .repairing([]): "Fetching data from the other nodes"
        case .repairing(let nodes):
            "Waiting for node\(nodes.count > 1 ? "s" : "") " + nodes.map { "\($0)" }.joined(separator: ", ")
        case .serving: "Serving"
        case .stopping: "Stopping"
        }
    }
}
