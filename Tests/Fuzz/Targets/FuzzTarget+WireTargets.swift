import PeerProtocol
import WireFormat

extension FuzzTarget {
    static let commands = recoding("commands", Recoding.commands)
    static let requests = recoding("requests", Recoding.request)
    static let responses = recoding("responses", Recoding.response)
    static let peers = recoding("peers", Recoding.peer)
    static let transfers = recoding("transfers", Recoding.transfer)
    /// A client's hello, a peer's hello and a peer's proof, which differ in their first bytes.
    static let greetings = recoding(
        "greetings", maximumBytes: 512, Recoding.clientHello, Recoding.peerHello, Recoding.peerProof)

    /// What the extensions of a peer's hello say.
    static let peerFacts = FuzzTarget("peer-facts", maximumBytes: 1024) { bytes in
        guard let facts = try? PeerFacts(bytes.withUnsafeBytes { try PeerCodec.decodeHello($0) }.extensions) else { return }
        hold((try? PeerFacts(facts.extensions)) == facts, "\(facts) changes in a round trip")
    }

    private static func recoding(
        _ name: String, maximumBytes: Int = 4096, _ ways: (@Sendable (UnsafeRawBufferPointer) throws -> [UInt8])...
    ) -> FuzzTarget {
        FuzzTarget(name, maximumBytes: maximumBytes) { bytes in
            for recode in ways {
                do {
                    let again = try bytes.withUnsafeBytes { try recode($0) }
                    hold(again == bytes, "\(bytes) is encoded again as \(again)")
                } catch {
                    hold(error is WireError, "\(error) instead of a wire error")
                }
            }
        }
    }
}
