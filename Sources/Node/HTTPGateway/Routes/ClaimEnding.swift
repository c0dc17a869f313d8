import BoardRules
import Jobboard
import WireFormat

/// One job of a request to `/v1/finish`.
struct ClaimEnding: Sendable {
    private enum Action {
        case consume(result: [UInt8]?, followUps: [NewJob])
        case abandon(delay: Duration?, failure: String?)
        case trash(reason: String?)
    }

    /// The job's new state and follow-ups, or why nothing was done.
    struct Outcome: JSONObject, Sendable {
        let id: JobID
        var state: JobState?
        var followUps: [JobID]?
        var problem: Problem?

        static let jsonTable = JSONTable<Self>([
            .key("uuid") { $0.id },
            .ifSet("state", as: Schemas.state, "The job's new state; absent after an error.") { $0.state?.name },
            .ifSet("follow_ups", as: .array(Schemas.uuid, count: 0...Schemas.limits.postJobs)) { $0.followUps },
            .ifSet("error") { $0.problem },
        ])
    }

    private static let actionOfKey = [
        ("result", "consume"), ("post", "consume"), ("delay_ms", "abandon"), ("failure", "abandon"), ("reason", "trash"),
    ]

    let board: String
    private let id: JobID
    private let fence: UInt64?
    private let action: Action

    init(_ value: JSONValue, at index: Int, in request: RouteRequest) throws {
        let item = RequestJSON(text: request.body.text, value: value)
        let word = item.string("action").map(Spelling.word)
        for (key, action) in Self.actionOfKey where action != word && item.has(key) {
            throw Problem.invalid("\"\(key)\" is only allowed with the action \(action)", key: "jobs[\(index)].\(key)")
        }
        board = item.string("board") ?? ""
        id = item.string("uuid").flatMap { JobID(parsing: $0) } ?? JobID(high: 0, low: 0)
        fence = item.number("fence")
        switch word {
        case "consume": action = .consume(result: item.json("result"), followUps: try request.followUps(in: item, of: id))
        case "abandon": action = .abandon(delay: item.milliseconds("delay_ms"), failure: item.string("failure"))
        default: action = .trash(reason: item.string("reason"))
        }
    }

    func run(_ client: JobboardClient, who: String) async -> Outcome {
        do {
            let job =
                switch action {
                case .consume(let result, let followUps):
                    try await client.consume(
                        id, worker: who, fence: fence, resultJSON: result, followUps: followUps, board: board)
                case .abandon(let delay, let failure):
                    try await client.abandon(id, worker: who, fence: fence, delay: delay, failure: failure, board: board)
                case .trash(let reason): try await client.trash(id, worker: who, fence: fence, reason: reason, board: board)
                }
            return Outcome(id: id, state: job.state, followUps: job.followUps)
        } catch {
            return Outcome(id: id, problem: Problem(error))
        }
    }
}
