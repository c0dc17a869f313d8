import Jobboard
import NIOHTTP1
import Primitives
import WireFormat

extension RouteTable {
    private static let answers = [Route.Answer(note: "All checks passed.", content: ["text/plain": nil])]
    private static let verbose = Parameter("verbose", .text(bytes: 0...8), "Prints one line per check.")

    static let health: [Route] = [
        Route(
            method: .GET, path: "/livez", operation: "isLive", access: .health,
            summary: "Checks that the node's process is responsive.",
            query: [verbose],
            answers: answers, refusals: ["unavailable"], handler: live),
        Route(
            method: .GET, path: "/healthz", operation: "isHealthy", access: .health, summary: "The same as /livez.",
            query: [verbose],
            answers: answers, refusals: ["unavailable"], handler: live),
        Route(
            method: .GET, path: "/readyz", operation: "isReady", access: .health,
            summary: "Checks that the node can serve clients.",
            query: [verbose, Parameter("local", .bool, "Skips the check for a leader, which stale reads don't need.")],
            answers: answers, refusals: ["unavailable"]
        ) { request, services in
            let status = try? await services.client.near.status(timeout: .seconds(1))
            // First, since an invalid certificate also costs a node its peers once their connections break.
            var checks = HealthCheck.certificate(services.settings.security, now: Clock.now)
            checks += HealthCheck.ready(status, isClosing: services.activity.isClosing)
            return try HealthCheck.response(checks.filter { $0.isLocal || request.flag("local") != true }, request)
        },
        Route(
            method: .GET, path: "/metrics", operation: "getMetrics", access: .read,
            summary: "Returns this node's Prometheus metrics.",
            answers: [Route.Answer(note: "Prometheus text, version 0.0.4.", content: ["text/plain": nil])]
        ) { _, services in
            var status = try? await services.client.near.status(timeout: BoardClient.statusTimeout)
            status?.budgets += services.budgets
            let node = services.settings.own.map { ClusterMetrics.text([.init(address: $0, status: status)]) } ?? ""
            return .text(node + OwnMetrics.text(services), type: "text/plain; version=0.0.4; charset=utf-8")
        },
    ]

    private static func live(_ request: RouteRequest, _ services: Services) async throws -> RouteResponse {
        // Reading a large log takes longer than probes wait, and a restart would only begin it again.
        let isListening = services.settings.local.isListening
        guard services.settings.own != nil, isListening() else { return try HealthCheck.response([], request) }
        let status = try? await services.client.near.status(timeout: .seconds(5))
        return try HealthCheck.response([HealthCheck("node answers", status != nil || !isListening())], request)
    }
}
