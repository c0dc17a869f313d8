import Consensus
import Crypto
import EventLog
import Glibc
import NIOCore
import NodeEngine
import PeerProtocol
import WireFormat

/// What a node needs for the handshakes with its peers.
struct PeerContext: Sendable {
    var cluster: String
    var own: NodeID
    /// The nodes in the cluster file when the process started. They count as the founders unless the folder names others.
    var membership: Membership
    var secret: ClusterSecret
    /// A random number for each run of the process. It distinguishes the node's datagrams from those of earlier runs.
    var epoch: UInt64
    let agreement = MembershipAgreement()
    let openings = KnownOpenings()
    let histories: KnownHistories
    var budgets = Budgets()
    /// The program's, for the status and for backups.
    var version = ""
    /// The operator has passed `--upgrade`.
    var upgrades = false
    /// Nil without TLS.
    var security: NodeSecurity?
    private let datagramSeed = SymmetricKey(size: .bits256)
    private var isInsideTLS = false

    init(cluster: String, own: NodeID, membership: Membership, secret: ClusterSecret, epoch: UInt64) {
        self.cluster = cluster
        self.own = own
        self.membership = membership
        self.secret = secret
        self.epoch = epoch
        histories = KnownHistories(of: own)
    }

    /// Reads the file that holds the secret, and chooses an epoch.
    init(_ configuration: ClusterConfiguration, own: ClusterConfiguration.Node, security: NodeSecurity? = nil)
        throws(ConfigurationError)
    {
        self.init(
            cluster: configuration.cluster, own: NodeID(own.id), membership: Membership(voters: configuration.nodes.map(\.id)),
            secret: try configuration.nodeSecret(), epoch: UInt64.random(in: .min ... .max))
        self.security = security
        if security == nil { self.security = try NodeSecurity(configuration, node: own.id) }
    }

    var requiresTLS: Bool { security?.settings.peers == .require }

    /// Certificates prove who the sides are, so the handshake inside TLS runs under a public secret.
    var insideTLS: PeerContext {
        var context = self
        context.secret = ClusterSecret("jobboard inside TLS", cluster: cluster)
        context.isInsideTLS = true
        return context
    }

    /// The context for the streams that this node dials.
    var dialling: PeerContext { security?.settings.dials == true ? insideTLS : self }

    /// The key of this run's datagrams to one peer. It changes when an authority is removed, since a holder of a stolen key
    /// may know it.
    func datagramKey(for peer: NodeID) -> [UInt8] {
        Array(HMAC<SHA256>.authenticationCode(for: Array("\(peer) \(security?.files.removals ?? 0)".utf8), using: datagramSeed))
    }

    /// What this node's hello tells every peer.
    var facts: PeerFacts {
        let origin = openings.origin
        let members = (origin.membership ?? membership).ids
        let digest = Membership(voters: members, generation: origin.generation).digest(cluster: BlockCodec.clusterTag(cluster))
        var facts = PeerFacts(membership: digest, members: members, epoch: epoch)
        facts.generation = origin.generation
        facts.isEmpty = origin.isEmpty
        facts.formats = openings.formats.own
        facts.knowsFounders = origin.format > .one || origin.generation > 0 || facts.formats.oldest > 1
        facts.nodeHistory = histories.own
        facts.retired = histories.retired
        return facts
    }

    /// What this node's hello tells this peer.
    func facts(for peer: NodeID) -> PeerFacts {
        var facts = openings.complete(facts, for: peer)
        facts.isReceiverRemoved = agreement.wasRemoved(peer)
        facts.receiverEntry.isMissing = !histories.lists(peer)
        facts.receiverEntry.hasMoved = histories.hasMoved(peer)
        if isInsideTLS { facts.datagramKey = datagramKey(for: peer) }
        return facts
    }

    /// Why a peer that has proved its identity is refused: it belongs to another cluster, or one of the two was removed.
    func refusal(of peer: NodeID, _ theirs: PeerFacts, isDialled: Bool, isCheck: Bool = false) -> String? {
        var ours = facts
        ours.isCheck = isCheck
        var encounter = Rivals.Encounter(isDialled: isDialled, knowsBetter: false)
        encounter.isAtNewAddress = isDialled ? histories.hasMoved(peer) : theirs.receiverEntry.hasMoved
        // A removed node may remember a disk that was replaced since.
        if case .lacks = openings.meeting(peer, theirs) { encounter.knowsBetter = !agreement.wasRemoved(peer) }
        // Nothing that a rival says about removals or old copies concerns this cluster.
        if histories.isRival(peer, theirs, ours: ours, encounter), theirs.membership == ours.membership {
            return "node \(peer) has the same cluster name but another history: one of the two data folders was emptied, is an "
                + "old copy, or belongs to another cluster"
        }
        // Before the agreement hears of that generation, or an empty folder would adopt it.
        if theirs.generation > ours.generation, ours.retired.contains(theirs.generation) {
            return "node \(peer) belongs to generation \(theirs.generation), which was retired"
        }
        if ours.generation > theirs.generation, theirs.retired.contains(ours.generation) {
            return "this node belongs to generation \(ours.generation), which was retired"
        }
        if theirs.membership == ours.membership { histories.retire(theirs.retired.filter { $0 > ours.generation }) }
        return agreement.refusal(of: peer, theirs, own: own, ours, listed: membership.members.count)
            ?? (theirs.receiverEntry.isMissing ? "its cluster file does not list this node; add it there and send SIGHUP" : nil)
    }

    /// How long a handshake may take.
    var handshakeTime: TimeAmount { .milliseconds(Int64(budgets[.handshakeTime])) }
    /// A stream whose bytes the other side has not acknowledged for this long is dead (TCP_USER_TIMEOUT, RFC 5482).
    static let deadAfterMilliseconds = 4000
    static let userTimeout = ChannelOptions.Types.SocketOption(level: .tcp, name: NIOBSDSocket.Option(rawValue: TCP_USER_TIMEOUT))

    static func nonce() -> [UInt8] {
        var generator = SystemRandomNumberGenerator()
        return (0..<PeerHello.nonceLength).map { _ in UInt8.random(in: 0...255, using: &generator) }
    }

    /// Milliseconds of the monotonic clock, for `StreamMonitor`.
    static func now() -> UInt64 { NIODeadline.now().uptimeNanoseconds / 1_000_000 }
}
