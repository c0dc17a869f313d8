package import Consensus
import BoardRules
import WireFormat

/// Opens what the sealer closed: an entry's payload, checked; nil when it is damaged.
package struct BlockDecoder: Sendable {
    package let payload: @Sendable (Entry) -> [UInt8]?

    package init(_ payload: @escaping @Sendable (Entry) -> [UInt8]?) {
        self.payload = payload
    }
}
