import BoardRules
import Jobboard
import NIOHTTP1
import WireFormat

extension RouteTable {
    static let pageSize = Parameter("limit", .number(1...largestNumber), "The page size; capped at 1,000. Default: 100.")
    static let pageOfNames = [pageSize, Parameter("cursor", .text(bytes: 1...128), "The cursor of the previous page.")]

    static let groups: [Route] = [
        Route(
            method: .GET, path: "/v1/boards/{board}/groups", operation: "listGroups", access: .node,
            summary: "Lists a board's group policies, and its groups by name.",
            query: [Parameter("pattern", Schemas.pattern, "A group's name, or a prefix followed by *.")] + pageOfNames + reading,
            answers: [.json("A page.", Answers.groupsPage)], refusals: ["unavailable"]
        ) { request, services in
            let (flow, read) = try await services.flow(reading: request)
            let page = try await flow.groups(
                matching: request.text("pattern") ?? "*", limit: Int(request.pageLimit), cursor: request.text("cursor"))
            return .json(page, as: Answers.groupsPage, read: read)
        },
        Route(
            method: .GET, path: "/v1/boards/{board}/groups/policies", operation: "listGroupPolicies", access: .node,
            summary: "Lists all group policies and shared limits of a board.", query: reading,
            answers: [.json("The policies.", Answers.policies)], refusals: ["unavailable"]
        ) { request, services in
            let (flow, read) = try await services.flow(reading: request)
            return .json(try await flow.policies(), as: Answers.policies, read: read)
        },
        Route(
            method: .POST, path: "/v1/boards/{board}/groups/set", operation: "setGroupPolicy", access: .node,
            summary: "Sets the limits of the groups that match a pattern. Omitted limits are unchanged.", body: Schemas.setGroup,
            answers: [.json("The board's policies; of more than 64, those with this pattern.", Answers.policies)],
            refusals: ["unsupported", "unavailable"]
        ) { request, services in
            let flow = services.flow(changing: request)
            try await flow.setPolicy(
                request.body.groupPolicy, for: request.body.string("pattern") ?? "", resets: request.body.flag("reset") ?? false)
            return try await policies(of: flow, request)
        },
        Route(
            method: .POST, path: "/v1/boards/{board}/groups/delete", operation: "deleteGroupPolicy", access: .node,
            summary: "Deletes the policy or the shared limit with this pattern.", body: Schemas.deleteGroup,
            answers: [.json("The remaining policies; of more than 64, those with this pattern.", Answers.policies)],
            refusals: ["not_found", "unsupported", "unavailable"]
        ) { request, services in
            let flow = services.flow(changing: request)
            try await flow.deletePolicy(
                for: request.body.string("pattern") ?? "", together: request.body.flag("together") ?? false)
            return try await policies(of: flow, request)
        },
        Route(
            method: .POST, path: "/v1/boards/{board}/groups/pause", operation: "pauseGroup", access: .node,
            summary: "Stops the claims of one group. It replaces an earlier pause.", body: Schemas.pauseGroup,
            answers: [.json("The group.", GroupStatus.jsonSchema)], refusals: ["too_large", "unsupported", "unavailable"]
        ) { request, services in
            let flow = services.flow(changing: request)
            try await flow.pauseGroup(
                request.body.string("group") ?? "", reason: request.body.string("reason"),
                until: request.body.string("until").flatMap { RFC3339.parse($0) }, for: request.body.milliseconds("for_ms"))
            return try await group(of: flow, request)
        },
        Route(
            method: .POST, path: "/v1/boards/{board}/groups/resume", operation: "resumeGroup", access: .node,
            summary: "Ends the pause of a group.", body: Schemas.resumeGroup,
            answers: [.json("The group.", GroupStatus.jsonSchema)], refusals: ["unsupported", "unavailable"]
        ) { request, services in
            let flow = services.flow(changing: request)
            try await flow.resumeGroup(request.body.string("group") ?? "")
            return try await group(of: flow, request)
        },
        Route(
            method: .POST, path: "/v1/boards/{board}/jobs/{id}/restore-with-dependants", operation: "restoreJobWithDependants",
            access: .node, summary: "Restores a trashed job, and the jobs that were trashed because it had failed.",
            answers: [.json("The job.", Schemas.job)],
            refusals: ["not_found", "not_trashed", "duplicate", "unsupported", "unavailable"]
        ) { request, services in
            let warnings = await services.client.leading.warnings(beforeRestoring: request.job, board: request.board)
            return .job(try await services.flow(changing: request).restoreWithDependants(request.job), warnings)
        },
    ]

    private static func policies(of flow: FlowControl, _ request: RouteRequest) async throws -> RouteResponse {
        let pattern = request.body.string("pattern") ?? "*"
        let rules = try await JobboardError.reading { try await flow.groups(matching: pattern, limit: 1).rules }
        return .json(rules, as: Answers.policies)
    }

    private static func group(of flow: FlowControl, _ request: RouteRequest) async throws -> RouteResponse {
        let name = request.body.string("group") ?? ""
        return .json(try await JobboardError.reading { try await flow.group(name) }, as: GroupStatus.jsonTable)
    }
}

extension Services {
    func flow(changing request: RouteRequest) -> FlowControl { client.leading.flowControl(board: request.board) }

    func flow(reading request: RouteRequest) async throws(Problem) -> (flow: FlowControl, read: RouteResponse.Read) {
        let read = try await read(request)
        return (client.reader(read).flowControl(board: request.board, consistency: read.consistency), read)
    }
}

extension RequestJSON {
    fileprivate var groupPolicy: GroupPolicy {
        let rates = (items("rates") ?? []).map { RequestJSON(text: text, value: $0) }.map {
            GroupPolicy.Rate($0.count("count") ?? 0, per: $0.milliseconds("per_ms") ?? .zero, burst: $0.count("burst"))
        }
        return GroupPolicy(
            running: count("running"), rates: rates, weight: count("weight"), order: word("order"), maxJobs: count("max_jobs"),
            together: flag("together") ?? false)
    }
}
