extension Replica {
    /// Handles a message from a node that claims to lead `messageTerm`. Returns true if this node follows it now.
    mutating func acceptLeader(_ from: NodeID, term messageTerm: Term, _ outputs: inout [ReplicaOutput]) -> Bool {
        guard messageTerm >= term else { return false }
        if messageTerm == term, let leader, leader != from {
            outputs.append(.halt("nodes \(leader) and \(from) both lead term \(term)"))
            return false
        }
        if messageTerm > term || leader != from || role != .follower { follow(from, term: messageTerm, &outputs) }
        return true
    }

    mutating func noteLeaderContact() {
        knownLeader.heard(now: now.monotonic)
        election.leaderFound()
        resetElectionDeadline()
    }

    mutating func receive(_ heartbeat: Heartbeat, from: NodeID, _ outputs: inout [ReplicaOutput]) {
        guard acceptLeader(from, term: heartbeat.term, &outputs) else {
            if heartbeat.term < term {
                let reply = HeartbeatReply(
                    term: term, round: 0, durable: 0, wall: now.wall, headroom: headroom, memory: settings.memoryBytes)
                outputs.append(.send(to: from, .heartbeatReply(reply)))
            }
            return
        }
        // A leader that reports a hanging disk does not count as alive (etcd#13527).
        if UInt64(heartbeat.oldestWriteAge) < settings.electionTimeout { noteLeaderContact() }
        follow(commit: heartbeat.commit, &outputs)
        let reply = HeartbeatReply(
            term: term, round: heartbeat.round, durable: min(matchedThrough, disk.durableIndex), wall: now.wall,
            headroom: headroom,
            memory: settings.memoryBytes)
        outputs.append(.send(to: from, .heartbeatReply(reply)))
    }

    mutating func receive(_ append: AppendEntries, from: NodeID, _ outputs: inout [ReplicaOutput]) {
        guard acceptLeader(from, term: append.term, &outputs) else {
            if append.term < term {
                let result = AppendEntriesReply.Result.conflict(at: append.previousIndex, hintIndex: 1, hintTerm: 0)
                outputs.append(.send(to: from, .appendEntriesReply(AppendEntriesReply(term: term, result: result))))
            }
            return
        }
        noteLeaderContact()
        guard let append = withoutCompacted(append, &outputs) else { return }
        guard log.term(at: append.previousIndex) == append.previousTerm else {
            let conflict = conflict(before: append.previousIndex)
            outputs.append(.send(to: from, .appendEntriesReply(AppendEntriesReply(term: term, result: conflict))))
            return
        }
        guard log.digest(at: append.previousIndex) == append.previousDigest else {
            return outputs.append(contradiction("entry \(append.previousIndex) of term \(append.previousTerm)"))
        }
        guard let new = newEntries(of: append, &outputs), !mustWaitForHeadroom(new) else { return }
        guard store(new, &outputs) else { return }
        let match = append.previousIndex + LogIndex(append.entries.count)
        matchedThrough = max(matchedThrough, match)
        follow(commit: append.commit, &outputs)
        let reply = Message.appendEntriesReply(AppendEntriesReply(term: term, result: .durable(match)))
        if match <= disk.durableIndex {
            outputs.append(.send(to: from, reply))
        } else {
            sendWhenDurable(reply, to: from, &outputs)
        }
    }

    /// Drops the entries that this log has compacted, which are committed. Returns nil if there is nothing left to append, or
    /// if the leader's entries contradict the committed ones.
    private mutating func withoutCompacted(_ append: AppendEntries, _ outputs: inout [ReplicaOutput]) -> AppendEntries? {
        let base = log.base
        guard append.previousIndex < base.index else { return append }
        var rest = append
        let gone = min(Int(base.index - append.previousIndex), append.entries.count)
        rest.entries.removeFirst(gone)
        if rest.entries.isEmpty {
            // All of these entries were compacted here, so they can be acknowledged.
            let match = append.previousIndex + LogIndex(gone)
            matchedThrough = max(matchedThrough, match)
            sendWhenDurable(.appendEntriesReply(AppendEntriesReply(term: term, result: .durable(match))), to: leader!, &outputs)
            return nil
        }
        guard append.entries[gone - 1].digest == base.digest else {
            outputs.append(contradiction("committed entry \(base.index) of term \(base.term)"))
            return nil
        }
        rest.previousIndex = base.index
        rest.previousTerm = base.term
        rest.previousDigest = base.digest
        return rest
    }

    /// Halts because the leader has another entry than this log. It names the leader, since either of the two may be at fault.
    private func contradiction(_ entry: String) -> ReplicaOutput {
        .halt("\(entry) differs from that of node \(leader!), the leader")
    }

    /// Tells the leader where to probe next (dissertation, section 3.5).
    private func conflict(before index: LogIndex) -> AppendEntriesReply.Result {
        guard let term = log.term(at: index) else {
            return .conflict(at: index, hintIndex: log.lastIndex + 1, hintTerm: 0)
        }
        return .conflict(at: index, hintIndex: log.firstIndex(ofTermAt: index), hintTerm: term)
    }

    /// The entries that this log does not have yet; nil if the entries are not a valid chain, or contradict this log.
    private mutating func newEntries(of append: AppendEntries, _ outputs: inout [ReplicaOutput]) -> ArraySlice<Entry>? {
        var index = append.previousIndex
        var parent = append.previousDigest
        var term = append.previousTerm
        for entry in append.entries {
            guard entry.index == index + 1, entry.parent == parent, entry.term >= term, entry.term <= append.term else {
                return nil
            }
            index = entry.index
            parent = entry.digest
            term = entry.term
        }
        var known = 0
        for entry in append.entries {
            guard let here = log.summary(at: entry.index), here.term == entry.term else { break }
            guard here.digest == entry.digest else {
                outputs.append(contradiction("entry \(entry.index) of term \(entry.term)"))
                return nil
            }
            known += 1
        }
        return append.entries[known...]
    }

    /// Appends the entries and truncates conflicting ones. Returns false if that would remove a committed entry.
    private mutating func store(_ new: ArraySlice<Entry>, _ outputs: inout [ReplicaOutput]) -> Bool {
        guard let first = new.first else { return true }
        if let unknown = new.first(where: { $0.kind == .configuration && $0.configuration == nil }) {
            outputs.append(.halt("entry \(unknown.index) holds a configuration that this version does not know"))
            return false
        }
        var truncateFrom: LogIndex?
        if first.index <= log.lastIndex {
            guard first.index > max(commit, members.logged.committed.index) else {
                outputs.append(contradiction("committed entry \(first.index)"))
                return false
            }
            truncateFrom = first.index
            log.truncate(from: first.index)
            disk.truncate(from: first.index)
            if members.pendingIndex >= first.index { use(LoggedConfigurations(committed: members.logged.committed), &outputs) }
        }
        for entry in new {
            log.append(entry)
            if entry.kind == .configuration, let next = entry.configuration { use(members.logged.appending(next), &outputs) }
        }
        clock.stored(at: now.monotonic)
        persist(truncateFrom: truncateFrom, entries: Array(new), &outputs)
        return true
    }

    /// The leader's commit index is valid here only as far as this log is known to equal the leader's.
    func commitLimit(_ leaderCommit: LogIndex) -> LogIndex {
        min(leaderCommit, matchedThrough)
    }

    mutating func follow(commit leaderCommit: LogIndex, _ outputs: inout [ReplicaOutput]) {
        let limit = min(commitLimit(leaderCommit), lastApplicable)
        guard limit > commit else { return }
        commit = limit
        noteCommittedConfiguration()
        outputs.append(.committed(commit))
    }
}
