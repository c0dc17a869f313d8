import Consensus
import BoardRules
import WireFormat

extension Dice {
    /// One message of each kind.
    mutating func messages() -> [Message] {
        let entries = list { entry(ofBlock: $0.bytes()) }
        return [
            .preVote(PreVote(term: term(), lastIndex: number(), lastTerm: number())),
            .preVoteReply(PreVoteReply(term: term(), askedTerm: term(), granted: coin())),
            .requestVote(RequestVote(term: term(), lastIndex: number(), lastTerm: number())),
            .requestVoteReply(RequestVoteReply(term: term(), granted: coin(), wall: number())),
            .appendEntries(
                AppendEntries(
                    term: term(), previousIndex: number(), previousTerm: number(),
                    previousDigest: Digest(high: next(), low: next()), commit: number(), entries: entries)),
            .appendEntriesReply(AppendEntriesReply(term: term(), result: .durable(number()))),
            .appendEntriesReply(
                AppendEntriesReply(term: term(), result: .conflict(at: number(), hintIndex: number(), hintTerm: number()))),
            .heartbeat(Heartbeat(term: term(), round: number(), commit: number(), oldestWriteAge: small())),
            .heartbeatReply(HeartbeatReply(term: term(), round: number(), durable: number(), wall: number(), memory: number())),
            .readIndex(ReadIndex(term: term(), nonce: number())),
            .readIndexReply(ReadIndexReply(term: term(), nonce: number(), index: number())),
            .snapshotOffer(SnapshotOffer(term: term(), snapshot: snapshot())),
            .appendEntriesReply(AppendEntriesReply(term: term(), result: .installing(pieces: number()))),
            .heartbeatReply(
                HeartbeatReply(
                    term: term(), round: number(), durable: number(), wall: number(), headroom: coin() ? .reserve : .exhausted)),
            .requestVote(RequestVote(term: term(), lastIndex: number(), lastTerm: number(), isLeadershipTransfer: true)),
            .timeoutNow(TimeoutNow(term: term(), lastIndex: number())),
            .health(healthReport()),
        ]
    }

    mutating func healthReport() -> HealthReport {
        var report = HealthReport(term: term())
        report.isLeader = coin()
        report.isBusy = coin()
        report.hasSyncedCommit = coin()
        report.number = number()
        report.sentAt = number()
        report.echo = number()
        report.diskDelay = small()
        report.loopLag = small()
        if coin() { report.room = .init(own: DiskHeadroom.allCases[below(3)], ofMajority: DiskHeadroom.allCases[below(3)]) }
        report.links = list { dice in
            var link = HealthReport.Link(node: NodeID(dice.number()))
            link.isHeard = dice.coin()
            link.isReceiving = dice.coin()
            link.isBehind = dice.coin()
            link.recentLosses = UInt8(dice.below(33))
            link.losses = UInt8(dice.below(65))
            link.queueDelay = dice.small()
            return link
        }
        return report
    }
}
