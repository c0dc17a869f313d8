/// Snapshots replace the beginning of the log (Raft paper, section 7).
///
/// The leader offers its newest snapshot to a follower that needs entries which the leader's log no longer has, or whose disk is
/// too full for them. The follower fetches the pieces outside of the replica, from any peer, and reports its progress whenever it
/// gets another offer. When the whole snapshot is durable, one write empties the log and lets it continue after the snapshot.
extension Replica {
    mutating func tookSnapshot(_ taken: SnapshotReference) {
        invariant(taken.index <= applied, "a snapshot of entry \(taken.index), with entries applied up to \(applied)")
        if taken.index > snapshot?.index ?? 0 { snapshots.newest = taken }
    }

    /// The snapshot to offer to a follower that needs the entry after `previous`; nil if there is none that contains it.
    func offer(after previous: LogIndex) -> SnapshotOffer? {
        guard let snapshot, snapshot.index >= log.base.index, snapshot.index > previous else { return nil }
        return SnapshotOffer(term: term, snapshot: snapshot)
    }

    mutating func receive(_ offer: SnapshotOffer, from: NodeID, _ outputs: inout [ReplicaOutput]) {
        guard acceptLeader(from, term: offer.term, &outputs) else {
            if offer.term < term {
                let result = AppendEntriesReply.Result.conflict(at: offer.snapshot.index, hintIndex: 1, hintTerm: 0)
                outputs.append(.send(to: from, .appendEntriesReply(AppendEntriesReply(term: term, result: result))))
            }
            return
        }
        noteLeaderContact()
        let last = offer.snapshot.last
        if holds(last) { return confirm(last.index, to: from, &outputs) }
        guard last.index > commit else {
            return outputs.append(.halt("node \(from) has a snapshot that contradicts committed entry \(last.index)"))
        }
        snapshots.offered = (last.index, now.monotonic)
        // Finish the present fetch first: if the leader takes snapshots faster than we can fetch them, we would never have a
        // whole one.
        if snapshots.fetch(offer.snapshot, now: now.monotonic) {
            outputs.append(.fetchSnapshot(offer.snapshot, from: from))
        }
        let pieces = snapshots.fetching?.pieces ?? 0
        outputs.append(.send(to: from, .appendEntriesReply(AppendEntriesReply(term: term, result: .installing(pieces: pieces)))))
    }

    /// This node stores no entries until it has a snapshot, which may not fit. Once the offers have ended it can't find out, so
    /// after a while it trusts an ample disk.
    package var awaitsSnapshot: Bool {
        guard !isLeader, commit < snapshots.offered.index else { return false }
        return headroom < .ample || now.monotonic - snapshots.offered.at < 60 * settings.electionTimeout
    }

    /// Ends a fetch that failed. If the disk is short of headroom, the next attempt has to wait: it would most likely fail
    /// again after all pieces were sent.
    mutating func fetchFailed(_ failed: SnapshotReference) {
        guard snapshots.endFetch(of: failed), headroom != .ample else { return }
        snapshots.wait(until: now.monotonic + 2 * settings.electionTimeout)
    }

    /// Whether this log contains exactly this entry. Compacted entries were committed, so they are the same at every node.
    private func holds(_ last: EntrySummary) -> Bool {
        last.index < log.base.index || log.digest(at: last.index) == last.digest
    }

    /// Tells the leader that this node has everything up to `index`, which is committed.
    private mutating func confirm(_ index: LogIndex, to leader: NodeID, _ outputs: inout [ReplicaOutput]) {
        matchedThrough = max(matchedThrough, index)
        follow(commit: index, &outputs)
        sendWhenDurable(.appendEntriesReply(AppendEntriesReply(term: term, result: .durable(index))), to: leader, &outputs)
    }

    mutating func install(_ fetched: SnapshotReference, _ configuration: Configuration?, _ outputs: inout [ReplicaOutput]) {
        guard snapshots.endFetch(of: fetched) else { return }
        guard !holds(fetched.last) else { return }
        invariant(fetched.index > commit, "a snapshot that contradicts committed entry \(fetched.index)")
        // This log ends before the snapshot's last entry or has another one there, so the snapshot contains every entry of it
        // that can have been committed. Entries acknowledged to this leader count as durable until the snapshot has replaced
        // them.
        disk.truncate(from: max(matchedThrough, commit) + 1)
        log.reset(to: fetched.last)
        clock.stored(at: now.monotonic)
        commit = fetched.index
        applied = fetched.index
        use(LoggedConfigurations(committed: configuration ?? members.logged.committed), &outputs)
        persist(reset: fetched.last, &outputs)
        snapshots.newest = fetched
        // Committed entries are in the log of every later leader (leader completeness).
        matchedThrough = fetched.index
        outputs.append(.install(fetched))
        guard let leader, leader != id else { return }
        sendWhenDurable(
            .appendEntriesReply(AppendEntriesReply(term: term, result: .durable(fetched.index))), to: leader, &outputs)
    }
}
