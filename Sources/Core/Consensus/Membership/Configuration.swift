/// The members of a cluster and its format, from one log entry on. See `Docs/Design/Membership.md`.
///
/// All lists are sorted by id.
package struct Configuration: Sendable, Equatable {
    /// A node that gets the log but counts for nothing.
    package struct Learner: Sendable, Equatable {
        package let id: NodeID
        /// From the node's requests while it waited to be added. Only the process that knows it is new; any other has lost its
        /// log.
        package let nonce: UInt32

        package init(id: NodeID, nonce: UInt32) {
            self.id = id
            self.nonce = nonce
        }
    }

    /// A change of members passes through the last three phases, one entry each.
    package enum Phase: Sendable {
        case stable
        case catchingUp
        /// Every quorum needs a majority of the old and of the new voters.
        case joint
        case leaving
    }

    package static let maxVoters = 7
    /// Removed ids are kept forever, so their number is limited.
    package static let maxRemoved = 1000

    /// The entry that holds it; 0 for the cluster's founders.
    package var index: LogIndex = 0
    package var format = DataFormat.one
    /// When the cluster got format 3, in Unix milliseconds, and a random number chosen then. Both stay, also in a restore; 0
    /// means unknown. See `Docs/Design/Histories.md`.
    package var began: UInt64 = 0
    package var mark: UInt64 = 0
    package internal(set) var voters: [NodeID]
    /// Empty unless joint.
    package internal(set) var oldVoters: [NodeID] = []
    package internal(set) var learners: [Learner] = []
    /// The future voters; empty unless catching up.
    package internal(set) var wanted: [NodeID] = []
    /// Former voters that may still stand for election.
    package internal(set) var leaving: [NodeID] = []
    package internal(set) var removed: [NodeID] = []

    package init(voters: [NodeID]) {
        invariant(!voters.isEmpty && voters.count <= 64, "a cluster has 1 to 64 voters, not \(voters.count)")
        invariant(Set(voters).count == voters.count, "a node may stand in the list of voters only once")
        self.voters = voters.sorted()
    }

    /// Whether a cluster may have this many voters. One more than that would tolerate no further failure.
    package static func allows(voters count: Int) -> Bool { count % 2 == 1 && count <= maxVoters }

    package var phase: Phase {
        if !wanted.isEmpty { return .catchingUp }
        if !oldVoters.isEmpty { return .joint }
        return leaving.isEmpty ? .stable : .leaving
    }

    /// The voters once the current change is complete.
    package var finalVoters: [NodeID] { wanted.isEmpty ? voters : wanted }

    /// All nodes that get the log.
    package var members: [NodeID] { Set(voters + oldVoters + leaving + learners.map(\.id)).sorted() }

    /// A quorum has a majority of each of these.
    package var voterSets: [[NodeID]] { oldVoters.isEmpty ? [voters] : [voters, oldVoters] }

    package func isVoter(_ node: NodeID) -> Bool { voters.contains(node) || oldVoters.contains(node) }

    package func isQuorum(_ counts: (NodeID) -> Bool) -> Bool {
        voterSets.allSatisfy { $0.count(where: counts) > $0.count / 2 }
    }

    /// The first step of a change. `learners`: the wanted voters that are not members yet.
    package func changing(to wanted: [NodeID], learners: [Learner]) -> Configuration {
        var next = self
        next.wanted = wanted.sorted()
        next.learners = learners.sorted { $0.id < $1.id }
        invariant(phase == .stable && next.isValid, "can't change \(self) to \(wanted)")
        return next
    }

    /// Ends a change whose learners are still catching up. They are removed, since they may have run.
    package var cancelled: Configuration {
        var next = self
        next.wanted = []
        next.learners = []
        next.removed = (removed + learners.map(\.id)).sorted()
        return next
    }

    /// The next step of the current change; nil if there is no change.
    package var nextStep: Configuration? {
        var next = self
        switch phase {
        case .stable: return nil
        case .catchingUp:
            next.oldVoters = voters
            next.voters = wanted
            next.wanted = []
            next.learners = []
        case .joint:
            next.oldVoters = []
            next.leaving = oldVoters.filter { !voters.contains($0) }
        case .leaving:
            next.leaving = []
            next.removed = (removed + leaving).sorted()
        }
        return next
    }

    /// Whether the steps above can lead to it.
    var isValid: Bool {
        let learners = learners.map(\.id)
        let lists = [voters, oldVoters, learners, wanted, leaving, removed]
        guard !voters.isEmpty, lists.allSatisfy({ zip($0, $0.dropFirst()).allSatisfy(<) }), members.count <= 64,
            [wanted, oldVoters, leaving].count(where: { !$0.isEmpty }) <= 1
        else { return false }
        return learners == wanted.filter { !voters.contains($0) } && !leaving.contains(where: voters.contains)
            && !members.contains(where: removed.contains)
    }
}
