/// A filter, prepared to judge many jobs or events.
package struct FilterMatcher: Sendable {
    /// Without those about the text of a failure.
    private let terms: [JobFilter.Term]
    private let texts: [TextSearch]
    private let now: JobTimestamp
    /// How many records each job or event counts for. Texts that are not ASCII can be slow to compare, since spellings that
    /// Unicode calls equivalent are equal.
    private let weight: Int
    private let seesAllWaits: Bool
    /// How many conditions go through the steps that a job waits for.
    private let waitSearches: Int

    /// `now`: the time up to which a job's age counts. `seesAllWaits`: false for a logged command before format 7.
    package init(_ filter: JobFilter, now: JobTimestamp, seesAllWaits: Bool = true) {
        self.seesAllWaits = seesAllWaits
        waitSearches = seesAllWaits ? filter.terms.count { $0.field == .waitsFor && $0.value != "*" } : 0
        terms = filter.terms.filter { $0.field != .failure }
        texts = filter.terms.filter { $0.field == .failure }.compactMap { $0.value.map { TextSearch($0) } }
        self.now = now
        var bytes = 0
        for term in filter.terms where term.field != .failure {
            if let text = term.value, text.utf8.contains(where: { $0 >= 0x80 }) { bytes += text.utf8.count }
        }
        weight = 1 + bytes / 16
    }

    package func takes(_ job: Job) -> Bool {
        terms.allSatisfy { isMet($0, by: job) } && texts.allSatisfy { $0.isFound(in: job.lastFailure) }
    }

    private func isMet(_ term: JobFilter.Term, by job: Job) -> Bool {
        switch term {
        case .state(let states): states.contains(job.state)
        case .board(let board): job.board == board
        case .name(let name): job.name == name
        case .namePrefix(let prefix): job.name.utf8.starts(with: prefix.utf8)
        case .owner(let owner): job.owner == owner
        case .tag(let tag): job.tags.contains(tag)
        case .priority(let priorities): priorities.contains(job.priority)
        case .failures(let least): UInt64(job.failures + job.stepFailures) >= least
        case .claims(let least): UInt64(job.claimCount) >= least
        case .age(let least): hasPassed(least, since: job.createdOn)
        case .running(let least): job.claimedOn.map { hasPassed(least, since: $0) } ?? false
        case .posted(let span): !hasPassed(span, since: job.createdOn)
        case .finished(let span): (job.state == .complete || job.state == .trashed) && !hasPassed(span, since: job.lastModified)
        case .finishedAgo(let least):
            (job.state == .complete || job.state == .trashed) && hasPassed(least, since: job.lastModified)
        case .position(let most): job.position <= most
        case .failure: true
        // Only a client checks these; see `refusalForNodes`.
        case .details: false
        case .key(let key): job.key == key
        case .group(let group): job.group?.hasSameBytes(as: group) ?? false
        case .schedule(let schedule): job.schedule == schedule
        case .waitsFor(let name): job.workflow?.values.waits(for: name, among: seesAllWaits ? .max : 64) ?? false
        }
    }

    private func hasPassed(_ milliseconds: UInt64, since time: JobTimestamp) -> Bool {
        time.adding(milliseconds: Int64(clamping: milliseconds)) <= now
    }

    /// How many records a job or event with this failure counts for: to search a long text takes as long as to examine many.
    package func records(toSearch failure: String?) -> Int {
        texts.isEmpty ? weight : weight + texts.count * (failure?.utf8.count ?? 0) / 256
    }

    package func records(toExamine job: Job) -> Int {
        let waits: Int = waitSearches == 0 ? 0 : waitSearches * (job.workflow?.values.suspension?.awaited.count ?? 0)
        return records(toSearch: job.lastFailure) + waits / 16
    }

    // MARK: Events

    /// Whether a watch is told of the event. `JobFilter.refusalForEvents` has excluded conditions that no event can meet.
    package func takes(_ event: JobEvent) -> Bool {
        terms.allSatisfy { isMet($0, by: event) } && texts.allSatisfy { $0.isFound(in: event.failure) }
    }

    private func isMet(_ term: JobFilter.Term, by event: JobEvent) -> Bool {
        switch term {
        case .details: false
        case .state(let states): event.job != nil && event.kind.state.map(states.contains) ?? false
        case .board(let board): event.board == board
        case .name(let name): event.name == name
        case .namePrefix(let prefix): event.name?.utf8.starts(with: prefix.utf8) ?? false
        case .owner(let owner): event.owner == owner
        case .position(let most): event.position <= most
        case .failure: true
        case .tag(let tag): event.tags.contains(tag)
        case .group(let group): event.group?.hasSameBytes(as: group) ?? false
        case .priority, .failures, .claims, .age, .running, .posted, .finished, .finishedAgo, .key, .schedule, .waitsFor: false
        }
    }
}

extension JobFilter {
    /// Why the filter can't select jobs in the archive; nil if it can.
    package var refusalForStoredJobs: JobboardError? {
        for case .state(let states) in terms where !states.contains(.complete) {
            return JobboardError(.invalidArgument, "only complete jobs are stored; leave out '\(Term.state(states))'")
        }
        return nil
    }

    /// This filter with `state=complete` in place of its states.
    package var onlyComplete: JobFilter { JobFilter(terms.filter { $0.field != .state } + [.state([.complete])]) }

    /// Why the filter can't select events; nil if it can.
    package var refusalForEvents: JobboardError? {
        if let refusal = refusalForNodes { return refusal }
        let unknown = terms.first {
            ![.state, .board, .name, .namePrefix, .owner, .tag, .group, .position, .failure].contains($0.field)
        }
        return unknown.map {
            JobboardError(
                .invalidArgument,
                "'\($0)' applies only to lists; events can be filtered by state, board, name, owner, tag, group, position "
                    + "and failure")
        }
    }
}

extension JobEvent.Kind {
    /// The state in which the event leaves its job; nil if it leaves none.
    fileprivate var state: JobState? {
        switch self {
        case .posted, .changed, .replaced, .abandoned, .failed, .leaseExpired, .restored, .suspended, .woken: .unclaimed
        case .claimed, .extended: .claimed
        case .consumed: .complete
        case .trashed: .trashed
        default: nil
        }
    }
}
