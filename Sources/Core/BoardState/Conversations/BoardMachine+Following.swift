/// Reading output and answers, and deleting them with their jobs.
extension BoardMachine {
    /// Followers and askers get this long to read, even if their board keeps no complete jobs.
    private static var graceMilliseconds: Int64 { 60_000 }
    /// The most entries that one page looks at, and the size at which it ends.
    private static var pageBounds: (entries: Int, bytes: Int) { (4096, 256 << 10) }

    /// What output and answers take of `accountedBytes`. They have their own budgets, and don't count against the memory limit.
    package var conversationBytes: Int { conversations.outputBytes + conversations.answerBytes }
    package var outputBytes: Int { conversations.outputBytes }
    /// The jobs that have new output since the block began, and the requests that were closed.
    package var hasNews: Bool { !conversations.newOutput.isEmpty || !conversations.newAnswers.isEmpty }
    package var newOutput: [JobKey] { conversations.newOutput }
    package var newAnswers: [RequestKey] { conversations.newAnswers }

    package func output(_ query: OutputQuery, at time: JobTimestamp) throws(JobboardError) -> OutputPage {
        try format.require(.conversations, for: "following a job")
        let counters = conversations.counters
        guard query.after <= counters.last else {
            throw JobboardError(.invalidArgument, "after must be 0 or the position of an entry")
        }
        guard query.limit > 0 else { throw JobboardError(.invalidArgument, "limit must be at least 1") }
        let slot = try? find(query.job, on: query.board)
        let key = JobKey(board: query.board, id: query.job)
        var page = OutputPage(entries: [], cursor: query.after)
        var output = if let slot { conversations.outputs[slots[slot].position] } else { conversations.output(ofEnded: key) }
        if let kept = output, isDeleted(kept, at: time) { output = nil }
        if let output {
            guard read(output, query, into: &page) else { return page }
        } else {
            let dropped = query.after < counters.droppedThrough ? counters.droppedJobsEndedBy : JobTimestamp(milliseconds: 0)
            guard let slot else {
                page.unknownJobsDroppedThrough = dropped
                return page
            }
            if slots[slot].state == .complete, slots[slot].lastModified <= dropped {
                page.entries.append(OutputEntry(.dropped, position: page.cursor))
            }
        }
        let state = slot.map { slots[$0].state } ?? .complete
        if state == .complete || state == .trashed {
            page.entries.append(OutputEntry(endAt: page.cursor, state: state, successor: output?.successor))
        }
        return page
    }

    /// The number of an unfinished job's entries after the query's position, of any topic.
    package func countEntries(of query: OutputQuery) -> Int {
        guard let slot = try? find(query.job, on: query.board), let output = conversations.outputs[slots[slot].position] else {
            return 0
        }
        return output.entries.count - output.entries.offset(after: query.after)
    }

    /// Returns whether the page has reached the last entry.
    private func read(_ output: JobOutput, _ query: OutputQuery, into page: inout OutputPage) -> Bool {
        let start = output.entries.offset(after: query.after)
        if let position = output.gap(after: query.after, beforeEntry: start) {
            page.entries.append(OutputEntry(.dropped, position: position))
            page.cursor = position
        }
        let topic = query.topic.map { Array($0.utf8) }
        var bytes = 0
        for offset in start..<output.entries.count {
            guard offset - start < Self.pageBounds.entries, bytes < Self.pageBounds.bytes, page.entries.count < query.limit else {
                return false
            }
            page.cursor = output.entries.position(at: offset)
            if let topic, !output.entries.concerns(topic, at: offset) { continue }
            let entry = output.entries[offset]
            bytes += entry.byteCount
            page.entries.append(entry)
        }
        return true
    }

    package func status(of key: RequestKey, at time: JobTimestamp) throws(JobboardError) -> RequestStatus {
        try format.require(.conversations, for: "asking a job")
        guard let request = request(key, at: time) else {
            throw JobboardError(.notFound, "board \(key.board) has no request '\(key.id)': it was never made, or is forgotten")
        }
        let isTrashed = request.state == .pending && slot(of: request.job).map { slots[$0].state } == .trashed
        return RequestStatus(isTrashed ? .trashed : request.state, job: request.job.id, value: request.value)
    }

    /// Nil also if it was deleted with its job.
    func request(_ key: RequestKey, at time: JobTimestamp) -> KeptRequest? {
        conversations.requests[key].flatMap { isDeleted($0, at: time) ? nil : $0 }
    }

    // MARK: Deleting

    private func isDeleted(_ output: JobOutput, at time: JobTimestamp, grace: Int64 = graceMilliseconds) -> Bool {
        output.endedOn.map { isDeleted(output.job, since: ($0, output.endedAt), at: time, grace: grace) } ?? false
    }

    private func isDeleted(_ request: KeptRequest, at time: JobTimestamp, grace: Int64 = graceMilliseconds) -> Bool {
        request.state != .pending && isDeleted(request.job, since: (request.closedOn, request.closedAt), at: time, grace: grace)
    }

    /// Whether a job has left memory, and the archive doesn't serve the jobs that ended then. No purge could find it any more, so
    /// nothing of it may stay.
    private func isDeleted(_ job: JobLink, since end: (time: JobTimestamp, position: UInt64), at time: JobTimestamp, grace: Int64)
        -> Bool
    {
        guard slot(of: job) == nil else { return false }
        let settings = currentSettings(of: job.board)
        let isStored = !settings.keepsNoCompleteJobs && archive[.finished].map { $0.isKept && $0.keeps(end.position) } == true
        let age = (isStored ? settings.completeMilliseconds : 0).map { max(grace, Int64(clamping: $0)) }
        return end.time.milliseconds <= deletions.floor(of: job.board)
            || max(now, time).milliseconds - end.time.milliseconds >= age ?? .max
    }

    /// For an erasure: removes what is only hidden so far.
    mutating func eraseDeletedConversations() {
        var positions: [UInt64] = []
        var keys: [RequestKey] = []
        conversations.outputs.forEach { position, output in
            if isDeleted(output, at: now, grace: 0) { positions.append(position) }
        }
        conversations.requests.forEach { key, request in
            if isDeleted(request, at: now, grace: 0) { keys.append(key) }
        }
        for position in positions { _ = conversations.takeOutput(at: position) }
        for key in keys { _ = conversations.takeRequest(key) }
    }

    /// A job in memory is about to be purged.
    mutating func deleteConversations(of slot: Slot) {
        _ = conversations.takeOutput(at: slots[slot].position)
        conversations.delete(link(to: slot).key, before: lastPosition + 1)
    }
}

extension JobOutput {
    /// The position of the `dropped` entry that a follower gets first, if any. `next`: the offset of the entry after its cursor.
    fileprivate func gap(after cursor: UInt64, beforeEntry next: Int) -> UInt64? {
        guard cursor > droppedThrough else { return cursor < droppedThrough ? droppedThrough : nil }
        guard next == 0 || entries.position(at: next - 1) != cursor else { return nil }
        // It has read entries that a restored backup lacks, so nothing will void them.
        guard next < entries.count else { return endedOn == nil ? nil : cursor }
        return entries.position(at: next) - 1 > cursor ? entries.position(at: next) - 1 : nil
    }
}
