import Consensus
import NodeEngine

/// The links between the nodes: which are cut, which streams are open, and when the last frames arrive.
///
/// A link is one direction between two nodes. Sets and dictionaries are only looked up, since their order varies between runs.
struct SimulatedNetwork {
    /// A datagram that was sent and may be replayed.
    struct OldDatagram {
        var from: Int
        var to: Int
        var bytes: [UInt8]
    }

    private static let keptDatagrams = 512

    /// Links that are cut completely, and links that drop datagrams.
    var cutLinks: Set<Int> = []
    var cutDatagrams: Set<Int> = []
    /// Links whose streams lose what is sent but do not break, as behind a filter that drops only TCP.
    var cutStreams: Set<Int> = []
    var slowLinks: [Int: SlowLink] = [:]
    /// Open streams that deliver nothing.
    var deadStreams: [Int: DeadStream] = [:]
    /// Pairs of nodes that have completed a handshake since both started, and pairs that are about to.
    private var met: Set<Int> = []
    private var greetings: Set<Int> = []
    /// The number of the open stream on each link; a new stream has a new number.
    private var streams: [Int: UInt64] = [:]
    private var nextStream: UInt64 = 1
    /// When the last frame of each stream arrives, since streams keep their order.
    private var lastArrival: [Int: UInt64] = [:]
    /// The same for datagrams, which can arrive in any order.
    private var lastDatagram: [Int: UInt64] = [:]
    private(set) var oldDatagrams: [OldDatagram] = []

    func link(_ from: Int, _ to: Int) -> Int { from * 16 + to }

    private func pair(_ node: Int, _ other: Int) -> Int { link(min(node, other), max(node, other)) }

    mutating func endCuts() {
        cutLinks = []
        cutDatagrams = []
        cutStreams = []
        slowLinks = [:]
    }

    // MARK: Streams

    /// The number of the stream on the link, which is opened if there is none.
    mutating func openStream(_ link: Int) -> UInt64 {
        if let stream = streams[link] { return stream }
        streams[link] = nextStream
        defer { nextStream += 1 }
        return nextStream
    }

    mutating func closeStream(_ link: Int) { streams[link] = nil }

    func isOpen(_ stream: UInt64, on link: Int) -> Bool { streams[link] == stream }

    /// When a frame arrives that would be there at `time` if no other one were before it.
    mutating func arrival(on link: Int, at time: UInt64) -> UInt64 {
        let at = max(lastArrival[link] ?? 0, time)
        lastArrival[link] = at
        return at
    }

    /// Later frames don't wait for those that were sent on this link before.
    mutating func dropFrames(on link: Int) {
        streams[link] = nil
        lastArrival[link] = nil
    }

    // MARK: Datagrams

    /// A datagram arrives at this time. Returns whether it overtakes another one.
    mutating func overtakes(on link: Int, at time: UInt64) -> Bool {
        defer { lastDatagram[link] = time }
        return time < lastDatagram[link, default: 0]
    }

    /// Keeps a random sample of all datagrams. Slots are replaced at random, so some datagrams stay for a long time.
    mutating func keep(_ datagram: OldDatagram, _ random: inout SplitMix64) {
        if oldDatagrams.count < Self.keptDatagrams {
            oldDatagrams.append(datagram)
        } else if random.below(8) == 0 {
            oldDatagrams[Int(random.below(UInt64(Self.keptDatagrams)))] = datagram
        }
    }

    // MARK: Handshakes

    func haveMet(_ node: Int, _ other: Int) -> Bool { met.contains(pair(node, other)) }

    /// Returns whether a handshake has to be planned.
    mutating func beginGreeting(_ node: Int, _ other: Int) -> Bool { greetings.insert(pair(node, other)).inserted }
    mutating func endGreeting(_ node: Int, _ other: Int) { greetings.remove(pair(node, other)) }
    mutating func meet(_ node: Int, _ other: Int) { met.insert(pair(node, other)) }

    /// One of two nodes has ended, and with it the connections between them.
    mutating func part(_ node: Int, _ other: Int) {
        closeStream(link(node, other))
        closeStream(link(other, node))
        met.remove(pair(node, other))
    }
}
