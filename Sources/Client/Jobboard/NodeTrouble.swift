package import BoardRules
import Transport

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
        if ConnectionTrouble.unreachable.contains(where: { error.message.contains($0) }) {
            self = .unreachable
        } else if error.code != .unavailable
            || (ConnectionTrouble.ended + [MisdirectedHTTP.serverFound]).contains(where: { error.message.contains($0) })
        {
            self = .refused
        } else {
            self = .hung
        }
    }
}
