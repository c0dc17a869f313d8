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
            case .board(let board) where !boards.contains(board): return forbidden("\(rule.action) on board \(board)")
            case .cluster: return forbidden("\(rule.action) across the cluster: it is limited to certain boards")
            case .board, .own: break
            }
        }
        guard let who = rule.who, !owns(who) else { return nil }
        return forbidden("\(rule.action) under this name: it must start with \"\(whoPrefix ?? "")\"")
    }

    /// The answer without what only `read` may see.
    package func redacted(_ response: Response) -> Response {
        guard !mayRead else { return response }
        switch response {
        case .job(let job) where job.state != .claimed || !owns(job.owner ?? ""):
            return .failed(forbidden("read jobs that it does not hold: that needs the role read"))
        case .outcome(.posted(let jobs, let duplicates)) where duplicates.contains(true):
            return .outcome(.posted(zip(jobs, duplicates).map { $1 ? Self.redacted($0) : $0 }, duplicates: duplicates))
        case .replayed(.posted(let jobs, let duplicates)):
            return .replayed(.posted(jobs.map(Self.redacted), duplicates: duplicates))
        default: return response
        }
    }

    private static func redacted(_ original: Job) -> Job {
        var job = original
        (job.details, job.isPartial) = ([], true)
        guard var rare = job.rare?.values else { return job }
        (rare.result, rare.progress, rare.lastProgress, rare.lastFailure, rare.followUps) = (nil, nil, nil, nil, nil)
        job.rare = rare == RareFields.Values() ? nil : RareFields(rare)
        return job
    }

    private func owns(_ who: String) -> Bool { whoPrefix.map { who.utf8.starts(with: $0.utf8) } ?? true }

    private func forbidden(_ what: String) -> JobboardError {
        JobboardError(.forbidden, "\(principal ?? Self.anonymous) may not \(what)")
    }
}
