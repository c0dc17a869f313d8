package import BoardRules

/// Why a node did not answer a request.
package enum NodeTrouble: String, Sendable {
    /// No connection can be made: the process or the machine is down, or the network is partitioned.
    case unreachable
    /// The node accepts the connection, or seems to, but does not answer in time.
    case hung = "no answer"
    /// The node closes the connection or answers with an error.
    case refused = "refuses"

    /// - Parameter error: the error of a request that was sent to this node alone.
    package init(_ error: JobboardError) {
        switch error.cause?.kind ?? .other {
        case .connectionRefused, .unreachable: self = .unreachable
        case .closed, .reset, .tls, .httpPort, .otherCluster: self = .refused
        case .noLeader, .other: self = error.code == .unavailable ? .hung : .refused
        }
    }
}
