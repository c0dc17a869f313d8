package import Consensus

/// A message between nodes as it is sent, with its sender.
package struct PeerFrame: Sendable, Equatable {
    package var from: NodeID
    /// The sender has recently received datagrams from the receiver. This tells the receiver that its datagrams arrive.
    package var hearsDatagrams: Bool
    package var message: Message

    package init(from: NodeID, hearsDatagrams: Bool, message: Message) {
        self.from = from
        self.hearsDatagrams = hearsDatagrams
        self.message = message
    }
}
