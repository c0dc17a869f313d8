import Consensus
import BoardState
import DiskSimulation
import NodeEngine
import WireFormat

/// Checks from outside what must hold between all nodes, at each step and over the whole run.
struct ClusterChecker {
    private struct Ballot: Hashable {
        var voter: NodeID
        var term: Term
    }

    private var leaders: [Term: NodeID] = [:]
    /// The newest term in which any node was a candidate. Terms begin in no other way, so a node that returns after losing data
    /// can't depose a leader with a term that it made up.
    private var newestTerm: Term = 0
    /// Votes that were sent, and candidates' own votes.
    private var votes: [Ballot: NodeID] = [:]
    /// The digest at each index that any node considered committed.
    private(set) var committed: [Digest] = []
    /// All entries that any node handed to its disk.
    private var entries: [Digest: Entry] = [:]
    private(set) var reference: ReferenceBoard
    private var consumedBy: [JobID: UInt64] = [:]
    /// The snapshot that nodes took at each index.
    private var snapshots: [LogIndex: SnapshotReference] = [:]
    private(set) var members: MembersCheck
    var record: ClientRecord
    var freshReads = FreshReadCheck()
    /// Faults have left too few copies of some large details, so jobs may be held.
    var mayHaveLostDetails = false
    var discards = DiscardCheck()
    /// In runs with sessions that own claims.
    var sessions: SessionCheck?
    /// The most jobs that were ever in the trash.
    private(set) var mostTrashed = 0

    init(limits: BoardLimits, clients: Int, founders: [NodeID]) {
        members = MembersCheck(founders: founders)
        reference = ReferenceBoard(limits: limits)
        record = ClientRecord(clients: clients)
    }

    /// The committed entries, from the first one on.
    var committedEntries: [Entry] { committed.compactMap { entries[$0] } }

    /// Called after each step of a node; `before` is its state before that step.
    mutating func check(
        _ engine: Engine, before: (term: Term, commit: LogIndex, leads: Bool), _ coverage: inout Coverage
    ) throws(Violation) {
        let replica = engine.replica
        // `Engine.step` has run the cheap invariants already; this one recounts everything that is pending.
        engine.checkInFlight()
        guard replica.term >= before.term else {
            throw Violation("node \(replica.id) went back from term \(before.term) to \(replica.term)")
        }
        guard replica.commit >= before.commit, engine.state.index == replica.commit else {
            throw Violation(
                "node \(replica.id) committed \(before.commit), then \(replica.commit), and applied \(engine.state.index)")
        }
        try checkTerm(of: replica)
        try members.check(replica)
        if before.leads, !replica.isLeader { coverage.add(.leadersDeposed) }
        guard replica.isLeader else { return }
        if let other = leaders[replica.term], other != replica.id {
            throw Violation("nodes \(other) and \(replica.id) both led term \(replica.term)")
        }
        if leaders.updateValue(replica.id, forKey: replica.term) == nil {
            coverage.add(.elections)
            try voted(replica.id, for: replica.id, in: replica.term)
        }
    }

    func checkTerm(of replica: Replica) throws(Violation) {
        guard replica.term <= newestTerm else {
            throw Violation("node \(replica.id) is in term \(replica.term), but no node stood after \(newestTerm)")
        }
    }

    private mutating func voted(_ voter: NodeID, for candidate: NodeID, in term: Term) throws(Violation) {
        if let other = votes.updateValue(candidate, forKey: Ballot(voter: voter, term: term)), other != candidate {
            throw Violation("node \(voter) voted for \(other) and for \(candidate) in term \(term)")
        }
    }

    /// A leader must ask the others before it says that a session lives, so it can't answer in the same step.
    func checkHeartbeat(_ inputs: [EngineInput], _ effects: [EngineEffect], of replica: Replica) throws(Violation) {
        guard case .request(let client, .heartbeat)? = inputs.last,
            !MembersCheck.isQuorum(of: replica.configuration, { $0 == replica.id })
        else { return }
        for case .reply(client, .alive) in effects {
            throw Violation("node \(replica.id) answers a heartbeat without confirming that it leads")
        }
    }

