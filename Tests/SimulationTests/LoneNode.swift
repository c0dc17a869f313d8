import Consensus
import EventLog
import BoardRules
import NodeEngine
import WireFormat

/// A cluster of one node with a disk that completes writes at once.
struct LoneNode {
    private var engine: Engine
    private var time: UInt64 = 1000
    private var number: UInt64 = 0
    /// Answers by request number.
    private var answers: [UInt64: Outcome] = [:]
    /// The last write that was not completed; only set while `isSlow`.
    private var unwritten: UInt64?
    var isSlow = false

    init() throws {
        var settings = EngineSettings(cluster: "lone", clientAddresses: [NodeID(1): "one"])
        settings.newestFormat = .newest
        let tag = BlockCodec.clusterTag("lone")
        engine = try Engine.recover(
            id: NodeID(1), voters: [NodeID(1)], settings: settings,
            log: RecoveredLog(hardState: HardState(term: 0, vote: nil), commit: 0, entries: []),
            blockEncoder: BlockEncoder { BlockCodec.seal($0, cluster: tag) },
            blockDecoder: BlockDecoder { try? BlockCodec.payload(of: $0) }, seed: 1,
            now: Moment(monotonic: 0, wall: 0)
        ) { _, _ in [] }
        step([.connectionOpened(1), .connectionOpened(2)])
        pass(milliseconds: 2000)
    }

    private var sessions: UInt64 = 0

    private mutating func step(_ inputs: [EngineInput]) {
        var inputs = inputs
        while !inputs.isEmpty {
            var effects: [EngineEffect] = []
            engine.step(inputs, at: Moment(monotonic: time, wall: 1_700_000_000_000 + time), into: &effects)
            inputs = []
            for effect in effects {
                switch effect {
                case .persist(let write): unwritten = write.number
                case .reply(let client, .outcome(let outcome)): answers[client.request] = outcome
                default: break
                }
            }
            if !isSlow, let done = unwritten {
                unwritten = nil
                inputs = [.persisted(upTo: done)]
            }
        }
    }

    mutating func pass(milliseconds: UInt64) {
        for _ in 0..<milliseconds / 10 {
            time += 10
            step([.tick])
        }
    }

    /// Sends a command and returns the request's number.
    @discardableResult
    mutating func ask(_ call: SessionCommand, wait: UInt32 = 0, on connection: UInt64 = 1, isRepeated: Bool = false) -> UInt64 {
        number += 1
        step([
            .request(ClientReference(connection: connection, request: 0), presentation(call.session, resumed: true)),
            .request(
                ClientReference(connection: connection, request: number),
                .write(call, Sending(term: engine.ledTerm, isRepeated: isRepeated, waitMilliseconds: wait))),
        ])
        return number
    }

    mutating func finishWrites() {
        isSlow = false
        step([.tick])
    }

    func answer(_ number: UInt64) -> Outcome? { answers[number] }

    /// The answer after two ticks; nil if the command has to wait longer.
    mutating func answered(_ call: SessionCommand, wait: UInt32 = 0, on connection: UInt64 = 1) -> Outcome? {
        let number = ask(call, wait: wait, on: connection)
        pass(milliseconds: 20)
        return answer(number)
    }

    /// Opens a session and returns its number, which is the same on every connection.
    mutating func session() throws -> UInt64 {
        number += 1
        sessions += 1
        step([.request(ClientReference(connection: 1, request: number), presentation(sessions, resumed: false))])
        guard case .sessionOpened? = answers[number] else { throw JobboardError(.internal, "no session was opened") }
        return sessions
    }

    private func presentation(_ session: UInt64, resumed: Bool) -> Request {
        .session(local: session, SessionToken(high: 7, low: session), ttlMilliseconds: 60_000, resumed: resumed)
    }
}
