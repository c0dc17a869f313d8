import Primitives
import DequeModule
package import BoardRules
import WireFormat

/// The client's logic without its sockets: which node to connect to, which calls are open, what to send again and when to give
/// up.
///
/// A pure value. The shell reports events and the time to it, and carries out the `Actions` that it returns. `Waiter` is what the
/// shell needs to pass a reply to a caller.
package struct ClientStateMachine<Waiter>: ~Copyable {
    /// Times are in nanoseconds.
    package struct Configuration: Sendable {
        package var sessionMilliseconds: UInt32 = 60_000
        /// Requests that are sent and not answered yet, except for those that the node may park.
        package var maximumOnWire = 1024
        /// Open calls; further ones end with `overloaded`.
        package var maximumCalls = 65_536
        /// How long a node may take to send its hello.
        package var handshakeTimeout: Int64 = .milliseconds(1000)
        /// Leave a node that owes an answer and has sent nothing for this long.
        package var responseTimeout: Int64 = .milliseconds(2000)
        /// Leave a node that answers, but can't reach a quorum, after this long.
        static var noQuorumTimeout: Int64 { .milliseconds(200) }
        /// The longest wait requested at once. Longer waits are split into slices of this length: the answer to each shows that
        /// the node is alive.
        package var waitSlice: Int64 = .milliseconds(10_000)
        /// How long the client tries to give back the jobs of a claim whose caller has gone.
        static var orphanedClaimTimeout: Int64 { .milliseconds(5000) }
        /// How long a call may use its idempotency key to find out what became of it. The cluster keeps a key for 15 minutes at
        /// least, by its own clock.
        package var keyTime: Int64 = .milliseconds(600_000)
        /// How long closing may be delayed by claims that must be given back.
        static var closeTimeout: Int64 { .milliseconds(1000) }
        /// The longest pause that a node can ask for.
        static var longestPause: Int64 { .milliseconds(1000) }
        /// Whether to move to the leader that a node names, instead of staying with that node.
        package var followsLeader = true
        /// Whether to use all nodes of the cluster, not only those that the user named.
        package var learnsNodes = true
        /// Whether a slow handshake or answer is reason enough to ask other nodes who leads, before any caller has given up.
        package var inquiresEarly = false
        /// Whether to ping a node that is silent for a moment.
        package var pings = false
        /// Whether the calls are those of unrelated callers, as in a gateway, so that none may hold up the others.
        package var hasManyCallers = false
        /// The leader to which every node is asked to relay, without an attempt to connect to it.
        package var relaysTo: String?
        package var backoff = Backoff.Span()
        /// The expected name of the cluster; empty to accept any.
        package var cluster = ""

        package init() {}
    }

    /// The state of the current connection. The arrows give the possible next states.
    enum Connection {
        /// There are no calls. → connecting
        case idle
        /// Waits for the TCP connection. → greeting | connecting (to the next node) | backingOff
        case connecting(String)
        /// Waits for the node's hello. → ready | connecting | backingOff
        case greeting(String, until: Moment)
        /// Requests can be sent. → connecting | backingOff | idle
        case ready(String, Health)
        /// Waits before the next attempt. → connecting | idle
        case backingOff(until: Moment)
        /// Closed for good.
        case closed
    }

    /// The condition of the connected node. A class, so that reading it does not copy it.
    final class Health {
        enum Ping {
            case none
            case due(Moment)
            case sent
        }

        var ping = Ping.none
        /// Since when the node has answered nothing but pings.
        var silentSince: Moment
        /// The earlier `answerDue` that a heartbeat needs, which pings don't extend.
        var heartbeatDue = Moment.never
        /// Waiting claims below this number were asked to end early; see `renewOldClaims`.
        var renewedBelow: SessionLane.Identity?
        /// No requests are sent before this time, since the node is overloaded or knows no leader.
        var pausedUntil: Moment?
        /// Since when the node has answered without being able to serve requests.
        var troubledSince: Moment?
        /// The time by which the node must send something; nil if it owes no answer.
        var answerDue: Moment?
        /// The node has sent nothing since it got a request that it answers at once. That stays so when the caller gives up;
        /// otherwise calls with short timeouts would never leave a node that hangs.
        var owesAnswer = false
        /// The node to which the client will move: mostly the leader.
        var move: String?
        /// The term that the node leads; 0 if it leads none.
        var term: UInt64
        let knowsFormatSeven: Bool

        init(_ hello: ClientHello, now: Moment, move: String? = nil) {
            term = hello.term
            knowsFormatSeven = hello.knowsFormatSeven
            silentSince = now
            self.move = move
        }
    }

    /// Counts the calls on the wire. An exchange counts as its operations.
    struct OnWire {
        /// Those that the node should answer at once, and those that it may park.
        var prompt = 0
        var waiting = 0
        /// The prompt ones that are in a shared exchange, or could have been.
        var shared = 0
    }

    let configuration: Configuration
    var state = Connection.idle
    /// The number of the current connection, or of the one being made; 0 before the first.
    var connection: UInt64 = 0
    var directory: NodeDirectory
    var attempts: Attempts

    var calls = CallTable<Waiter>()
    /// The numbers of the calls to send. Calls that have ended are skipped.
    var queue: Deque<UInt64> = []
    /// The same for the calls that will share the next exchange.
    var gathered: Deque<UInt64> = []
    var lanes = SessionLane.Name.allCases.map { _ in SessionLane() }
    /// The number of the next session. Numbers are never reused.
    var nextSession: UInt64 = 1
    /// Makes the token of a session, which must be random and impossible to guess.
    let newToken: @Sendable () -> SessionToken
    var nextOrder: UInt64 = 1
    var onWire = OnWire()
    /// A lower bound of all calls' deadlines.
    var earliestDeadline = Moment.never
    /// Set while the client is closing: the time at which it closes even if claims were not given back.
    var closingUntil: Moment?

    package init(
        nodes: [String], configuration: Configuration, seed: UInt64,
        newToken: @escaping @Sendable () -> SessionToken
    ) {
        self.newToken = newToken
        self.configuration = configuration
        var random = SplitMix64(seed: seed)
        directory = NodeDirectory(nodes: nodes, start: Int(random.next() >> 33))
        attempts = Attempts(backoff: Backoff(configuration.backoff, seed: random.next()))
    }

    /// The connected node; nil until the handshake is done.
    package var currentNode: String? {
        if case .ready(let node, _) = state { node } else { nil }
    }

    /// The time by which `wakeUp` must be called.
    package var nextWakeup: Moment {
        var moment = min(earliestDeadline, closingUntil ?? .never, attempts.inquiry?.next ?? .never)
        switch state {
        case .idle, .connecting, .closed: break
        case .greeting(_, let until), .backingOff(let until): moment = min(moment, until)
        case .ready(_, let health):
            moment = min(
                moment, health.pausedUntil ?? .never, health.answerDue ?? .never, attempts.postponed.first?.until ?? .never)
            if case .due(let due) = health.ping { moment = min(moment, due) }
        }
        return moment
    }
}
