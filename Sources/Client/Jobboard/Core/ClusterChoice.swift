package import WireFormat

/// Which cluster a client stays with when its addresses lead to several, and when it moves on to a restored or re-created one.
/// `Docs/Design/Histories.md` gives the reasons for the rules.
package struct ClusterChoice: Sendable {
    /// What a node says in its hello.
    package struct Answer: Sendable {
        package var address: String
        package var history: ClusterHistory
        package var hasLeader: Bool
        package var members: [String]

        package init(address: String, history: ClusterHistory, hasLeader: Bool, members: [String] = []) {
            self.address = address
            self.history = history
            self.hasLeader = hasLeader
            self.members = members
        }
    }

    package enum Step: Sendable, Equatable {
        case use
        case refuse
        /// Ask the nodes at these addresses, and call `decide`.
        case ask([String])
    }

    /// The answers that name one history.
    private struct Side {
        let history: ClusterHistory
        let hasMajority: Bool
        let isAlive: Bool

        init(_ history: ClusterHistory, among answers: [Answer]) {
            let own = answers.filter { history.isSame(as: $0.history) }
            self.history = history
            hasMajority = own.count > history.voters / 2
            isAlive = hasMajority || own.contains(where: \.hasLeader)
        }

        func beats(_ other: Side) -> Bool {
            let ours = history
            let theirs = other.history
            guard ours.isRelated(to: theirs), ours.generation != theirs.generation else {
                // Leaders don't count here, or each election would send commands to the other cluster.
                return (hasMajority && ours.voters > 1 ? 1 : 0, ours.voters)
                    > (other.hasMajority && theirs.voters > 1 ? 1 : 0, theirs.voters)
            }
            return (isAlive ? 1 : 0, ours.voters, ours.generation) > (other.isAlive ? 1 : 0, theirs.voters, theirs.generation)
        }
    }

    /// The most addresses and rehearsals that are remembered.
    private static let most = 32

    private let given: [String]
    package private(set) var pinned: ClusterHistory?
    /// Where the pinned cluster has answered, and where it has members; the newest last.
    private var addresses: [String] = []
    /// The generations that have run elsewhere while the pinned cluster was alive.
    private var rehearsals: [UInt64] = []

    package init(given: [String]) { self.given = given }

    /// Of equals, the first wins, so that all commands with the same list choose the same cluster.
    package static func best(of answers: [Answer]) -> ClusterHistory? {
        let sides = answers.map { Side($0.history, among: answers) }
        return sides.first.map { sides.dropFirst().reduce($0) { $1.beats($0) ? $1 : $0 }.history }
    }

    package mutating func meet(_ answer: Answer) -> Step {
        var others = given.filter { $0 != answer.address }
        if let pinned {
            if pinned.admits(answer.history) { return use(answer) }
            guard mayFollow(answer, from: pinned) else { return .refuse }
            others += addresses.filter { $0 != answer.address && !given.contains($0) }
        } else if answer.history.voters > 1, answer.hasLeader, others.allSatisfy(answer.members.contains) {
            return use(answer)
        }
        guard others.isEmpty else { return .ask(others) }
        return decide(answer, others: []) ? .use : .refuse
    }

    /// Whether the first choice is all but made: a majority agrees, and the rest of the `asked` nodes are too few to be the
    /// majority of a cluster as large.
    package func isClear(_ answer: Answer, others: [Answer], of asked: Int) -> Bool {
        let half = Int(clamping: answer.history.voters / 2)
        return pinned == nil && others.allSatisfy { answer.history.isSame(as: $0.history) } && others.count + 1 > half
            && asked - others.count <= half
    }

    /// Whether to use the node that gave `answer`. `others`: the answers that came in time.
    package mutating func decide(_ answer: Answer, others: [Answer]) -> Bool {
        if let pinned {
            if !pinned.admits(answer.history) {
                guard mayFollow(answer, from: pinned) else { return false }
                let isRestore = isRestore(answer, of: pinned)
                let left = others.filter { pinned.admits($0.history) }
                let isAlive = left.first.map { Side($0.history, among: left).isAlive } ?? false
                // A restore with one voter stops no node, and may well be a rehearsal.
                if isAlive || !left.isEmpty && (!isRestore || answer.history.voters == 1) {
                    if isRestore, isAlive, !addresses.contains(answer.address) {
                        rehearsals = (rehearsals + [answer.history.generation]).suffix(Self.most)
                    }
                    return false
                }
                self.pinned = answer.history
                addresses = []
            }
        } else {
            let all = others + [answer]
            pinned = Self.best(of: given.flatMap { address in all.filter { $0.address == address } } + all.filter(isLearned))
        }
        for other in others where pinned?.admits(other.history) == true { _ = use(other) }
        return pinned?.admits(answer.history) == true && use(answer) == .use
    }

    private func isLearned(_ answer: Answer) -> Bool { !given.contains(answer.address) }

    private mutating func use(_ answer: Answer) -> Step {
        if answer.history.configuration >= pinned?.configuration ?? 0 { pinned = answer.history }
        let named = answer.members.filter { $0 != answer.address } + [answer.address]
        addresses = (addresses.filter { !named.contains($0) } + named).suffix(Self.most)
        return .use
    }

    private func isRestore(_ answer: Answer, of pinned: ClusterHistory) -> Bool {
        answer.history.isRelated(to: pinned) && answer.history.generation > pinned.generation
    }

    /// Whether the client would move there if the pinned cluster were gone.
    private func mayFollow(_ answer: Answer, from pinned: ClusterHistory) -> Bool {
        let new = answer.history
        if isRestore(answer, of: pinned) { return addresses.contains(answer.address) || !rehearsals.contains(new.generation) }
        let areMarked = new.mark != 0 && pinned.mark != 0
        // One emptied node of several has fewer voters than the cluster that it has left.
        guard !areMarked || new.mark != pinned.mark, addresses.contains(answer.address), new.voters >= pinned.voters else {
            return false
        }
        return new.birth > pinned.birth || areMarked && pinned.voters == 1
    }
}
