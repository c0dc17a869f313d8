package import Primitives

/// The arguments about output, requests, and signals that come with a post.
extension CommandValidator {
    package func check(_ want: EmitRequest) throws(JobboardError) {
        try check(want.claim)
        try Self.demand(want.first < 1 << 53, "first must be the number of values that the claim has emitted before")
        if let counts = want.counts {
            try Self.demand(!counts.isEmpty, "counts must be JSON")
            try check(json: counts, "counts", atMost: limits.outputCountsBytes)
        }
        for value in want.values {
            try check(value.topic, "a topic")
            try Self.demand(
                value.topic.utf8.first != UInt8(ascii: "$") || value.topic == OutputEntry.logTopic
                    || value.topic == EmitRequest.voidTopic && value.step != nil,
                "topics that begin with $ are reserved")
            if let step = value.step { try check(step, "a step's name") }
            try check(json: value.json, "an emitted value", atMost: limits.outputValueBytes)
        }
        guard want.values.count <= limits.emitValues, want.byteCount <= limits.emitBytes else {
            throw JobboardError(
                .tooLarge, "one request can emit at most \(limits.emitValues) values, with \(limits.emitBytes) bytes")
        }
    }

    func check(_ want: SignalRequest) throws(JobboardError) {
        let target: SignalTarget = if case .existing(let target) = want.recipient { target } else { .job(JobID(high: 0, low: 0)) }
        try check(WorkflowCommand.signal(board: want.board, to: target, name: want.name, value: want.value))
        try Self.demand(!want.name.hasSameBytes(as: JobStep.acceptedPrefix), "that signal's name is reserved")
        if let id = want.request { try check(request: id) }
        if let job = want.post { try check(postWithSignal: job) }
    }

    func check(postWithSignal job: NewJob) throws(JobboardError) {
        let waits = job.extras.map { $0.values.isWaiting || $0.values.parents != nil } ?? false
        try Self.demand(!waits && job.earlierRun == nil, "a post with a signal can't have after or after_group")
        try Self.demand(
            job.keyUntil == .ended && job.keyMilliseconds == nil && job.onConflict == .same,
            "a post with a signal can't have key_until, or an on_conflict other than same")
        try check(json: job.details, "the details of a post with a signal", atMost: limits.hookBytes)
        try check([job])
    }

    func check(request id: String) throws(JobboardError) {
        let isPlain = (1...limits.requestBytes).contains(id.utf8.count) && id.utf8.allSatisfy { (0x20...0x7e).contains($0) }
        try Self.demand(isPlain, "a request's id must be 1 to \(limits.requestBytes) printable ASCII characters")
    }

    func checkConversation(in want: StepRequest) throws(JobboardError) {
        let isAlone = want.steps.isEmpty && want.wait == nil && want.hold == nil
        try Self.demand(want.unread.isEmpty || isAlone, "unread can't be combined with steps, suspend or hold")
        try check(stepNames: want.unread, "unread", atMost: limits.steps)
        for step in want.steps {
            guard let answer = step.answer else { continue }
            try check(request: answer.request)
            guard case .value(let json) = step.action else { return try Self.demand(false, "only a value can answer a request") }
            try check(json: json, "an answer", atMost: limits.signalBytes)
        }
    }
}

extension DataFormat {
    /// Refuses a command about output or requests until the cluster is finalized.
    package func requireConversations(for command: WorkflowCommand) throws(JobboardError) {
        switch command {
        case .emit: try require(.conversations, for: "emitting")
        case .send(let want): try require(.conversations, for: want.request == nil ? "a post with a signal" : "asking a job")
        case .record(let want) where want.hasConversation:
            try require(.conversations, for: want.unread.isEmpty ? "answering a request" : "unread")
        case .continueWith(_, _, let unread, _) where unread.count > BoardLimits().stepsAtOnce:
            try require(.conversations, for: "continuing with over \(BoardLimits().stepsAtOnce) unread waits")
        default: break
        }
    }
}
