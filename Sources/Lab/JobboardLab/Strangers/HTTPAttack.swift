import Consensus
import NIOHTTP1
import Transport

/// Requests of HTTP that cost a node more than they cost the sender: JSON that is malformed, deeply nested or as large as it
/// may be, bodies without an end, and heads that arrive a byte at a time. Also silent connections, and large answers and
/// streams of all events that are never read.
final class HTTPAttack: Attack {
    private static let longestAnswer: Duration = .seconds(5)
    private static let maxOpen = 200
    private static let maxSlow = 200

    private(set) var tally = AttackTally()
    private let ports: [Int]
    private let tls: TLSDialer?
    private var dice: SplitMix64
    private var open: [(connection: RawConnection, decoder: ResponseDecoder, since: ContinuousClock.Instant)] = []
    private var slow: [RawConnection] = []
    private var smallPace: AttackPace
    private var largePace: AttackPace
    private var slowPace: AttackPace
    private var bytePace: AttackPace
    private let crowds: [DeafCrowd]
    /// Posts large jobs, so that there is something to list.
    private let filler: ProducerAttack
    // Made once, since the attack would otherwise mostly measure itself.
    private let small: [[UInt8]]
    private let large: [[UInt8]]

    init(_ scene: AttackScene, _ dice: SplitMix64) {
        let ports = scene.targets.compactMap(\.httpPort)
        self.ports = ports
        tls = scene.tls
        var seeds = dice
        filler = ProducerAttack(scene, SplitMix64(seed: UInt64.random(in: 0 ... .max, using: &seeds)), totalBytes: 8 << 20)
        let unread = [
            Self.get("/v1/boards/\(ProducerAttack.board)/jobs?limit=1000", accepting: "application/json"),
            Self.get("/v1/events?from=0", accepting: "text/event-stream"),
        ]
        // The silent ones all go to one node, to be more than it has descriptors. The other nodes have room for requests.
        crowds = [
            DeafCrowd(scene, ports: Array(ports.prefix(1)), size: scene.descriptors / 6, perSecond: 1000),
            DeafCrowd(scene, ports: Array(ports.dropFirst()), size: scene.descriptors / 32, perSecond: 30, requests: unread),
        ]
        self.dice = dice
        smallPace = AttackPace(500, scene)
        largePace = AttackPace(10, scene)
        slowPace = AttackPace(50, scene)
        bytePace = AttackPace(1, scene)
        small = [
            Self.post("{\"name\":"), Self.post("{\"name\":\"a\",\"name\":\"b\"}"), Self.post("{\"name\":1e999,\"details\":[}"),
            Self.post(String(repeating: "[", count: 10_000)), Self.post(String(repeating: "{\"a\":", count: 10_000)),
        ]
        let long = 5 << 20 - 100
        large = [
            Self.post(String(repeating: "[", count: long)),
            Self.post("{\"name\":\"" + String(repeating: "\\u0041", count: long / 6 - 10) + "\"}"),
            Self.post("[" + String(repeating: "{},", count: long / 3 - 10) + "{}]"),
            Self.post(String(repeating: "x", count: 1 << 20), length: 1 << 40),
        ]
    }

    private static func get(_ path: String, accepting type: String) -> [UInt8] {
        Array("GET \(path) HTTP/1.1\r\nHost: localhost\r\nAccept: \(type)\r\n\r\n".utf8)
    }

    private static func post(_ body: String, length: Int? = nil) -> [UInt8] {
        Array(
            ("POST /v1/boards/flood/jobs HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                + "Content-Length: \(length ?? body.utf8.count)\r\n\r\n\(body)").utf8)
    }

    func step() {
        guard !ports.isEmpty else { return }
        if !filler.isDone { filler.step() }
        for crowd in crowds { crowd.step(&tally) }
        for _ in 0..<smallPace.due() { send(small.randomElement(using: &dice) ?? []) }
        for _ in 0..<largePace.due() { send(large.randomElement(using: &dice) ?? []) }
        for _ in 0..<min(slowPace.due(), Self.maxSlow - slow.count) {
            if let connection = connect() { slow.append(connection) }
        }
        if bytePace.due() > 0 { drip() }
        for offset in open.indices { listen(offset) }
        open.removeAll { $0.connection.isClosed }
    }

    private func connect() -> RawConnection? {
        tally.connections += 1
        return RawConnection(to: ports[tally.connections % ports.count], from: UInt8.random(in: 60...70, using: &dice), tls: tls)
    }

    private func send(_ request: [UInt8]) {
        guard open.count < Self.maxOpen, let connection = connect() else { return }
        connection.send(request)
        tally.sent += 1
        tally.sentBytes += request.count
        let decoder = ResponseDecoder()
        decoder.expectResponse()
        open.append((connection, decoder, .now))
    }

    private func drip() {
        let head = Array("GET /v1/boards?limit=1".utf8)
        for connection in slow {
            connection.send([head.randomElement(using: &dice) ?? head[0]])
            connection.read(isKept: false)
        }
        tally.sentBytes += slow.count
        let before = slow.count
        slow.removeAll { $0.isClosed }
        tally.closed += before - slow.count
    }

    private func listen(_ offset: Int) {
        let connection = open[offset].connection
        connection.pump()
        connection.read(isKept: true)
        _ = open[offset].decoder.add(connection.takeReceived())
        if case .head(let head)? = open[offset].decoder.next() {
            if head.status.code < 400 { tally.answered += 1 } else { tally.refused += 1 }
            connection.close()
        } else if connection.isClosed {
            tally.closed += 1
        } else if .now - open[offset].since > Self.longestAnswer {
            connection.close()
        }
    }
}
