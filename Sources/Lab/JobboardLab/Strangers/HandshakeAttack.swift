import BoardRules
import Primitives
import Transport
import TransportTLS
import WireFormat

/// Makes nodes compute TLS handshakes that lead nowhere, on all their ports.
final class HandshakeAttack: Attack {
    private(set) var tally = AttackTally()
    private let scene: AttackScene
    private let tls: TLSDialer
    private var dice: SplitMix64
    private var pace: AttackPace
    private var open: [(connection: RawConnection, since: ContinuousClock.Instant)] = []
    /// Replayed, which costs the node a signature and the attacker nothing.
    private let recordedHello: [UInt8]

    init(_ scene: AttackScene, _ dice: SplitMix64, tls: TLSDialer) {
        self.scene = scene
        self.dice = dice
        self.tls = tls
        pace = AttackPace(1000, scene)
        let recorder = try? MemoryTLS(tls)
        recordedHello = recorder?.takeOutput() ?? []
        recorder?.close()
    }

    func step() {
        for _ in 0..<min(pace.due(), scene.descriptors / 8 - open.count) { begin() }
        for (connection, since) in open {
            connection.pump()
            connection.read(isKept: false)
            if connection.isClosed { tally.closed += 1 } else if .now - since > .milliseconds(500) { connection.reset() }
        }
        open.removeAll { $0.connection.isClosed }
    }

    private func begin() {
        let target = scene.targets[tally.connections % scene.targets.count]
        let port = [target.clientPort, target.peerPort, target.httpPort ?? target.clientPort].randomElement(using: &dice) ?? 0
        let kind = Int.random(in: 0..<8, using: &dice)
        guard let connection = RawConnection(to: port, from: UInt8.random(in: 80...90, using: &dice), tls: kind == 0 ? tls : nil)
        else { return }
        let token = try? JobboardToken("wrong-\(dice.next())")
        let bytes =
            switch kind {
            case 0 where port == target.httpPort:
                Array("GET /v1/boards HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer \(token?.secret ?? "")\r\n\r\n".utf8)
            case 0: ClientCodec.encode(ClientHello(cluster: scene.cluster, unreachable: nil).with(token))
            case 1: Array(recordedHello.prefix(Int.random(in: 1...max(1, recordedHello.count), using: &dice)))
            case 2: recordedHello + [0x17, 3, 3, 0x40, 0] + (0..<4096).map { _ in UInt8.random(in: 0...255, using: &dice) }
            default: recordedHello
            }
        connection.send(bytes)
        tally.connections += 1
        tally.sent += 1
        tally.sentBytes += bytes.count
        open.append((connection, .now))
    }
}
