import Consensus
import BoardRules
import WireFormat

/// Claims a job with 256 KiB of details and extends it repeatedly without acknowledging the answers, so that the node must retain
/// them.
final class RetainedAttack: Attack {
    private(set) var tally = AttackTally()
    private let crowd: AttackCrowd
    private var pace: AttackPace
    private var dice: SplitMix64
    private var conversation: AttackConversation?
    private var session: UInt64?
    private var sequence: UInt64 = 0
    private var isHolding = false
    private var job = JobID(high: 0, low: 0)

    init(_ scene: AttackScene, _ dice: SplitMix64) {
        self.dice = dice
        crowd = AttackCrowd(scene, size: 1, source: 60, perSecond: 1)
        pace = AttackPace(200, scene)
    }

    func step() {
        crowd.refill(&tally) { conversation, tally in
            self.conversation = conversation
            session = nil
            isHolding = false
            sequence = 0
            conversation.send(StrangerSpeech.openSession(&dice), &tally)
        }
        guard let conversation, !conversation.isClosed else { return }
        // Wait for the answer to each step, since a node refuses a command at once if its present state does not allow it.
        var responses: [Response] = []
        conversation.read(&tally) { responses.append($1) }
        for response in responses {
            if let opened = StrangerSpeech.openedSession(response) {
                session = opened
                post(conversation)
            }
            if case .outcome(.posted) = response {
                send(.claim(board: "retained", job: job, who: "stranger", leaseMilliseconds: 600_000), conversation)
            }
            if case .outcome(.claimed) = response { isHolding = true }
        }
        guard isHolding else { return }
        // A session retains about this many answers; then start a new one.
        guard sequence < 4090 else { return conversation.connection.close() }
        for _ in 0..<pace.due() where !conversation.connection.hasUnsent {
            send(.extend(ClaimCredential(board: "retained", job: job, who: "stranger"), leaseMilliseconds: 600_000), conversation)
        }
    }

    private func post(_ conversation: AttackConversation) {
        job = JobID.random(using: &dice)
        let text = "\"" + String(repeating: "d", count: (256 << 10) - 2) + "\""
        send(.post(board: "retained", jobs: [NewJob(id: job, name: "held", details: Array(text.utf8))]), conversation)
    }

    private func send(_ command: Command, _ conversation: AttackConversation) {
        sequence += 1
        conversation.send(StrangerSpeech.command(command, session: session ?? 0, sequence: sequence), &tally)
    }
}
