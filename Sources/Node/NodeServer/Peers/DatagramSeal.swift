package import Consensus
import EventLog
package import PeerProtocol
import WireFormat

/// Authenticates datagrams. A datagram consists of magic, version, cluster, sender, receiver, the sender's epoch and counter, the
/// message, and a code over all of it.
///
/// The epoch is a random number for each run of the sender, which its hellos also contain. Datagrams of an earlier run are
/// therefore ignored, even if the sender has lost its disk since.
///
/// Version 1 uses a key of the cluster secret. Version 2 uses the key that the sender's hello carried inside TLS.
///
/// Invalid datagrams are dropped and counted. Loss, repetition, reordering or replay of datagrams may cost time, never safety:
/// the consensus protocol tolerates them.
package struct DatagramSeal {
    private static let magic: UInt32 = 0x5544_424a  // "JBDU"
    private static let headerBytes = 45
    static let maximumBytes = 1200

    /// The key of version 1; nil if that is refused.
    private let shared: DatagramKey?
    private let cluster: UInt64
    private let own: NodeID
    private let epoch: UInt64
    private var counter: UInt64 = 0
    private var windows: [NodeID: ReplayWindow] = [:]
    private(set) var refused: UInt64 = 0

    package init(secret: ClusterSecret?, cluster: String, own: NodeID, epoch: UInt64) {
        shared = secret?.datagramKey
        self.cluster = BlockCodec.clusterTag(cluster)
        self.own = own
        self.epoch = epoch
    }

    package mutating func close(_ frame: PeerFrame, to peer: NodeID, key own: DatagramKey? = nil) -> [UInt8]? {
        guard let key = own ?? shared else { return nil }
        counter += 1
        var writer = ByteWriter()
        writer.u32(Self.magic)
        writer.u8(own == nil ? 1 : 2)
        writer.u64(cluster)
        writer.u64(self.own.rawValue)
        writer.u64(peer.rawValue)
        writer.u64(epoch)
        writer.u64(counter)
        writer.raw(PeerCodec.encodeBody(frame))
        guard writer.count + DatagramKey.codeBytes <= Self.maximumBytes else { return nil }
        writer.raw(key.code(over: writer.bytes))
        return writer.bytes
    }

    package enum Opened: Equatable {
        case frame(PeerFrame)
        /// Not of the epoch in the sender's last hello: the sender has just restarted, or the datagram is late.
        case otherEpoch
        case refused
    }

    /// `agreed`: the epoch in a peer's last hello; nil before the first one. `key`: the key that came with that epoch, if any.
    package mutating func open(
        _ bytes: [UInt8], agreed: (NodeID) -> UInt64?, key: (NodeID) -> DatagramKey? = { _ in nil }
    ) -> Opened {
        guard let opened = checked(bytes, agreed, key) else {
            refused += 1
            return .refused
        }
        return opened
    }

    private mutating func checked(_ bytes: [UInt8], _ agreed: (NodeID) -> UInt64?, _ key: (NodeID) -> DatagramKey?) -> Opened? {
        let end = bytes.count - DatagramKey.codeBytes
        guard end > Self.headerBytes, bytes.count <= Self.maximumBytes else { return nil }
        return bytes.withUnsafeBytes { all in
            var reader = ByteReader(UnsafeRawBufferPointer(rebasing: all[..<Self.headerBytes]))
            guard let magic = try? reader.u32(), magic == Self.magic, let version = try? reader.u8(), (1...2).contains(version),
                let cluster = try? reader.u64(), cluster == self.cluster, let from = try? reader.u64(),
                let to = try? reader.u64(), to == own.rawValue, let epoch = try? reader.u64(),
                let counter = try? reader.u64()
            else { return nil }
            let sender = NodeID(from)
            // The sender's key may not have arrived yet.
            if version == 2, agreed(sender) != epoch || key(sender) == nil { return .otherEpoch }
            guard (version == 1 ? shared : key(sender))?.isValid(bytes[end...], over: bytes[..<end]) == true else { return nil }
            guard agreed(sender) == epoch else { return .otherEpoch }
            guard windows[sender, default: ReplayWindow()].accept(epoch: epoch, counter: counter) else { return nil }
            let body = UnsafeRawBufferPointer(rebasing: all[Self.headerBytes..<end])
            // No entries travel in datagrams.
            let frame = try? PeerCodec.decodeBody(body) { _ in throw WireError("a block in a datagram") }
            return frame.flatMap { $0.from == sender ? .frame($0) : nil }
        }
    }
}
