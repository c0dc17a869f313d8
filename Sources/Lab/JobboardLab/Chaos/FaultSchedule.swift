import Consensus

/// The faults of a run, drawn from its seed. A pure value.
///
/// Faults are drawn like cards: each kind comes once before any is repeated, so that short runs include all of them.
struct FaultSchedule: Sendable {
    /// Longer than `FaultInjector.maxWait`, after which a post must succeed.
    static let longCalm: Duration = .milliseconds(12_500)
    private static let episodesBetweenLongCalms = 9
    /// The least number of episodes between two of the same slow fault.
    private static let longFaults: [Fault: Int] = [.diskFull: 60, .leftBehind: 40]

    private let faults: [Fault]
    private let nodes: Int
    private var random: SplitMix64
    private var deck: [Fault] = []
    private(set) var dealt = 0
    private var lastLong: [Fault: Int] = [:]

    init(seed: UInt64, nodes: Int, faults: [Fault]) {
        precondition(!faults.isEmpty && nodes >= 3)
        self.faults = faults
        self.nodes = nodes
        random = SplitMix64(seed: seed)
    }

    mutating func next() -> Episode {
        let fault = deal()
        dealt += 1
        let isLong = dealt.isMultiple(of: Self.episodesBetweenLongCalms)
        return Episode(
            fault: fault, prefersLeader: random.below(2) == 0, order: shuffled(Array(1...nodes)),
            lasts: .milliseconds(800 + Int64(random.below(random.below(4) == 0 ? 6000 : 2400))),
            calm: isLong ? Self.longCalm : .milliseconds(300 + Int64(random.below(2200))), luck: random.next())
    }

    private mutating func deal() -> Fault {
        while true {
            if deck.isEmpty { deck = shuffled(faults) }
            let fault = deck.removeLast()
            if let pause = Self.longFaults[fault] {
                if let last = lastLong[fault], dealt - last < pause { continue }
                lastLong[fault] = dealt
            }
            return fault
        }
    }

    private mutating func shuffled<Item>(_ items: [Item]) -> [Item] {
        var items = items
        for offset in items.indices.dropFirst() {
            items.swapAt(offset, Int(random.below(UInt64(offset + 1))))
        }
        return items
    }
}

/// A kind of fault.
enum Fault: Hashable, Sendable {
    /// SIGKILL to one node, to the largest possible minority or to all; they are restarted afterwards.
    case kill(Victims)
    /// Killed and restarted several times in a row.
    case restartLoop
    /// SIGSTOP and SIGCONT.
    case stop(Victims)
    case cut(CutShape)
    /// Clients are cut off from a node before it dies, so that no packet tells them that their connections are closed.
    case unseenDeath
    /// The cluster is in two parts, and a node of the larger part dies.
    case deathInTwoParts
    case diskFull
    /// One node is down until the other nodes have compacted the entries that it lacks.
    case leftBehind
    /// The members change, usually during another fault.
    case members(Change)

    enum Change: CaseIterable, Sendable {
        case replace
        case replaceDead
        /// Two nodes are added, and then two others removed.
        case growAndShrink
        case transferLeader
    }

    enum Victims: String, CaseIterable, Sendable {
        case one
        case minority
        case all
    }

    /// The faults that are possible with private namespaces and disks.
    static let everything: [Fault] =
        processes + CutShape.allCases.map { .cut($0) } + [.unseenDeath, .deathInTwoParts, .diskFull, .leftBehind]
        + Change.allCases.map { .members($0) }

    /// The faults that need only signals.
    static let processes: [Fault] = Victims.allCases.flatMap { [.kill($0), .stop($0)] } + [.restartLoop]
}

/// One fault and the calm after it.
struct Episode: Sendable, Equatable {
    var fault: Fault
    /// If there is a leader, it is the first victim.
    var prefersLeader: Bool
    /// The voters, counted from 1, in the order in which they become victims.
    var order: [Int]
    var lasts: Duration
    /// The time without faults afterwards.
    var calm: Duration
    /// The seed of the episode's other random choices.
    var luck: UInt64
}