    /// A new leader has the votes of a majority. Its own vote counts only if it is on its disk.
    func checkElection(of leader: Replica, _ truth: DurableTruth) throws(Violation) {
        let isElected = MembersCheck.isQuorum(of: leader.configuration) { voter in
            voter == leader.id
                ? truth.hardState == HardState(term: leader.term, vote: voter)
                : votes[Ballot(voter: voter, term: leader.term)] == leader.id
        }
        guard isElected else {
            throw Violation("node \(leader.id) leads term \(leader.term) without a quorum of votes that are on disk")
        }
    }

    mutating func ordered(_ write: LogWrite, by node: NodeID, _ coverage: inout Coverage) throws(Violation) {
        if let state = write.hardState, state.vote == node { newestTerm = max(newestTerm, state.term) }
        for entry in write.entries {
            entries[entry.digest] = entry
            members.written(entry)
        }
        if let reset = write.reset {
            guard reset.index <= LogIndex(committed.count), committed[Int(reset.index) - 1] == reset.digest else {
                throw Violation("a log is reset to entry \(reset.index), which is not the committed one")
            }
        }
        if write.truncateFrom != nil { coverage.add(.truncations) }
    }

    /// All nodes that take a snapshot at an index take the same one, and its last entry is committed.
    mutating func tookSnapshot(_ snapshot: SnapshotReference, at node: NodeID) throws(Violation) {
        if let other = snapshots.updateValue(snapshot, forKey: snapshot.index), other != snapshot {
            throw Violation("node \(node) took a snapshot at entry \(snapshot.index) that differs from another node's")
        }
        guard snapshot.index <= LogIndex(committed.count), committed[Int(snapshot.index) - 1] == snapshot.last.digest else {
            throw Violation("node \(node) took a snapshot at entry \(snapshot.index), which is not committed")
        }
    }

    /// Whatever a message promises must be on the sender's disk before the message is sent.
    mutating func sends(
        _ message: Message, to peer: NodeID, from engine: Engine, _ truth: DurableTruth, _ coverage: inout Coverage
    ) throws(Violation) {
        let node = engine.replica.id
        var promised: LogIndex?
        switch message {
        case .requestVote(let question):
            guard truth.hardState == HardState(term: question.term, vote: node) else {
                throw Violation("node \(node) asks for votes in term \(question.term), which is not on its disk")
            }
        case .requestVoteReply(let reply) where reply.granted:
            guard truth.hardState == HardState(term: reply.term, vote: peer) else {
                throw Violation("node \(node) sends a vote for \(peer) in term \(reply.term) that is not on its disk")
            }
            try voted(node, for: peer, in: reply.term)
        case .appendEntriesReply(let reply):
            switch reply.result {
            case .durable(let index): promised = index
            case .conflict: coverage.add(.appendConflicts)
            case .installing: break
            }
        case .snapshotOffer(let offer):
            guard snapshots[offer.snapshot.index] == offer.snapshot else {
                throw Violation("node \(node) offers a snapshot at entry \(offer.snapshot.index) that no node took")
            }
        case .heartbeatReply(let reply): promised = reply.durable
        case .readIndex: coverage.add(.followerReads)
        case .timeoutNow: coverage.add(.leadershipTransfers)
        case .preVote, .preVoteReply, .requestVoteReply, .appendEntries, .heartbeat, .readIndexReply, .health: break
        }
        guard let promised else { return }
        guard promised > engine.replica.log.base.index else {
            // Entries below the log's base are in a snapshot. They count as durable once the log on disk starts behind that
            // snapshot.
            guard truth.reaches(promised) else {
                throw Violation("node \(node) acknowledges entry \(promised), but its log ends before it")
            }
            return
        }
        guard let digest = engine.replica.log.digest(at: promised), truth.holds(digest, at: promised) else {
            throw Violation("node \(node) acknowledges entry \(promised), which is not on its disk")
        }
    }

