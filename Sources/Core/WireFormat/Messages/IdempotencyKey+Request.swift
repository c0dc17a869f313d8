package import BoardRules

extension IdempotencyKey {
    /// The maximum length of a caller's text.
    package static let longestText = 128
    /// The start of the texts that libraries make up.
    package static let automaticPrefix = "auto-"

    /// The error for a text that can't be a key; nil if it can. The library, the command line and HTTP all go by it.
    package static func refusal(of text: String) -> JobboardError? {
        guard !(1...longestText).contains(text.utf8.count) || !text.utf8.allSatisfy({ (0x20...0x7e).contains($0) }) else {
            return nil
        }
        return JobboardError(.invalidArgument, "an idempotency key must be 1 to \(longestText) printable ASCII characters")
    }

    /// The key of a request.
    /// - Parameter text: what the caller calls the request.
    /// - Returns: nil if there is a `refusal` of the text.
    ///
    /// The digests cover the encoding of the command, so a new command needs nothing here.
    package convenience init?(_ text: String, for command: Command) {
        guard Self.refusal(of: text) == nil else { return nil }
        let command = command.withoutHints.inFormatSix.normalized.compacted
        let call = SessionCommand(session: 0, sequence: 0, acknowledgedBelow: 0, command: command)
        var content = ByteWriter()
        CommandCodec.append(call, to: &content)
        let (tag, digest) = content.withBytes { ($0[0], ContentDigest(of: $0)) }
        let name = Name(text: ContentDigest(of: [tag] + text.utf8))
        self.init(name: name, content: digest, isAutomatic: text.hasPrefix(Self.automaticPrefix))
    }
}

extension Command {
    /// The command without what differs each time that the same request is made. A worker that was restarted has another session,
    /// and a session's token must not be derivable from what is logged.
    fileprivate var normalized: Command {
        switch self {
        case .claim(let board, let job, let who, let lease, _, _):
            return .claim(board: board, job: job, who: who, leaseMilliseconds: lease)
        case .claimNext(var claim):
            claim.session = nil
            claim.stepSupport = .checkpoint
            return .claimNext(claim)
        case .post(let board, let jobs): return .post(board: board, jobs: jobs.map(\.normalized))
        case .consume(let credential, let result, let followUps):
            return .consume(credential, result: result, followUps: followUps.map(\.normalized))
        case .exchange(let operations): return .exchange(operations.map(\.normalized))
        case .workflow(.record(let want)): return want.mapping(children: \.normalized)
        case .workflow(.send(let want)): return want.mappingPost(\.normalized)
        default: return self
        }
    }

    /// The command without white space in its JSON values.
    fileprivate var compacted: Command {
        switch self {
        case .post(let board, let jobs): return .post(board: board, jobs: jobs.map(\.compacted))
        case .extend(let credential, let lease, let progress, let checkpoint):
            return .extend(
                credential, leaseMilliseconds: lease, progress: progress.map(JSONSyntax.compacted),
                checkpoint: checkpoint.map(JSONSyntax.compacted))
        case .consume(let credential, let result, let followUps):
            return .consume(credential, result: result.map(JSONSyntax.compacted), followUps: followUps.map(\.compacted))
        case .exchange(let operations): return .exchange(operations.map(\.compacted))
        case .workflow(.record(let want)): return want.mapping(values: JSONSyntax.compacted, children: \.compacted)
        case .workflow(.signal(let board, let target, let name, let value)):
            return .workflow(.signal(board: board, to: target, name: name, value: JSONSyntax.compacted(value)))
        case .workflow(.send(var want)):
            want.value = JSONSyntax.compacted(want.value)
            return want.mappingPost(\.compacted)
        case .workflow(.continueWith(let claim, let details, let unread, let recordsErrors)):
            return .workflow(
                .continueWith(claim, details: JSONSyntax.compacted(details), unread: unread, recordsErrors: recordsErrors))
        case .workflow(.atMostOnce(let claim, let lease, let progress, let checkpoint)):
            return .workflow(
                .atMostOnce(
                    claim, leaseMilliseconds: lease, progress: progress.map(JSONSyntax.compacted),
                    checkpoint: checkpoint.map(JSONSyntax.compacted)))
        case .flow(let board, .setSchedule(var schedule)):
            schedule.job = schedule.job.compacted
            return .flow(board: board, .setSchedule(schedule))
        default: return self
        }
    }
}

extension NewJob {
    fileprivate var compacted: NewJob {
        var job = self
        job.details = JSONSyntax.compacted(details)
        if let hook = onTrash { job.onTrash = hook.compacted }
        return job
    }
}

extension ByteWriter {
    package mutating func digest(_ digest: ContentDigest) {
        pair(high: digest.high, low: digest.low)
    }

    mutating func idempotencyKey(_ key: IdempotencyKey) {
        digest(key.name.text)
        digest(key.content)
    }
}

extension ByteReader {
    package mutating func digest() throws(WireError) -> ContentDigest {
        let (high, low) = try pair()
        return ContentDigest(high: high, low: low)
    }

    mutating func idempotencyKey(isAutomatic: Bool) throws(WireError) -> IdempotencyKey {
        IdempotencyKey(name: IdempotencyKey.Name(text: try digest()), content: try digest(), isAutomatic: isAutomatic)
    }
}
