import BoardRules
import Primitives
import TransportTLS
import WireFormat

/// One thing that must be so for a node to be live or ready.
struct HealthCheck: Sendable, Equatable {
    /// A node that is further behind has only just begun or can't keep up.
    private static let maxBehind: UInt64 = 1000

    let name: String
    let isPassed: Bool
    /// It concerns this node alone.
    var isLocal = true

    init(_ name: String, _ isPassed: Bool, isLocal: Bool = true) {
        self.name = name
        self.isPassed = isPassed
        self.isLocal = isLocal
    }

    static func ready(_ status: NodeStatus?, isClosing: Bool) -> [HealthCheck] {
        current(status, isClosing: isClosing) + (status?.reasonToAvoid.map { [HealthCheck(name(for: $0), false)] } ?? [])
    }

    /// Fails while no client can make a new connection. Those that may use plain text still can.
    static func certificate(_ security: GatewaySecurity, now: JobTimestamp) -> [HealthCheck] {
        guard security.requiresTLS, security.identity?().isValid(at: Int(now.milliseconds / 1000)) == false else { return [] }
        return [HealthCheck("certificate valid", false)]
    }

    /// Those that show that the node's state is current, as a sick node's may be.
    static func current(_ status: NodeStatus?, isClosing: Bool) -> [HealthCheck] {
        let leader = status?.leader
        let hearsLeader =
            status?.role == .leader || status?.members.contains { $0.node == leader && $0.reachable } == true
        return [
            HealthCheck("not shutting down", !isClosing),
            HealthCheck("node answers", status != nil),
            HealthCheck("not repairing", status.map { $0.role != .repairing } ?? false),
            HealthCheck("log applied", status.map { $0.commit <= $0.applied + maxBehind } ?? false),
            HealthCheck("leader heard", leader != nil && hearsLeader, isLocal: false),
        ] + (status?.isVoter == false ? [HealthCheck("voter", false)] : [])
            + (status.map(hasOldFormat) == true ? [HealthCheck("format served", false)] : [])
    }

    /// A node of the last release, which a separate gateway may ask, serves every format.
    private static func hasOldFormat(_ status: NodeStatus) -> Bool {
        let oldest = DataFormat.oldestServed.rawValue
        return status.role != .repairing && status.formats.cluster < oldest && status.formats.newest > oldest
    }

    private static func name(for sickness: Sickness) -> String { "sickness (\(sickness.name))" }

    /// What it means if the check of this name fails.
    static let problems = [
        "not shutting down": "shutting down", "node answers": "the node does not answer",
        "not repairing": "waiting for the other nodes, or for data from them", "log applied": "applying the log",
        "leader heard": "no leader", "voter": "not a voter: it is being added or removed",
        "format served": "catching up, or waiting for the other nodes to upgrade; see its log",
        "certificate valid": "its certificate, or an authority that signed it, has expired or is not valid yet",
    ].merging(Sickness.allCases.map { (name(for: $0), "sick: \($0.text)") }) { first, _ in first }

    static func response(_ checks: [HealthCheck], _ request: RouteRequest) throws(Problem) -> RouteResponse {
        if let failed = checks.first(where: { !$0.isPassed }), request.text("verbose") == nil {
            throw Problem("unavailable", "health check failed: \(failed.name)")
        }
        guard request.text("verbose") != nil else { return .text("ok\n") }
        let lines = checks.map { "\($0.isPassed ? "ok    " : "FAILED") \($0.name)\n" }.joined()
        return .text(lines, status: checks.allSatisfy(\.isPassed) ? 200 : 503)
    }
}
