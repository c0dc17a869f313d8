import CommandSupport
import Consensus
import Foundation
import Synchronization
import Transport

/// One kind of hostile behaviour. Each attack has its own thread, which calls `step` a hundred times per second.
protocol Attack: AnyObject {
    /// A small, bounded piece of hostile work.
    func step()
    var tally: AttackTally { get }
}

/// What an attack has done so far.
struct AttackTally: Sendable, Equatable {
    /// Connections that the attack opened.
    var connections = 0
    /// Requests, conversations or datagrams that it sent.
    var sent = 0
    var sentBytes = 0
    /// Answers that granted a request.
    var answered = 0
    /// Answers that refused a request.
    var refused = 0
    /// Connections that the node closed.
    var closed = 0
}

/// The kinds of attacks.
enum AttackKind: String, CaseIterable, Sendable {
    case connections
    case garbage
    case datagrams
    case parked
    case sessions
    case lists
    case big
    case retained
    case producers
    case http
    case log
    case handshakes

    /// The description for the help text.
    var what: String {
        switch self {
        case .connections: "silent, slow, short and half-open connections to all ports"
        case .garbage: "connections that send random and mutated bytes"
        case .datagrams: "datagrams without a valid seal"
        case .parked: "tens of thousands of parked claims and waits on boards that don't exist"
        case .sessions: "sessions opened as fast as possible, and attempts to close other clients' sessions"
        case .lists: "pages and watches that are requested but never read, and filters that are slow to compare"
        case .big: "requests of the largest allowed size"
        case .retained: "responses with 256 KiB of details that are never acknowledged"
        case .producers: "posts of 4 MiB each, whose jobs are never consumed"
        case .http: "malformed, huge and slow requests over HTTP, silent connections, and responses that are never read"
        case .handshakes: "TLS handshakes that are abandoned, end in garbage or bring a wrong token; needs --tls"
        case .log: "the standard error of node 1 is never read"
        }
    }

    /// nil if the attack is set up when the node starts.
    func make(_ scene: AttackScene, _ dice: SplitMix64) -> (any Attack)? {
        switch self {
        case .connections: ConnectionAttack(scene, dice)
        case .garbage: GarbageAttack(scene, dice)
        case .datagrams: DatagramAttack(scene, dice)
        case .parked: ParkedAttack(scene, dice)
        case .sessions: SessionAttack(scene, dice)
        case .lists: ListAttack(scene, dice)
        case .big: BigRequestAttack(scene, dice)
        case .retained: RetainedAttack(scene, dice)
        case .producers: ProducerAttack(scene, dice)
        case .http: HTTPAttack(scene, dice)
        case .handshakes: scene.tls.map { HandshakeAttack(scene, dice, tls: $0) }
        case .log: nil
        }
    }
}

/// The state that attacks share: the nodes' addresses, the leader, the rate, and whether the attacks are over.
final class AttackScene: Sendable {
    struct Target: Sendable {
        var node: UInt64
        var clientPort: Int
        var peerPort: Int
        /// Nil if the node does not serve HTTP.
        var httpPort: Int?
    }

    private struct State {
        var isOver = false
        var leader = 0
        var begun = 0
        var tallies: [AttackKind: AttackTally] = [:]
    }

    let cluster: String
    let targets: [Target]
    /// In percent of the usual rates.
    let rate: Int
    /// The number of descriptors that all attacks may use together.
    let descriptors: Int
    /// How many bytes of details `producers` may post.
    let producerBytes: Int
    /// Nil if the cluster has no TLS.
    let tls: TLSDialer?
    private let state = Mutex(State())

    init(cluster: String, targets: [Target], rate: Int, descriptors: Int, producerBytes: Int, tls: TLSDialer? = nil) {
        self.tls = tls
        self.cluster = cluster
        self.targets = targets
        self.rate = rate
        self.descriptors = descriptors
        self.producerBytes = producerBytes
    }

    /// The last leader seen.
    var leader: Target { targets[state.withLock { $0.leader }] }

    func setLeader(_ node: UInt64) {
        guard let offset = targets.firstIndex(where: { $0.node == node }) else { return }
        state.withLock { $0.leader = offset }
    }

    var isOver: Bool { state.withLock { $0.isOver } }
    func end() { state.withLock { $0.isOver = true } }

    /// The number of attacks that have sent something.
    var begun: Int { state.withLock { $0.begun } }

    var tallies: [AttackKind: AttackTally] { state.withLock { $0.tallies } }

    /// Runs one attack on its own thread until the attacks are over.
    func run(_ kind: AttackKind, seed: UInt64) async {
        await withCheckedContinuation { (finished: CheckedContinuation<Void, Never>) in
            Thread.detachNewThread { [self] in
                let attack = kind.make(self, SplitMix64(seed: seed))
                while let attack, !isOver, attack.tally.sentBytes == 0 { step(attack, kind) }
                state.withLock { $0.begun += 1 }
                // Strangers have computers of their own, so here they get the CPU time that the nodes leave. Preparing requests
                // at this priority could take minutes, so that is done first. On Linux this affects only the calling thread.
                _ = setpriority(.init(PRIO_PROCESS.rawValue), 0, 19)
                while let attack, !isOver { step(attack, kind) }
                finished.resume()
            }
        }
    }

    private func step(_ attack: any Attack, _ kind: AttackKind) {
        attack.step()
        state.withLock { $0.tallies[kind] = attack.tally }
        usleep(AttackPace.stepMicroseconds)
    }
}

/// Limits an action to a rate.
struct AttackPace {
    static let stepMicroseconds: UInt32 = 10_000

    private let perSecond: Double
    private var credit = 0.0
    private var last = ContinuousClock.now

    /// - Parameter perSecond: the rate at 100 %.
    init(_ perSecond: Double, _ scene: AttackScene) {
        self.perSecond = perSecond * Double(scene.rate) / 100
    }

    /// How many times to act now. Makes up for late calls, but for no more than a tenth of a second.
    mutating func due() -> Int {
        let now = ContinuousClock.now
        credit = min(credit + perSecond * (now - last).inSeconds, max(1, perSecond / 10))
        last = now
        let whole = Int(credit)
        credit -= Double(whole)
        return whole
    }
}
