import Consensus
import BoardRules
import WireFormat

/// Requests many large pages and all events without ever reading the answers, and pages by names that are slow to compare.
final class ListAttack: Attack {
    private static let pipelined = 64
    /// Runs of combining marks: one that is short enough for a name, and one that is not.
    private static let slowNames = [63, 1000].map { String(repeating: "\u{301}\u{316}", count: $0) }

    private(set) var tally = AttackTally()
    private let crowd: AttackCrowd
    private let slowCrowd: AttackCrowd
    private let filler: ProducerAttack
    private var slowPace: AttackPace
    private var dice: SplitMix64

    init(_ scene: AttackScene, _ dice: SplitMix64) {
        self.dice = dice
        crowd = AttackCrowd(scene, size: 120, source: 40, perSecond: 30, toLeader: false, receiveBuffer: 4096)
        slowCrowd = AttackCrowd(scene, size: 6, source: 41, perSecond: 6, toLeader: false)
        slowPace = AttackPace(10, scene)
        filler = ProducerAttack(scene, dice, totalBytes: 8 << 20)
    }

    func step() {
        // Post jobs first, so that there is something to list.
        if !filler.isDone { filler.step() }
        crowd.refill(&tally) { conversation, tally in
            if tally.connections.isMultiple(of: 2) {
                for offset in 0..<Self.pipelined {
                    let query = JobsQuery(board: ProducerAttack.board, limit: 10_000)
                    conversation.send(.read(.jobs(query), fresh: offset.isMultiple(of: 2)), &tally)
                }
            } else {
                for _ in 0..<8 { conversation.send(.watch(board: nil, after: JobEvent.Cursor(after: 0)), &tally) }
            }
        }
        for member in crowd.members {
            member.connection.pump()
            member.connection.look()
        }
        listBySlowNames()
    }

    /// On connections of their own, since a node closes one on which a name is too long.
    private func listBySlowNames() {
        slowCrowd.refill(&tally)
        for member in slowCrowd.members { member.read(&tally) }
        for _ in 0..<slowPace.due() {
            guard let member = slowCrowd.members.randomElement(using: &dice), !member.connection.hasUnsent else { continue }
            let query = JobsQuery(board: ProducerAttack.board, name: Self.slowNames.randomElement(using: &dice))
            member.send(.read(.jobs(query), fresh: false), &tally)
        }
    }
}
