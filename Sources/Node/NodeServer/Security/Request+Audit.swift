import BoardRules
import WireFormat

extension Request {
    /// What an administrative request is about, besides its board, under the keys of its log line.
    var auditedSubject: [(key: String, value: String?)] {
        switch self {
        case .write(let call, _): call.command.auditedSubject
        case .transferLeadership(_, let node): [(LogKey.peer, node.map { "\($0)" })]
        case .raiseFormat(let number): [(LogKey.format, "\(number)")]
        case .changeMembers(let change):
            [
                (LogKey.voters, change.voters.map { "\($0)" }.joined(separator: ",")),
                (LogKey.dryRun, change.isDryRun ? "true" : nil),
            ]
        case .session, .read, .waitForClaimable, .waitForEnd, .follow, .waitForAnswer, .watch, .heartbeat, .cancel: []
        }
    }
}

extension Command {
    fileprivate var auditedSubject: [(key: String, value: String?)] {
        switch self {
        case .startBulk(let want): [(LogKey.bulk, "\(want.action.name) \(want.filter)")]
        case .cancelBulk(let id): [(LogKey.bulk, "\(id)")]
        case .pause, .resume: [(LogKey.jobName, facts.name)]
        case .flow(_, .setGroup), .flow(_, .deleteGroup), .flow(_, .deleteSharedLimit), .flow(_, .pauseGroup),
            .flow(_, .resumeGroup):
            [(LogKey.group, facts.name)]
        case .flow(_, .setSchedule), .flow(_, .deleteSchedule), .flow(_, .pauseSchedule), .flow(_, .runSchedule):
            [(LogKey.schedule, facts.name)]
        default: [(LogKey.job, facts.job.map { "\($0)" })]
        }
    }
}
