import BoardRules

/// What a request needs of its caller.
package struct AccessRule: Sendable {
    package enum Scope: Sendable, Equatable {
        case board(String)
        /// Any board may be involved.
        case cluster
        /// The request names no board, and the node confines it to those of the caller.
        case callersBoards
        /// Only the caller's own connection and sessions are involved.
        case own
    }

    /// For refusals and logs: a verb phrase, such as "post jobs".
    package let action: StaticString
    /// Any one of them is enough.
    package let roles: AccessRoles
    package let scope: Scope
    /// The name of the owner in which the caller acts.
    let who: String?
    /// Another board, on which the caller posts children and reads their results.
    var childBoard: String?
    /// Roles that it needs as well, each of them.
    var alsoNeeds: [AccessRoles] = []

    package init(_ action: StaticString, _ roles: AccessRoles, _ scope: Scope, who: String? = nil) {
        self.action = action
        self.roles = roles
        self.scope = scope
        self.who = who
    }

    /// Whether the request is logged with its principal.
    package var isAdministrative: Bool { roles.isSubset(of: [.admin, .cancel, .schedule]) }
}

// None of these switches has a `default`, so a new request does not compile without a rule.
extension Request {
    package var accessRule: AccessRule {
        switch self {
        case .session, .cancel: AccessRule("connect", .all, .own)
        case .write(let call, _): call.command.accessRule
        case .read(let query, _): query.accessRule
        case .waitForClaimable(let board, _): AccessRule("wait for jobs", [.read, .work], .board(board))
        case .waitForEnd(let board, _, _): AccessRule("wait for results", .read, .board(board))
        case .follow(let query, _): AccessRule("follow jobs", .read, .board(query.board))
        case .waitForAnswer(let board, _, _): AccessRule("read answers", .read, .board(board))
        case .watch(let board, _, _): AccessRule("watch events", .read, .init(board))
        case .heartbeat: AccessRule("send heartbeats", .work, .own)
        case .transferLeadership: AccessRule("transfer the leadership", .admin, .cluster)
        case .changeMembers: AccessRule("change the members", .admin, .cluster)
        case .raiseFormat: AccessRule("finalize an upgrade", .admin, .cluster)
        }
    }
}

extension Query {
    fileprivate var accessRule: AccessRule {
        switch self {
        case .caller: AccessRule("connect", .all, .own)
        // `Grant.redacted` hides the jobs that a worker does not hold.
        case .job(let board, _): AccessRule("read jobs", [.read, .work], .init(board))
        case .explainClaim(let want): AccessRule("explain claims", [.read, .work], .board(want.board))
        case .owner(let board, _), .count(let board, _), .explain(let board, _), .board(let board):
            AccessRule("read jobs", .read, .board(board))
        case .jobs(let query): AccessRule("list jobs", .read, query.isOfAllBoards ? .cluster : .board(query.board))
        case .history(let query): AccessRule("read histories", .read, .board(query.board))
        // `cancel` is enough to prepare and follow a bulk cancel; `Grant.redacted` hides the jobs and the other operations.
        case .bulkPreview(let want, _):
            AccessRule("preview bulk operations", want.action == .cancel ? [.read, .cancel] : .read, .board(want.board))
        case .entities(let board, _, _): AccessRule("list workers", .read, board.map { .board($0) } ?? .callersBoards)
        // `Grant.redacted` hides the parents and steps of jobs that a worker does not hold.
        case .flow(let board, .parents): AccessRule("read parents", [.read, .work], .board(board))
        case .flow(let board, .steps): AccessRule("read steps", [.read, .work], .board(board))
        case .flow(let board, .dependants): AccessRule("list dependants", .read, .board(board))
        case .flow(let board, .stored): AccessRule("read stored jobs", .read, .board(board))
        case .flow(let board, .schedule), .flow(let board, .schedules), .flow(let board, .times):
            AccessRule("read groups and schedules", [.read, .schedule], .board(board))
        case .flow(let board, .groups), .flow(let board, .policies):
            AccessRule("read groups and schedules", .read, .board(board))
        case .boards: AccessRule("list boards", .read, .cluster)
        case .sessions: AccessRule("list sessions", .read, .cluster)
        case .bulkOperations: AccessRule("list bulk operations", [.read, .cancel], .callersBoards)
        case .backup: AccessRule("take backups", .admin, .cluster)
        case .maintenance(.declareLost): AccessRule("declare parts of the archive lost", .admin, .cluster)
        case .maintenance(.acknowledgeLoss): AccessRule("acknowledge a loss in the archive", .admin, .cluster)
        case .maintenance(.advanceClock): AccessRule("use the test clock", .admin, .cluster)
        case .maintenance: AccessRule("erase purged jobs", .admin, .cluster)
        case .status, .digest: AccessRule("read the cluster's status", .read, .cluster)
        }
    }
}

