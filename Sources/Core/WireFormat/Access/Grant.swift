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
    package static let mostBoards = 1024
    package static let unrestricted = Grant(principal: nil, roles: .all)

    package init(principal: String?, roles: AccessRoles, boards: [String]? = nil, whoPrefix: String? = nil) {
        (self.principal, self.roles, self.boards, self.whoPrefix) = (principal, roles, boards, whoPrefix)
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
            case .board, .own: break
            }
        }
        guard let who = rule.who, !owns(who) else { return nil }
        return forbidden("\(rule.action) as this worker: its name must start with \"\(whoPrefix ?? "")\"")
    }

    /// The answer without what only `read` may see.
    package func redacted(_ response: Response) -> Response {
        guard !mayRead else { return response }
        switch response {
        case .job(let job) where job.state != .claimed || !owns(job.owner ?? ""):
            return .failed(forbidden("read jobs that it does not hold: that needs the role read"))
        case .outcome(let outcome): return .outcome(Self.redacted(outcome))
        case .replayed(let outcome): return .replayed(Self.redacted(outcome))
        default: return response
        }
    }

    /// The answer to a repeated request has the job's present fields, which others may have set since.
    private static func redacted(_ outcome: Outcome) -> Outcome {
        switch outcome {
        case .posted(let jobs, let duplicates):
            .posted(zip(jobs, duplicates).map { forPoster($0, isDuplicate: $1) }, duplicates: duplicates)
        case .claimed(let jobs): .claimed(jobs.map(withoutResult))
        case .changed(let job): job.state == .complete ? outcome : .changed(withoutResult(job))
        case .sessionOpened, .sessionClosed, .done, .bulk, .refused: outcome
        }
    }

    private static func withoutResult(_ job: Job) -> Job {
        job.result == nil ? job : changing(job) { ($0.result, $0.followUps) = (nil, nil) }
    }

    private static func forPoster(_ original: Job, isDuplicate: Bool) -> Job {
        var job = changing(original) { rare in
            (rare.result, rare.progress, rare.lastProgress, rare.lastFailure, rare.followUps) = (nil, nil, nil, nil, nil)
            if isDuplicate { (rare.tags, rare.flow) = ([], nil) }
        }
        if isDuplicate { (job.details, job.owner, job.fence, job.claimEnd, job.isPartial) = ([], nil, nil, nil, true) }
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
