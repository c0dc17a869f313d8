import Consensus
import BoardRules
import WireFormat

/// The two ways between nodes.
package enum PeerChannel: Sendable, Equatable {
    /// UDP: no queue, no order, may be lost.
    case datagram
    /// TCP: in order, or broken.
    case stream
}
