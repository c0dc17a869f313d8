import HTTPGateway
import TestSupport
import Testing

@Suite(.alone, .timeLimit(.minutes(5))) struct HealthProbeTests {
    /// Nothing listens at port 1 of loopback, as nothing does at a node's client port while it reads its log.
    @Test(arguments: [(false, 200), (true, 503)])
    func `a node with closed ports is live only while it starts`(isListening: Bool, status: Int) async throws {
        try await TestGateway.with(isReady: false) { settings in
            settings.local.address = "127.0.0.1:1"
            settings.local.isListening = { isListening }
        } _: { gateway in
            let live = try await HealthProbe.ask("/livez", host: "127.0.0.1", port: gateway.port, timeout: .seconds(60))
            #expect(live.status == status && live.problem == (isListening ? "the node does not answer" : nil))
            let ready = try await HealthProbe.ask("/readyz", host: "127.0.0.1", port: gateway.port, timeout: .seconds(60))
            #expect(ready.status == 503 && ready.problem == "the node does not answer")
        }
    }
}
