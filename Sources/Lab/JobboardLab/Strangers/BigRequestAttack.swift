import Consensus
import BoardRules
import WireFormat

/// Requests of the largest allowed size: long lists of states and priorities, long names, and texts of several megabytes.
final class BigRequestAttack: Attack {
    private static let together = 11

    private(set) var tally = AttackTally()
    private let crowd: AttackCrowd
    private var pace: AttackPace
    private var round = 0
    /// Encoded once, since the attack would otherwise mostly measure itself.
    private lazy var frames = (0..<4).map(frame)

    init(_ scene: AttackScene, _ dice: SplitMix64) {
        crowd = AttackCrowd(scene, size: Self.together, source: 50)
        pace = AttackPace(1, scene)
    }

    func step() {
        crowd.refill(&tally)
        for member in crowd.members { member.read(&tally) }
        guard crowd.members.count == Self.together, pace.due() > 0 else { return }
        round += 1
        // Send on all connections at once, so that the total size counts, not only that of a single request.
        for (offset, member) in crowd.members.enumerated() where !member.connection.hasUnsent {
            member.send(frames[(round + offset / 6) % frames.count], &tally)
        }
    }

    private func frame(_ kind: Int) -> [UInt8] {
        switch kind {
        case 0: Self.states(5 << 20)
        case 1: Self.priorities(5 << 20)
        case 2:
            request(.read(.count(board: String(repeating: "b", count: 5 << 20), state: nil), fresh: true))
        default:
            request(
                StrangerSpeech.command(
                    .abandon(
                        ClaimCredential(board: "b", job: JobID(high: 1, low: 1), who: "stranger"), delayMilliseconds: nil,
                        failure: String(repeating: "f", count: 5 << 20)),
                    session: 1, sequence: 1))
        }
    }

    private func request(_ request: Request) -> [UInt8] {
        var bytes: [UInt8] = []
        ClientCodec.append(request, number: 1, to: &bytes)
        return bytes
    }

    /// A listing with `count` states, encoded as a list with its length. Where the format has a set instead, the node must reject
    /// these bytes.
    static func states(_ count: Int) -> [UInt8] {
        long(request: .read(.jobs(JobsQuery(board: ProducerAttack.board)), fresh: false), at: ProducerAttack.board, count)
    }

    /// A claim with `count` priorities, encoded in the same way.
    static func priorities(_ count: Int) -> [UInt8] {
        let claim = ClaimNext(board: ProducerAttack.board, who: ProducerAttack.board)
        return long(
            request: StrangerSpeech.command(.claimNext(claim), session: 1, sequence: 1, waitMilliseconds: 1000),
            at: ProducerAttack.board, count)
    }

    /// Replaces the empty list after `text` by a list of `count` zeros. The encoder itself can't produce lists above their limit.
    private static func long(request: Request, at text: String, _ count: Int) -> [UInt8] {
        var bytes: [UInt8] = []
        ClientCodec.append(request, number: 1, to: &bytes)
        var body = Array(bytes.dropFirst(Framing.prefixLength))
        let pattern = Array(text.utf8)
        guard let offset = body.indices.last(where: { body[$0...].starts(with: pattern) }) else { return bytes }
        var list = ByteWriter()
        list.varint(UInt64(count))
        list.raw([UInt8](repeating: 0, count: count))
        if let zero = body[(offset + pattern.count)...].firstIndex(of: 0) { body.replaceSubrange(zero...zero, with: list.bytes) }
        var frame = ByteWriter()
        let start = frame.beginFrame()
        frame.raw(body)
        frame.endFrame(start)
        return frame.bytes
    }
}
