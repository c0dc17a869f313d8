import Consensus
import Crypto

/// The secret that the nodes of a cluster share. It authenticates datagrams, proves the identity of both sides in a handshake
/// between nodes, and provides the keys of each stream.
///
/// Each use has its own key, derived from the secret with HKDF (RFC 5869). HKDF is fast, so it does not protect a secret that can
/// be guessed: `refusal(of:)` rejects short ones, and `fresh()` generates 256 random bits.
package struct ClusterSecret: Sendable {
    let datagramKey: DatagramKey
    private let proofKey: SymmetricKey
    private let streamKey: SymmetricKey

    package init(_ secret: String, cluster: String) {
        func derive(_ use: String) -> SymmetricKey {
            HKDF<SHA256>.deriveKey(
                inputKeyMaterial: SymmetricKey(data: Array(secret.utf8)), salt: Array("jobboard secret\0\(cluster)".utf8),
                info: Array(use.utf8), outputByteCount: 32)
        }
        datagramKey = DatagramKey(derive("datagrams"))
        proofKey = derive("proofs")
        streamKey = derive("streams")
    }

    package func code(over bytes: some Sequence<UInt8>) -> [UInt8] { datagramKey.code(over: bytes) }

    // MARK: Streams

    /// A code by which one side of a stream proves that it knows the secret, has seen both hellos, and has this role.
    func proof(by role: PeerRole, of greetings: PeerTranscript) -> [UInt8] {
        Array(HMAC<SHA256>.authenticationCode(for: greetings.text(role), using: proofKey))
    }

    /// Compares in constant time.
    func isValid(proof code: [UInt8], by role: PeerRole, of greetings: PeerTranscript) -> Bool {
        HMAC<SHA256>.isValidAuthenticationCode(code, authenticating: greetings.text(role), using: proofKey)
    }

    /// The key for the data that `sender` sends on one stream. Both hellos contain random bytes, so every stream has different
    /// keys.
    func streamKey(of sender: PeerRole, _ greetings: PeerTranscript, use: String = "") -> SymmetricKey {
        HKDF<SHA256>.deriveKey(
            inputKeyMaterial: streamKey, salt: greetings.bytes, info: Array("jobboard stream \(sender.rawValue)\(use)".utf8),
            outputByteCount: 32)
    }
}

extension ClusterSecret {
    /// The minimum length of a secret, in characters.
    package static let minimumLength = 32

    /// A new secret: 256 random bits as 64 hexadecimal digits.
    package static func fresh() -> String {
        var generator = SystemRandomNumberGenerator()
        let digits = Array("0123456789abcdef")
        return String((0..<64).map { _ in digits[Int.random(in: 0..<16, using: &generator)] })
    }

    /// Why a secret is not acceptable, as the end of a sentence that names it; nil if it is acceptable.
    static func refusal(of secret: String) -> String? {
        guard secret.count < minimumLength else { return nil }
        return "has \(secret.count) characters and needs at least \(minimumLength); generate one with 'jobboard secret new'"
    }
}

/// The two sides of a TCP connection between nodes.
enum PeerRole: String, Sendable {
    case dialer
    case acceptor

    var other: PeerRole { self == .dialer ? .acceptor : .dialer }
}

/// The SHA-256 of both hellos of a stream as they were sent, so that proofs and keys depend on every byte of them.
struct PeerTranscript: Sendable {
    let bytes: [UInt8]

    init(dialer: UnsafeRawBufferPointer, acceptor: UnsafeRawBufferPointer) {
        bytes = Array(SHA256.hash(data: dialer)) + Array(SHA256.hash(data: acceptor))
    }

    fileprivate func text(_ role: PeerRole) -> [UInt8] {
        Array("\(role.rawValue)\0".utf8) + bytes
    }
}
