import BoardRules
import Jobboard
import WireFormat

/// A consume, an abandon or a trash: one job of a request to `/v1/finish`, or the request of a single route.
struct ClaimEnding: Sendable {
    /// The job's new state and follow-ups, or why nothing was done.
    struct Outcome: JSONObject, Sendable {
        let id: JobID
        var state: JobState?
        var followUps: [JobID]?
        var problem: Problem?

        static let jsonTable = JSONTable<Self>([
            .key("uuid") { $0.id },
            .ifSet("state", as: Schemas.state, "The job's new state; absent after an error.") { $0.state?.name },
            .ifSet("follow_ups", as: Schemas.followUps) { $0.followUps },
            .ifSet("error") { $0.problem },
        ])
    }

    let board: String
    let command: Command
    private let id: JobID

    init(_ fields: OperationFields) throws(Problem) {
        board = fields.want.board
        command = try fields.command()
        id = fields.job
    }

    func outcome(_ outcome: BoardRules.Outcome) -> Outcome {
        guard case .changed(let job) = outcome else { return Outcome(id: id, problem: Problem(refusing: outcome)) }
        return Outcome(id: id, state: job.state, followUps: job.followUps)
    }

    /// As a call of its own.
    func runAlone(_ client: JobboardClient) async -> BoardRules.Outcome {
        do throws(JobboardError) {
            return .changed(try await job(after: client))
        } catch {
            return .refused(error)
        }
    }

    func job(after client: JobboardClient) async throws(JobboardError) -> Job {
        switch command {
        case .consume(let claim, let result, let followUps):
            try await client.consume(
                id, worker: claim.who, fence: claim.fence, resultJSON: result, followUps: followUps, board: board)
        case .abandon(let claim, let delay, let failure):
            try await client.abandon(
                id, worker: claim.who, fence: claim.fence, delay: delay.map { .milliseconds($0) }, failure: failure, board: board)
        case .abandonUnstarted(let claim, let delay):
            try await client.abandonUnstarted(
                id, worker: claim.who, fence: claim.fence, delay: delay.map { .milliseconds($0) }, board: board)
        case .trash(let claim, let reason):
            try await client.trash(id, worker: claim.who, fence: claim.fence, reason: reason, board: board)
        default: preconditionFailure("no other command ends a claim")
        }
    }
}
