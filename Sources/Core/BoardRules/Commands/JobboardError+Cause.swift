extension JobboardError {
    /// Why a client's attempt to get an answer failed. A class, so that it adds only one word to each error.
    package final class Cause: Sendable {
        package enum Kind: Sendable {
            /// Nothing listens at the address.
            case connectionRefused
            /// There is no route, the name does not resolve, or connecting timed out.
            case unreachable
            /// The node closed an established connection.
            case closed
            case reset
            case tls
            /// An HTTP server answered.
            case httpPort
            case otherCluster
            /// The node answered that it knows no leader.
            case noLeader
            case other
        }

        package let kind: Kind
        /// For people to read.
        package let text: String
        /// The address of the node; nil if the cause is not tied to one.
        package let node: String?

        package init(_ kind: Kind, _ text: String, at node: String? = nil) {
            self.kind = kind
            self.text = text
            self.node = node
        }
    }

    /// A node's answer to a caller without a token. Clients recognise it by its message, so that must not change.
    package static let tokenRequired = JobboardError(.unauthorized, "this cluster requires a token")
}
