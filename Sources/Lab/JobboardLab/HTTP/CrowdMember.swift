import NIOHTTP1

/// A client with one connection. If that is lost, or a node can't serve it, it goes to the next node after a moment.
final class CrowdMember<Talk: CrowdTalk> {
    private static var pause: Duration { .milliseconds(300) }

    private(set) var talk: Talk
    private(set) var connection: RawConnection?
    private var moves = 0
    private var decoder = ResponseDecoder()
    private var node: Int
    private var due = ContinuousClock.now

    init(_ talk: Talk, node: Int) {
        self.talk = talk
        self.node = node
    }

    /// - Parameters:
    ///   - ports: of the nodes.
    ///   - source: the last byte of its own address.
    func connectIfDue(_ ports: [Int], from source: UInt8) {
        guard connection == nil, .now >= due else { return }
        connection = RawConnection(to: ports[node % ports.count], from: source)
        decoder = ResponseDecoder()
        due = .now + Self.pause
        ask()
    }

    private func ask() {
        decoder.expectResponse()
        connection?.send(Array(talk.request.utf8))
    }

    func read() {
        guard let connection else { return }
        connection.pump()
        connection.read(isKept: true)
        let isHTTP = decoder.add(connection.takeReceived())
        while let part = decoder.next() {
            switch talk.take(part) {
            case .goOn: break
            case .ask: ask()
            case .moveOn: return moveOn()
            }
        }
        if connection.isClosed || !isHTTP { moveOn() }
    }

    /// How often it had to connect again since the last call.
    func takeMoves() -> Int {
        defer { moves = 0 }
        return moves
    }

    func change<Result>(_ body: (inout Talk) -> Result) -> Result { body(&talk) }

    private func moveOn() {
        connection?.close()
        connection = nil
        node += 1
        moves += 1
        due = .now + Self.pause
    }
}

/// What a member of the crowd does after a piece of an answer.
enum CrowdReaction: Equatable {
    case goOn
    /// Sends its next request on the same connection.
    case ask
    /// Connects to the next node, and asks there.
    case moveOn
}

/// What a member of the crowd asks, and what it makes of the answers.
protocol CrowdTalk {
    /// The request that it makes now, as the text of HTTP.
    var request: String { get }
    mutating func take(_ part: HTTPClientResponsePart) -> CrowdReaction
}
