import ArgumentParser
import CommandSupport
import HTTPGateway
import Jobboard
import NodeServer

/// Which node's health routes to ask.
struct ProbeOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The HTTP address of a node or gateway. Overrides --node.", valueName: "host:port"))
    var http: String?

    @OptionGroup var target: CheckedNode

    /// `state`: what the node is if the route answers with 200.
    func ask(_ path: String, state: String) async throws -> CheckResult {
        let endpoint = try JobboardClient.Endpoint(parsing: try address())
        do {
            let answer = try await HealthProbe.ask(path, host: endpoint.host, port: endpoint.port, timeout: target.timeout)
            guard answer.status != 200 else { return CheckResult(.ok, "\(endpoint) is \(state)") }
            return CheckResult(.critical, "\(endpoint) is not \(state): \(answer.problem ?? "HTTP status \(answer.status)")")
        } catch {
            return CheckResult(.critical, "no HTTP answer from \(endpoint)")
        }
    }

    private func address() throws -> String {
        // Health routes answer in plain text even on a port that requires TLS.
        if let http { return String(http.trimmingPrefix("http://").trimmingPrefix("https://").prefix { $0 != "/" }) }
        let chosen = try target.node(in: try target.clusterFile())
        guard let port = chosen.httpPort else {
            throw CommandFailure.usage("node \(chosen.id) has no \"http_port\", which this check needs")
        }
        return chosen.localAddress(port: port)
    }
}

/// `jobboard check livez`.
struct LiveCheck: Check {
    static let configuration = CommandConfiguration(
        commandName: "livez", abstract: "CRITICAL if a node's process is not responsive.",
        discussion: "A node that is starting, repairing itself or without a leader is live: restarting it would not help.")

    @OptionGroup var probe: ProbeOptions
    @OptionGroup var output: CheckOutput

    func result() async throws -> CheckResult { try await probe.ask("/livez", state: "live") }
}

/// `jobboard check readyz`.
struct ReadyCheck: Check {
    static let configuration = CommandConfiguration(
        commandName: "readyz", abstract: "CRITICAL if a node can't serve clients.",
        discussion: """
            A node is ready when it hears the leader, has applied what it knows to be committed, is not sick, and has no expired \
            certificate.
            """)

    @OptionGroup var probe: ProbeOptions
    @OptionGroup var output: CheckOutput

    func result() async throws -> CheckResult { try await probe.ask("/readyz", state: "ready") }
}
