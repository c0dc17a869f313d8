/// A job's output or a request, as a snapshot has it.
package enum SavedConversation: Sendable, Equatable {
    case output(JobOutput)
    case request(KeptRequest)
}

extension BoardMachine {
    /// The output by its jobs' posting positions, and then the requests by board and id.
    var savedConversations: [SavedConversation] {
        var outputs: [JobOutput] = []
        var requests: [KeptRequest] = []
        conversations.outputs.forEach { outputs.append($1) }
        conversations.requests.forEach { requests.append($1) }
        return outputs.sorted { $0.job.position < $1.job.position }.map { .output($0) }
            + requests.sorted { $0.key < $1.key }.map { .request($0) }
    }
}

extension BoardRestorer {
    package mutating func add(_ part: SavedConversation) throws(BrokenInvariant) {
        try beginPartOfPage()
        try require(machine.format.has(.conversations), "the snapshot has output of a later format")
        switch part {
        case .output(let output):
            try check(output)
            machine.conversations.insert(output)
        case .request(let request):
            try check(request)
            machine.conversations.insert(request)
        }
        try requireWithinCount()
    }

    private mutating func check(_ output: JobOutput) throws(BrokenInvariant) {
        let limits = machine.limits
        let last = machine.conversations.counters.last
        try check(output.job, stamp: output.stamp)
        try require(lastConversation.job < output.job.position && lastConversation.request == nil, "output is out of order")
        lastConversation.job = output.job.position
        var position = output.droppedThrough
        for entry in output.entries {
            let fits = entry.position > position && entry.kind != .end && entry.value.count <= limits.outputValueBytes
            try require(fits && entry.from < entry.position, "\(output.job.id) has an impossible entry in its output")
            position = entry.position
        }
        let isBounded =
            output.entries.bytes <= limits.jobOutputBytes && output.drafts.count <= limits.outputDrafts
            && output.counts.count <= limits.outputCountsBytes
            && output.drafts.allSatisfy {
                $0.from <= last && max($0.topic.utf8.count, $0.step?.utf8.count ?? 0) <= limits.nameBytes
            }
        let isPast =
            max(position, output.countedFrom, output.continuedAfter) <= last && output.endedOn ?? machine.now <= machine.now
        let isCounted = output.count < 1 << 62 && (0..<1 << 62).contains(output.paidAt) && output.endedOn?.milliseconds ?? 0 >= 0
        try require(isBounded && isPast && isCounted, "\(output.job.id) has impossible output")
        let isOnly = output.endedOn == nil || machine.conversations.output(ofEnded: output.job.key) == nil
        try require(isOnly, "\(output.job.id) has ended twice")
    }

    private mutating func check(_ request: KeptRequest) throws(BrokenInvariant) {
        try check(request.job, stamp: request.state == .pending ? nil : request.stamp)
        try Self.accept { [machine] () throws(JobboardError) in try machine.validator.check(request: request.id) }
        try require(lastConversation.request.map { $0 < request.key } ?? true, "request \(request.id) is out of order")
        lastConversation.request = request.key
        let isPast = (0...machine.now.milliseconds).contains(request.closedOn.milliseconds)
        try require(
            request.state != .trashed && request.value.count <= machine.limits.signalBytes && isPast,
            "request \(request.id) is impossible")
    }

    private mutating func check(_ job: JobLink, stamp: UInt64?) throws(BrokenInvariant) {
        try Self.accept { [machine] () throws(JobboardError) in try machine.validator.check(board: job.board) }
        try require(job.position >= 1 && job.position <= machine.lastPosition, "\(job.id) was never posted")
        guard let stamp else { return }
        let isNew = conversationStamps.insert(stamp).inserted
        try require(isNew && stamp <= machine.conversations.counters.last, "\(job.id) has an impossible place among all output")
    }
}

extension InvariantChecker {
    /// Checks that nothing is kept for a job that should be in memory and isn't, and that no asker waits in vain.
    func checkConversations() throws(BrokenInvariant) {
        let limits = machine.limits
        let all = machine.conversations
        try require(all.outputBytes <= limits.outputBytes && all.answerBytes <= limits.answersBytes, "output exceeds its budget")
        var recount = Conversations()
        var held: [UInt64: Set<String>] = [:]
        for part in machine.savedConversations {
            switch part {
            case .output(let output):
                recount.insert(output)
                let isUnfinished = machine.slot(of: output.job).map { slots[$0].state != .complete } ?? false
                try require(!isWhole || isUnfinished == (output.endedOn == nil), "\(output.job.id) and its output differ")
            case .request(let request):
                recount.insert(request)
                guard isWhole, request.state == .pending else { continue }
                if held[request.job.position] == nil,
                    let values = machine.slot(of: request.job).flatMap({ slots[$0].workflow })?.values
                {
                    held[request.job.position] = Set(values.steps.compactMap(\.request) + values.inbox.compactMap(\.request))
                }
                try require(held[request.job.position]?.contains(request.id) == true, "no job has request \(request.id)")
            }
        }
        let isSame =
            (recount.ownBytes, recount.outputBytes, recount.answerBytes) == (all.ownBytes, all.outputBytes, all.answerBytes)
        try require(isSame, "the size of the output differs from a recount")
    }
}

extension Mixer {
    mutating func combine(_ part: SavedConversation) {
        switch part {
        case .output(let output):
            combine(output.job)
            combine(output.endedOn)
            combine(output.endedAt)
            if let id = output.successor { combine(id) }
            combine(output.counts)
            let numbers = [
                output.stamp, output.droppedThrough, output.fence, output.count, output.countedFrom, output.continuedAfter,
            ]
            for number in numbers + [UInt64(output.paidAt)] { combine(number) }
            for draft in output.drafts {
                for text in [draft.topic, draft.step] { combine(text) }
                combine(draft.from)
            }
            for entry in output.entries {
                combine(entry.position)
                combine(entry.from)
                combine(UInt64(entry.attempt) << 8 | UInt64(entry.kind.rawValue))
                combine(entry.time)
                combine(entry.topic)
                combine(entry.step)
                combine(entry.value)
            }
        case .request(let request):
            combine(request.job)
            combine(request.id)
            combine(request.value)
            combine(request.closedOn)
            for number in [request.content, request.closedAt, request.stamp, UInt64(request.state.rawValue)] { combine(number) }
        }
    }
}

extension TimeRewind {
    func moved(_ part: SavedConversation) -> SavedConversation {
        switch part {
        case .output(var output):
            output.endedOn = output.endedOn.map { moved($0) }
            output.paidAt = 0
            output.entries = OutputEntries(
                output.entries.map { entry in
                    var entry = entry
                    entry.time = entry.time.map { moved($0) }
                    return entry
                })
            return .output(output)
        case .request(var request):
            request.closedOn = moved(request.closedOn)
            return .request(request)
        }
    }
}