    /// Called after a node's commit index moved. An index holds the same entry at all nodes forever, and a newly committed entry
    /// is on the disks of a majority.
    mutating func checkCommitted(
        _ engine: Engine, from first: LogIndex, _ disks: [SimulatedNode], _ coverage: inout Coverage
    ) throws(Violation) {
        let replica = engine.replica
        guard first <= replica.commit else { return }
        for index in first...replica.commit {
            guard let digest = replica.log.digest(at: index) else {
                guard index <= LogIndex(committed.count) else {
                    throw Violation("node \(replica.id) has a snapshot of entry \(index), which no node committed")
                }
                continue
            }
            if index <= LogIndex(committed.count) {
                guard committed[Int(index - 1)] == digest else {
                    throw Violation("entry \(index) was committed twice, with other content at node \(replica.id)")
                }
                continue
            }
            precondition(index == LogIndex(committed.count) + 1, "commit indexes are checked in order")
            let holders = disks.indices.filter { disks[$0].truth.holds(digest, at: index) }.map { disks[$0].id }
            guard MembersCheck.isQuorum(of: replica.configuration, holders.contains) else {
                throw Violation("node \(replica.id) commits entry \(index), which is on the disks of \(holders) alone")
            }
            committed.append(digest)
            guard let entry = entries[digest] else { throw Violation("entry \(index) was committed and never written") }
            try reference.apply(entry, &coverage)
            mostTrashed = max(mostTrashed, reference.state.machine.totals(state: .trashed))
            guard let configuration = entry.configuration else { continue }
            try members.commit(configuration)
            if configuration.phase == .joint { coverage.add(.jointConfigurations) }
        }
        // Comparing whole boards is slow, so look at every 32nd entry only; `checkEnd` compares all nodes.
        let index = engine.state.index
        if index % 32 == 0, index == reference.state.index,
            Fingerprint.of(engine.state.machine) != Fingerprint.of(reference.state.machine)
        {
            throw Violation("node \(replica.id) has a board that differs from the log's, at entry \(index)")
        }
    }

    /// The sessions that silence has ended since the last call.
    mutating func takeEndedSessions() -> [UInt64] { reference.takeEndedSessions() }

    /// What bulk operations have done to jobs since the last call.
    mutating func takeBulkChanges() -> [JobEvent] { reference.bulk.takeChanges() }

    /// A client was told that it owns these jobs.
    func claimed(_ jobs: [Job], by client: String) throws(Violation) {
        for job in jobs {
            guard let fence = job.fence, job.owner == client else {
                throw Violation("client \(client) got job \(job.id) that is not claimed for it")
            }
            // The answer to an older claim may arrive late, but a consumed job is never claimed again.
            if let consumer = consumedBy[job.id], fence > consumer {
                throw Violation("job \(job.id) was claimed with fence \(fence) after it had been consumed")
            }
        }
    }

    /// A client was told that it consumed this job. False if it was told so before.
    mutating func consumed(_ job: JobID, fence: UInt64) throws(Violation) -> Bool {
        guard let other = consumedBy.updateValue(fence, forKey: job) else { return true }
        guard other == fence else { throw Violation("job \(job) was consumed twice, with fences \(other) and \(fence)") }
        return false
    }

    /// Called after all faults have ended: all nodes have the same log and the same boards, and every acknowledged job is there.
    func checkEnd(_ engines: [Engine], posted: [JobID]) throws(Violation) {
        let board = Fingerprint.of(reference.state.machine)
        for engine in engines {
            guard engine.state.index == reference.state.index else {
                throw Violation("node \(engine.replica.id) has applied entry \(engine.state.index), not \(reference.state.index)")
            }
            guard Fingerprint.of(engine.state.machine) == board else {
                throw Violation("node \(engine.replica.id) has a board that differs from the log's")
            }
        }
        let purged = reference.purged
        for job in posted where !purged.contains(job) {
            guard let state = engines[0].state.machine.job(job, on: SimulatedClient.board)?.state else {
                throw Violation("acknowledged job \(job) is missing")
            }
            if consumedBy[job] != nil, state != .complete { throw Violation("consumed job \(job) is \(state.name)") }
            guard state == .complete || state == .trashed else {
                throw Violation("acknowledged job \(job) was \(state.name) when nothing was left to claim")
            }
        }
        for engine in engines { InvariantChecker(engine.state.machine).checkOrStop() }
    }
}

/// A violated safety property.
package struct Violation: Error, Sendable, CustomStringConvertible {
    package var description: String

    init(_ description: String) {
        self.description = description
    }
}