extension Command {
    package var accessRule: AccessRule {
        switch self {
        // `Grant.screen` checks the operations of an exchange.
        case .openSession, .closeSession, .exchange, .refuse: AccessRule("connect", .all, .own)
        case .post(let board, _): AccessRule("post jobs", .post, .board(board))
        case .claim(let board, _, let who, _, _, _): AccessRule("claim jobs", .work, .board(board), who: who)
        case .claimNext(let want): AccessRule("claim jobs", .work, .board(want.board), who: want.who)
        case .extend(let claim, _, _, _), .abandon(let claim, _, _), .abandonUnstarted(let claim, _),
            .consume(let claim, _, _):
            AccessRule("work on jobs", .work, .board(claim.board), who: claim.who)
        // With a fence, the board itself checks that the caller holds the job.
        case .trash(let claim, _):
            claim.fence == nil
                ? AccessRule("trash jobs without a fence", .admin, .board(claim.board))
                : AccessRule("trash jobs", .work, .board(claim.board), who: claim.who)
        case .openOwningSession(_, let who, _, _): AccessRule("open sessions", .work, .own, who: who)
        case .closeOwningSession: AccessRule("close sessions", .work, .own)
        case .register(let entity, _): AccessRule("register workers", .work, entity.board.map { .board($0) } ?? .own)
        case .restore(let board, _): AccessRule("restore jobs", .admin, .board(board))
        case .revive(let board, _): AccessRule("restore jobs with their dependants", .admin, .board(board))
        case .cancel(let board, _): AccessRule("cancel jobs", .cancel, .board(board))
        case .purge(let board, _), .purgeFinished(let board, _): AccessRule("purge jobs", .admin, .board(board))
        case .set(let board, _, _): AccessRule("change jobs", .admin, .board(board))
        case .release(let board, _, _, _): AccessRule("release jobs", .admin, .board(board))
        case .pause(let want): AccessRule("pause boards", .admin, .board(want.board))
        case .resume(let board, _, _): AccessRule("resume boards", .admin, .board(board))
        case .configure(let board, _, _): AccessRule("configure boards", .admin, .board(board))
        case .startBulk(let want) where want.action == .cancel: AccessRule("cancel jobs", .cancel, .board(want.board))
        case .startBulk(let want): AccessRule("start bulk operations", .admin, .board(want.board))
        case .cancelBulk: AccessRule("cancel bulk operations", .admin, .callersBoards)
        case .flow(let board, let command): AccessRule(command.action, command.roles, .board(board))
        case .workflow(let command): command.accessRule
        case .stepBulk, .stepSchedule, .expireSession, .planArchive, .stepStoredPurge, .moveResults, .holdJobs, .prolongClaims:
            AccessRule("send internal commands", .admin, .cluster)
        }
    }
}

extension WorkflowCommand {
    fileprivate var accessRule: AccessRule {
        switch self {
        case .record(let want):
            var rule = AccessRule("work on jobs", .work, .board(want.claim.board), who: want.claim.who)
            rule.childBoard = want.childBoard
            return rule
        case .continueWith(let claim, _, _, _), .windUp(let claim, _, _, _), .atMostOnce(let claim, _, _, _):
            return AccessRule("work on jobs", .work, .board(claim.board), who: claim.who)
        case .emit(let want): return AccessRule("work on jobs", .work, .board(want.claim.board), who: want.claim.who)
        case .send(let want):
            var rule = AccessRule(want.request == nil ? "post jobs with signals" : "ask jobs", .signal, .board(want.board))
            // Otherwise a request would have its effect, and its asker never learn that.
            rule.alsoNeeds = (want.post == nil ? [] : [.post]) + (want.request == nil ? [] : [.read])
            return rule
        case .signal(let board, _, JobStep.acceptedPrefix, _): return AccessRule("accept a job's steps", .admin, .board(board))
        case .signal(let board, _, _, _): return AccessRule("send signals", .signal, .board(board))
        case .restore(let board, _, _, _): return AccessRule("restore jobs", .admin, .board(board))
        }
    }
}

extension FlowCommand {
    fileprivate var action: StaticString {
        switch self {
        case .setGroup: "set group policies"
        case .deleteGroup, .deleteSharedLimit: "delete group policies"
        case .pauseGroup: "pause groups"
        case .resumeGroup: "resume groups"
        case .setSchedule: "set schedules"
        case .deleteSchedule: "delete schedules"
        case .pauseSchedule(_, isPaused: true): "pause schedules"
        case .pauseSchedule(_, isPaused: false): "resume schedules"
        case .runSchedule: "run schedules"
        }
    }

    fileprivate var roles: AccessRoles {
        switch self {
        case .setSchedule, .deleteSchedule, .pauseSchedule, .runSchedule: .schedule
        case .setGroup, .deleteGroup, .deleteSharedLimit, .pauseGroup, .resumeGroup: .admin
        }
    }
}

extension AccessRule.Scope {
    /// Nil stands for all boards.
    package init(_ board: String?) { self = board.map { .board($0) } ?? .cluster }
}
