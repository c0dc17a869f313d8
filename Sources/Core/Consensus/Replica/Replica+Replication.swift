/// What a leader sends to each follower, and when.
extension Replica {
    /// Prepares another attempt for each follower that has not answered in time.
    mutating func retryStuckFollowers(_ outputs: inout [ReplicaOutput]) {
        guard case .leader(var leadership) = role else { return }
        for slot in leadership.followers.indices {
            let follower = leadership.followers[slot]
            switch follower.mode {
            case .streaming where follower.inFlight.first.map { now.monotonic - $0.sentAt > settings.electionTimeout } ?? false:
                // The entries may still be on their way. If they were lost, the follower answers with a conflict.
                guard now.monotonic - follower.inquiredAt > 2 * settings.heartbeat, follower.next > log.base.index else { break }
                leadership.followers[slot].inquiredAt = now.monotonic
                outputs.append(.send(to: members.all[slot], append(after: follower.next - 1, [])))
            case .probing(let sentAt?) where now.monotonic - sentAt > 2 * settings.heartbeat:
                leadership.followers[slot].mode = .probing(sentAt: nil)
                leadership.followers[slot].isRepeating = true
            case .installing(let offeredAt) where now.monotonic - offeredAt > 2 * settings.heartbeat:
                // Offer the snapshot again: the reply tells how much of it the follower has.
                leadership.followers[slot].mode = .probing(sentAt: nil)
            case .streaming, .probing, .loading, .installing: break
            }
        }
        role = .leader(leadership)
    }

    /// Sends every follower as much as it can take now.
    mutating func sendAppends(_ outputs: inout [ReplicaOutput]) {
        for (slot, peer) in members.all.enumerated() where peer != id { send(to: peer, slot, &outputs) }
    }

    mutating func send(to peer: NodeID, _ slot: Int, _ outputs: inout [ReplicaOutput]) {
        guard case .leader(var leadership) = role else { return }
        // Drop the other references, so that `leadership` and `follower` are changed in place and not copied.
        role = .follower
        var follower = Progress(next: 1, now: 0)
        swap(&follower, &leadership.followers[slot])
        while true {
            let isOutOfSpace = follower.headroom?.isShort == true && skipsToSnapshot(&follower)
            guard follower.next > log.base.index, !isOutOfSpace else {
                offerSnapshot(to: peer, &follower, &outputs)
                break
            }
            guard let entries = sendable(&follower, peer, &outputs) else { break }
            let previous = follower.next - 1
            outputs.append(.send(to: peer, append(after: previous, entries)))
            if case .probing = follower.mode {
                follower.mode = .probing(sentAt: now.monotonic)
                break
            }
            follower.sent(
                last: previous + LogIndex(entries.count), bytes: entries.reduce(0) { $0 + $1.block.count }, now: now.monotonic)
        }
        leadership.followers[slot] = follower
        role = .leader(leadership)
    }

    /// A follower whose disk takes no more entries never learns that its jobs have ended. A snapshot frees their space.
    private func skipsToSnapshot(_ follower: inout Progress) -> Bool {
        guard isStalled(follower), offer(after: follower.match) != nil else { return false }
        if case .streaming = follower.mode { follower.startProbing(from: follower.match + 1) }
        return offer(after: follower.next - 1) != nil
    }

    /// Offers a snapshot in place of the entries that the follower needs.
    private func offerSnapshot(to peer: NodeID, _ follower: inout Progress, _ outputs: inout [ReplicaOutput]) {
        switch follower.mode {
        case .installing, .loading, .probing(sentAt: .some): return
        case .streaming, .probing(sentAt: nil): break
        }
        guard let offer = offer(after: follower.next - 1) else { return }
        outputs.append(.send(to: peer, .snapshotOffer(offer)))
        follower.mode = .installing(offeredAt: now.monotonic)
    }

    func append(after previous: LogIndex, _ entries: [Entry]) -> Message {
        .appendEntries(
            AppendEntries(
                term: term, previousIndex: previous, previousTerm: log.term(at: previous)!,
                previousDigest: log.digest(at: previous)!, commit: commit, entries: entries))
    }

    /// The entries to send to a follower now: empty for a probe without entries, nil to send nothing.
    private func sendable(_ follower: inout Progress, _ peer: NodeID, _ outputs: inout [ReplicaOutput]) -> [Entry]? {
        switch follower.mode {
        case .loading, .installing, .probing(sentAt: .some):
            return nil
        case .probing(sentAt: nil):
            // The follower already has the whole log.
            guard follower.match < log.lastIndex else { return nil }
            // A probe carries entries only if they are in memory. A repeated probe never does: if the follower does not answer,
            // they would queue up and fill this node's memory.
            let entries = follower.isRepeating ? [] : log.entries(from: follower.next, maxBytes: settings.appendBytes) ?? []
            // Large ones could take longer than a probe waits, and would then be sent twice.
            return entries.reduce(0) { $0 + $1.block.count } <= 64 << 10 ? entries : []
        case .streaming:
            guard follower.next <= log.lastIndex, follower.inFlight.count < settings.inFlightBlocks,
                follower.inFlightBytes < settings.inFlightBytes
            else { return nil }
            if let entries = log.entries(from: follower.next, maxBytes: settings.appendBytes) { return entries }
            // The entries are only on disk. Load them once nothing else is in flight to this follower.
            guard follower.inFlight.isEmpty else { return nil }
            follower.mode = .loading
            outputs.append(.load(for: peer, from: follower.next, maxBytes: settings.appendBytes))
            return nil
        }
    }

    mutating func loaded(_ entries: [Entry], for peer: NodeID, _ outputs: inout [ReplicaOutput]) {
        guard case .leader(var leadership) = role, let slot = members.offset(of: peer),
            case .loading = leadership.followers[slot].mode
        else { return }
        var follower = leadership.followers[slot]
        follower.mode = .streaming
        let previous = follower.next - 1
        // Send the loaded entries only if they are still those of the log, which may have been truncated meanwhile.
        let valid = entries.enumerated().allSatisfy { log.digest(at: follower.next + LogIndex($0)) == $1.digest }
        if valid, !entries.isEmpty {
            outputs.append(.send(to: peer, append(after: previous, entries)))
            follower.sent(
                last: previous + LogIndex(entries.count), bytes: entries.reduce(0) { $0 + $1.block.count }, now: now.monotonic)
        } else if entries.isEmpty, let offer = offer(after: previous) {
            // The entries are unreadable here and may be compacted on every peer, so offer a snapshot instead.
            outputs.append(.send(to: peer, .snapshotOffer(offer)))
            follower.mode = .installing(offeredAt: now.monotonic)
        } else {
            // The follower is probed again after a while.
            follower.startProbing(from: follower.match + 1)
            follower.mode = .probing(sentAt: now.monotonic)
        }
        leadership.followers[slot] = follower
        role = .leader(leadership)
    }
}
