import BoardRules
import NIOHTTP1
import WireFormat

extension RouteTable {
    static let access: [Route] = [
        Route(
            method: .GET, path: "/v1/whoami", operation: "getCaller", access: .known,
            summary: "Shows the caller's identity and roles.",
            answers: [.json("The caller.", Answers.caller)]
        ) { _, services in identity(services.grant) },
        Route(
            method: .POST, path: "/v1/login", operation: "logIn", access: .open,
            summary: "Checks a token and stores it in a cookie, for the console.",
            body: .object([.required("token", .free(bytes: 1024))]), answers: [.json("The caller.", Answers.caller)],
            refusals: ["unauthorized", "unavailable"], noKeyBecause: "it changes nothing in the cluster"
        ) { request, services in
            guard let callers = services.callers else { return identity(.unrestricted) }
            try Credentials.refuseInPlainText(on: request.connection, services.settings.security)
            let token = try Credentials.token(request.body.string("token") ?? "")
            var response = identity(try await callers.admit(Caller(token), from: request.connection.address))
            response.headers.append(("Set-Cookie", Credentials.cookie(for: token)))
            return response
        },
        Route(
            method: .POST, path: "/v1/logout", operation: "logOut", access: .open, summary: "Removes the login cookie.",
            answers: [Route.Answer(status: 204, note: "The cookie is removed.", content: [:])],
            noKeyBecause: "it changes nothing in the cluster"
        ) { _, _ in RouteResponse(status: 204, headers: [("Set-Cookie", Credentials.cookie(for: nil))], body: .bytes([])) },
    ]

    private static func identity(_ grant: Grant) -> RouteResponse {
        var shown = grant
        // Not `.all`: clients that were generated for 0.2.0 refuse the names of later roles.
        if grant.roles.contains(.admin) { shown.roles.formUnion(Grant.unrestricted.roles) }
        return .json(shown, as: Answers.caller)
    }
}

extension Services {
    /// A request for several boards is refused as a whole, before any part of it has an effect. The node checks each part again.
    func checkWork(on boards: [String], as who: String) throws(JobboardError) {
        for board in boards {
            if let refusal = grant.refusal(of: AccessRule("work on jobs", .work, .board(board), who: who)) { throw refusal }
        }
    }
}
