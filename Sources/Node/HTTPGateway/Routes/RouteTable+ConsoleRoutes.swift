import NIOHTTP1

extension RouteTable {
    static let console: [Route] = [
        Route(
            method: .GET, path: "/", operation: "getConsole", access: .open, summary: "Serves the web console.",
            answers: [Route.Answer(note: "A web page.", content: ["text/html": nil])]
        ) { request, services in
            var response = try file(ConsoleFile.page)
            response.headers.append(
                ("Content-Security-Policy", policy(services.settings, isEncrypted: request.connection.isEncrypted)))
            response.headers.append(("Referrer-Policy", "no-referrer"))
            return response
        },
        Route(
            method: .GET, path: "/console/{file}", operation: "getConsoleFile", access: .open,
            summary: "Serves a file of the web console.",
            answers: [
                Route.Answer(note: "Scripts and styles.", content: ["text/javascript": nil, "text/css": nil, "text/html": nil])
            ], refusals: ["not_found"]
        ) { request, _ in try file(request.path("file")) },
    ]

    private static func file(_ name: String) throws(Problem) -> RouteResponse {
        guard let file = ConsoleFile.find(name) else { throw Problem.notFound("no such console file") }
        // Browsers ask each time whether it has changed: after an upgrade, old scripts would not fit a new page.
        return RouteResponse(
            mediaType: "\(file.mediaType); charset=utf-8", body: .bytes(file.bytes),
            hasTag: true, isCacheable: true)
    }

    /// The content security policy. The page may load only the console's own files, so that a job's text can't inject code. It
    /// may also connect to the other nodes, to find one that answers when this one is down.
    private static func policy(_ settings: GatewaySettings, isEncrypted: Bool) -> String {
        let others = settings.others().sorted { $0.key < $1.key }.map { " \(isEncrypted ? "https" : "http")://\($0.value)" }
            .joined()
        return "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'\(others); "
            + "form-action 'self'; frame-ancestors 'none'; base-uri 'none'"
    }
}
