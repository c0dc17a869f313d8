package import BoardRules

/// What one principal may do. Nodes and gateways both decide by `refusal(of:)`.
package struct Grant: Sendable, Equatable {
    /// Nil in a cluster without an access file.
    package var principal: String?
    package var roles: AccessRoles
    /// Nil for all boards.
    package var boards: [String]?
    /// The names of owners that it uses must start with this.
    package var whoPrefix: String?

    package static let anonymous = "anonymous"
    package static let maxBoards = 1024
    package static let unrestricted = Grant(principal: nil, roles: [.read, .post, .work, .admin])

    package init(principal: String?, roles: AccessRoles, boards: [String]? = nil, whoPrefix: String? = nil) {
        self.principal = principal
        self.roles = roles
        self.boards = boards
        self.whoPrefix = whoPrefix
    }

    package var mayRead: Bool { !roles.isDisjoint(with: [.read, .admin]) }

    /// Nil if the request is allowed.
    package func refusal(of rule: AccessRule) -> JobboardError? {
        guard roles.contains(.admin) || !roles.isDisjoint(with: rule.roles) else {
            return forbidden("\(rule.action): that needs the role \(rule.roles.names.joined(separator: " or "))")
        }
        if let boards {
            switch rule.scope {
            case .board(let board) where !boards.contains(board):
                let allowed = boards.prefix(5).joined(separator: ", ") + (boards.count > 5 ? " and others" : "")
                return forbidden("\(rule.action) on board \(board), only on \(allowed)")
            case .cluster: return forbidden("\(rule.action) across the cluster: it is limited to certain boards")
            case .board, .callersBoards, .own: break
            }
        }
        for role in rule.alsoNeeds {
            if let refusal = refusal(of: AccessRule(rule.action, role, rule.scope)) { return refusal }
        }
        if let board = rule.childBoard {
            for role in [AccessRoles.post, .read] {
                if let refusal = refusal(of: AccessRule("call children", role, .board(board))) { return refusal }
            }
        }
        guard let who = rule.who, !owns(who) else { return nil }
        return forbidden("\(rule.action) as this worker: its name must start with \"\(whoPrefix ?? "")\"")
    }

    /// Replaces each operation that is not allowed by its refusal, and returns the first of those.
    package func screen(_ operations: inout [Command]) -> JobboardError? {
        var first: JobboardError?
        for offset in operations.indices {
            guard let error = refusal(of: operations[offset].accessRule) else { continue }
            operations[offset] = .refusing(error)
            first = first ?? error
        }
        return first
    }

    /// Whether `redacted` can change an answer.
    package var isRestricted: Bool { !mayRead || boards != nil }

    /// The answer without what only `read` may see, and without what belongs to other boards.
    /// - Parameters:
    ///   - posted: the jobs of the request, if it was a post.
    ///   - operations: those of the request, if it was a write.
    package func redacted(_ response: Response, posted: [NewJob] = [], operations: [Command] = []) -> Response {
        guard !mayRead else { return boards.map { Self.confined(response, to: $0) } ?? response }
        switch response {
        case .job(let job) where job.state != .claimed || !owns(job.owner ?? ""):
            return .failed(forbidden("read jobs that it does not hold: that needs the role read"))
        case .flow(.related(let page)) where !(page.owner.map(owns) ?? false):
            return .failed(forbidden("read the parents or steps of jobs that it does not hold: that needs the role read"))
        case .bulkOperations(let all, let position):
            let cancels = Response.bulkOperations(all.filter { $0.request.action == .cancel }, position: position)
            return boards.map { Self.confined(cancels, to: $0) } ?? cancels
        case .bulkPreview(var preview):
            preview.sample = []
            preview.notices = BulkNotices()
            return .bulkPreview(preview)
        // Without `work`, this is the answer to a cancel or a signal.
        case .outcome(.changed(let job)) where !roles.contains(.work): return .outcome(.changed(Self.forPoster(job, sent: nil)))
        case .replayed(.changed(let job)) where !roles.contains(.work): return .replayed(.changed(Self.forPoster(job, sent: nil)))
        case .outcome(let outcome): return .outcome(Self.redacted(outcome, posted, operations))
        case .replayed(let outcome): return .replayed(Self.redacted(outcome, posted, operations))
        default: return response
        }
    }

    private static func confined(_ response: Response, to boards: [String]) -> Response {
        switch response {
        case .bulkOperations(let all, let position):
            return .bulkOperations(all.filter { boards.contains($0.request.board) }, position: position)
        case .entities(var page):
            // A worker that is registered for any board may belong to anyone.
            let own = Set(boards)
            page.entities.removeAll { !($0.content.board.map(own.contains) ?? false) }
            return .entities(page)
        case .explanation(var explanation):
            explanation.reasons = explanation.reasons.compactMap { reason in
                guard let board = reason.board else { return reason }
                // A cycle may pass through further boards.
                if reason.kind == .cycle { return WaitReason(.cycle, text: "jobs wait for each other, some on another board") }
                return boards.contains(board) ? reason : nil
            }
            return .explanation(explanation)
        default: return response
        }
    }

    /// The answer to a repeated request has the job's present fields, which others may have set since. A request that is
    /// repeated within its session is not marked as replayed, so every outcome is treated as a repeated one.
    private static func redacted(_ outcome: Outcome, _ posted: [NewJob], _ operations: [Command] = []) -> Outcome {
        switch outcome {
        case .posted(let jobs, let duplicates):
            let visible = jobs.indices.map { forPoster(jobs[$0], sent: duplicates[$0] || $0 >= posted.count ? nil : posted[$0]) }
            return .posted(visible, duplicates: duplicates)
        case .claimed(let jobs):
            // A new claim has no progress, so any is a later one's.
            return .claimed(jobs.map { withoutResult($0.progress == nil ? $0 : changing($0) { $0.progress = nil }) })
        case .changed(let job):
            if case .workflow(.signal)? = operations.first { return .changed(forPoster(job, sent: nil)) }
            return job.state == .complete ? outcome : .changed(withoutResult(job))
        case .exchanged(let outcomes):
            return .exchanged(
                outcomes.indices.map { offset in
                    let operation = offset < operations.count ? [operations[offset]] : []
                    return redacted(outcomes[offset], operation.first?.facts.newJobs ?? [], operation)
                })
        case .sessionOpened, .sessionClosed, .done, .bulk, .refused, .created: return outcome
        }
    }

    private static func withoutResult(_ job: Job) -> Job {
        job.result == nil
            ? job
            : changing(job) {
                $0.result = nil
                $0.followUps = nil
            }
    }

    /// A poster gets back only the texts that it has just sent. `sent`: nil if the job may be another's.
    private static func forPoster(_ original: Job, sent: NewJob?) -> Job {
        var job = changing(original) { rare in
            rare.result = nil
            rare.progress = nil
            rare.lastProgress = nil
            rare.lastFailure = nil
            rare.followUps = nil
            if rare.tags != sent?.tags { rare.tags = [] }
            if rare.traceparent != sent?.traceparent { rare.traceparent = nil }
            if rare.extras != nil {
                rare.extras = JobExtras.changing(rare.extras) {
                    $0.checkpoint = nil
                    $0.runUntil = nil
                    $0.workflow = sent?.workflow
                }
            }
            if sent == nil {
                rare.book = nil
                rare.extras = nil
            }
        }
        job.owner = nil
        job.fence = nil
        job.claimEnd = nil
        job.forgetClaimStart()
        if job.details != sent?.details {
            job.details = []
            job.isPartial = true
        }
        return job
    }

    private static func changing(_ original: Job, _ change: (inout RareFields.Values) -> Void) -> Job {
        var job = original
        job.changeRare(change)
        return job
    }

    private func owns(_ who: String) -> Bool { whoPrefix.map { who.utf8.starts(with: $0.utf8) } ?? true }

    private func forbidden(_ what: String) -> JobboardError {
        JobboardError(.forbidden, "\(principal ?? Self.anonymous) may not \(what)")
    }
}
