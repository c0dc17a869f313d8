import BoardRules

/// What the events say about jobs, collected in log order. A pure value.
struct LoggedFacts {
    struct Claim: Equatable {
        var job: JobID
        var owner: String
    }

    struct Consume: Equatable {
        var fence: UInt64
        var owner: String
        var logPosition: LogPosition
    }

    /// The entry of an event, if a log still has it. All events of an entry have the same time.
    struct LogPosition: Equatable {
        var entry: UInt64?
        var time: JobTimestamp
    }

    /// The position of each job's post.
    private(set) var posted: [JobID: LogPosition] = [:]
    private(set) var consumed: [JobID: Consume] = [:]
    private(set) var claims: [UInt64: Claim] = [:]
    private(set) var findings: [String] = []
    private var lastFence: UInt64 = 0
    private var lastPosition: UInt64 = 0

    mutating func add(_ event: JobEvent, entry: UInt64?) {
        let logPosition = LogPosition(entry: entry, time: event.time)
        if event.position != lastPosition + 1 { findings.append("event \(event.position) follows \(lastPosition)") }
        lastPosition = event.position
        guard let job = event.job else { return }
        switch event.kind {
        case .posted:
            if posted.updateValue(logPosition, forKey: job) != nil { findings.append("\(job) was posted twice") }
        case .claimed:
            let fence = event.fence ?? 0
            if fence <= lastFence { findings.append("fence \(fence) of \(job) follows fence \(lastFence)") }
            lastFence = max(lastFence, fence)
            claims[fence] = Claim(job: job, owner: event.owner ?? "")
        case .consumed:
            let consume = Consume(fence: event.fence ?? 0, owner: event.owner ?? "", logPosition: logPosition)
            if let first = consumed[job] {
                findings.append("\(job) was consumed \(first.logPosition) and again \(logPosition)")
            } else {
                consumed[job] = consume
            }
        default: break
        }
    }
}

extension LoggedFacts.LogPosition: CustomStringConvertible {
    var description: String { entry.map { "in entry \($0)" } ?? "at \(time)" }
}
