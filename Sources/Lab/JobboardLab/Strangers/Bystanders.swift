import Consensus
import BoardRules
import WireFormat

/// Tens of thousands of parked requests on a few connections: two waits for each claim, all for boards without jobs, so that no
/// event ends them.
struct Bystanders {
    private static let connections = 16
    /// How many requests to send before reading the connection's answers.
    private static let batch = 500

    private final class Line {
        let conversation: AttackConversation
        var isOpen = false
        var left: Int
        var sequence: UInt64 = 0
        /// The number of a read after the last request. Its answer shows that the node has accepted all requests before it.
        var check: UInt64?
        var isParked = false

        init(_ conversation: AttackConversation, _ count: Int) {
            self.conversation = conversation
            left = count
        }
    }

    private var lines: [Line] = []
    private var dice = SplitMix64(seed: 2)
    private var tally = AttackTally()

    init(_ scene: AttackScene, waits: Int) {
        guard waits > 0 else { return }
        for offset in 0..<Self.connections {
            let count = waits / Self.connections + (offset < waits % Self.connections ? 1 : 0)
            guard let conversation = AttackConversation(scene, to: scene.leader, from: 250) else { continue }
            conversation.send(StrangerSpeech.openSession(&dice), &tally)
            lines.append(Line(conversation, count))
        }
    }

    var areParked: Bool { lines.allSatisfy(\.isParked) }

    /// Parks more requests. Returns the number of unexpected answers and closed connections.
    mutating func turn() -> Int {
        var unexpected = 0
        for line in lines {
            line.conversation.read(&tally) { number, response in
                if StrangerSpeech.openedSession(response) != nil, !line.isOpen {
                    line.isOpen = true
                } else if number == line.check {
                    line.isParked = true
                } else {
                    unexpected += 1
                }
            }
            if line.isOpen, line.check == nil, !line.conversation.connection.hasUnsent { park(line) }
        }
        unexpected += lines.count { $0.conversation.isClosed }
        lines.removeAll { $0.conversation.isClosed }
        return unexpected
    }

    private mutating func park(_ line: Line) {
        for _ in 0..<min(Self.batch, line.left) {
            line.left -= 1
            let board = "nowhere-\(dice.next() % 100_000)"
            guard line.left.isMultiple(of: 3) else {
                line.conversation.send(.waitForClaimable(board: board, milliseconds: 3_000_000), &tally)
                continue
            }
            line.sequence += 1
            let claim = ClaimNext(board: board, who: "bystander", name: "name-\(dice.next() % 100_000)")
            line.conversation.send(
                StrangerSpeech.command(
                    .claimNext(claim), session: 1, sequence: line.sequence, acknowledgedBelow: line.sequence,
                    waitMilliseconds: 3_000_000), &tally)
        }
        guard line.left == 0 else { return }
        line.check = line.conversation.send(.read(.count(board: "nowhere", state: nil), fresh: true), &tally)
    }
}
