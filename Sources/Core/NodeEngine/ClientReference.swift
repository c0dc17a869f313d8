import Consensus
import BoardRules
import WireFormat

/// One open request of one client connection.
package struct ClientReference: Hashable, Sendable {
    package var connection: UInt64
    /// The number that the client gave it.
    package var request: UInt64

    package init(connection: UInt64, request: UInt64) {
        self.connection = connection
        self.request = request
    }
}
