import Consensus
import BoardRules
import PeerProtocol
import WireFormat

/// The attacks' messages that depend on the format of handshakes and sessions.
enum StrangerSpeech {
    /// A client's first frame, as the library sends it.
    static func hello(cluster: String) -> [UInt8] {
        ClientCodec.encode(ClientHello(cluster: cluster, node: 0, leader: nil))
    }

    /// A node's first frame to a peer. The attacker does not know the cluster's secret.
    static func peerHello(cluster: String, from: UInt64, to: UInt64, _ dice: inout SplitMix64) -> [UInt8] {
        PeerCodec.encode(
            PeerHello(
                cluster: cluster, from: NodeID(from), to: NodeID(to),
                nonce: StrangerBytes.random(PeerHello.nonceLength, &dice)))
    }

    /// A random proof instead of one made with the secret.
    static func peerProof(_ dice: inout SplitMix64) -> [UInt8] {
        PeerCodec.encode(PeerProof(code: StrangerBytes.random(32, &dice)))
    }

    /// Opens a new session with the longest allowed time to live.
    static func openSession(local: UInt64 = 1, _ dice: inout SplitMix64) -> Request {
        let token = SessionToken(high: dice.next(), low: dice.next())
        return .session(local: local, token, ttlMilliseconds: 3_600_000, resumed: false)
    }

    /// The number on its connection of the session that was opened; nil for other answers.
    static func openedSession(_ response: Response) -> UInt64? {
        if case .outcome(.sessionOpened) = response { 1 } else { nil }
    }

    /// A command in a session, which may belong to another client.
    static func command(
        _ command: Command, session: UInt64, sequence: UInt64, acknowledgedBelow: UInt64 = 1, waitMilliseconds: UInt32 = 0
    ) -> Request {
        .write(
            SessionCommand(session: session, sequence: sequence, acknowledgedBelow: acknowledgedBelow, command: command),
            Sending(term: 0, waitMilliseconds: waitMilliseconds))
    }

    /// Addresses a write to a term. Other requests stay unchanged.
    static func addressed(_ request: Request, to term: UInt64) -> Request {
        guard case .write(let call, var sending) = request, sending.term == 0 else { return request }
        sending.term = term
        return .write(call, sending)
    }
}

/// Random and mutated bytes.
enum StrangerBytes {
    static func random(_ count: Int, _ dice: inout SplitMix64) -> [UInt8] {
        (0..<count).map { _ in UInt8.random(in: 0...255, using: &dice) }
    }

    /// The same bytes with some of them changed, removed or inserted.
    static func mutated(_ bytes: [UInt8], _ dice: inout SplitMix64) -> [UInt8] {
        var bytes = bytes
        for _ in 0..<Int.random(in: 1...4, using: &dice) where !bytes.isEmpty {
            let offset = Int.random(in: 0..<bytes.count, using: &dice)
            switch UInt8.random(in: 0...5, using: &dice) {
            case 0: bytes[offset] ^= 1 << UInt8.random(in: 0...7, using: &dice)
            case 1: bytes[offset] = UInt8.random(in: 0...255, using: &dice)
            case 2: bytes.removeSubrange(offset...)
            case 3: bytes.insert(contentsOf: random(Int.random(in: 1...64, using: &dice), &dice), at: offset)
            case 4: bytes.remove(at: offset)
            default: bytes[offset] = [0, 0x7f, 0x80, 0xff].randomElement(using: &dice) ?? 0
            }
        }
        return bytes
    }
}
