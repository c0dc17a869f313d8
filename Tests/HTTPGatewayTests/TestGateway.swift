import Foundation
import HTTPGateway
import Logging
import NIOConcurrencyHelpers
import NIOCore
import NodeServer
import NodeStorage
import ProcessHarness
import ServiceLifecycle
import WireFormat

/// One node with its HTTP interface, in this process, on loopback and in a folder of its own. For suites that run `.alone`.
final class TestGateway: Sendable {
    let port: Int
    let clientPort: Int

    private init(port: Int, clientPort: Int) {
        self.port = port
        self.clientPort = clientPort
    }

    /// Runs `body` with a gateway, and ends it afterwards.
    /// - Parameters:
    ///   - isReady: whether to wait until there is a leader to serve clients.
    ///   - isSmall: whether the node has as little memory as it may, and keeps no events on disk.
    static func with<Result: Sendable>(
        isReady: Bool = true, isSmall: Bool = false, _ change: @Sendable (inout GatewaySettings) -> Void = { _ in },
        _ body: (TestGateway) async throws -> Result
    ) async throws -> Result {
        let folder = FileManager.default.temporaryDirectory.appending(path: "jobboard-http-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: folder) }
        let ports = try FreePorts.find(2)
        var configuration = ClusterConfiguration.singleNode(clientPort: ports[0], peerPort: ports[1])
        if isSmall {
            configuration.room.memoryBytes = 64 << 20
            configuration.journal.bytes = 0
        }
        let logger = Logger(label: "test", factory: { _ in SwiftLogNoOpLogHandler() })
        let address = "127.0.0.1:\(ports[0])"
        var settings = GatewaySettings(host: "127.0.0.1", port: 0, nodes: [address], own: address)
        settings.version = "test"
        // These never end in a test, so that a connection or a wait that ends has ended for the reason under test.
        settings.limits.idleTime = .seconds(3600)
        settings.limits.drainTime = .seconds(3600)
        // As on a larger machine; the tests with real nodes use the default.
        settings.loops = 3
        change(&settings)
        let local = NIOLockedValueBox<LocalPort?>(nil)
        if settings.own == address, settings.nodes == [address], settings.local.address == nil {
            settings.local.connect = { local.withLockedValue { $0 }?.connect() }
        }
        let gateway = Gateway(settings, logger: logger)
        let server = try NodeServer(
            configuration: configuration, node: 1, dataFolder: folder.path, emptyLog: .beginning, logger: logger,
            others: OtherConnections(limit: 100) { gateway.connections },
            observer: settings.own == address ? gateway.observer : nil)
        local.withLockedValue { $0 = server.localPort }
        let services = ServiceGroup(configuration: .init(services: [server, gateway], logger: logger))
        async let running: Void = services.run()
        let result: Swift.Result<Result, any Error>
        do {
            let port = try await eventually("the gateway listens") { gateway.port }
            let gateway = TestGateway(port: port, clientPort: ports[0])
            if isReady {
                try await eventually("the node leads") { try await gateway.get("/readyz").status == 200 ? true : nil }
            }
            result = .success(try await body(gateway))
        } catch {
            result = .failure(error)
        }
        await services.triggerGracefulShutdown()
        try await running
        return try result.get()
    }
}

struct NotInTime: Error, CustomStringConvertible {
    let description: String
}

/// Asks until there is an answer, or throws when the time is up.
@discardableResult
func eventually<Answer>(
    _ what: String, within limit: Duration = .seconds(30), _ ask: () async throws -> Answer?
) async throws -> Answer {
    let end = ContinuousClock.now + limit
    while ContinuousClock.now < end {
        if let answer = try? await ask() { return answer }
        try await Task.sleep(for: .milliseconds(10))
    }
    throw NotInTime(description: "not in time: \(what)")
}
