import BoardRules
import Glibc
import Jobboard
import NIOCore
import Testing
import Transport
import WireFormat

/// A call that times out says why, in a form that code can switch on.
struct CauseTests {
    private let harness = ClientHarness(nodes: ["a:1"])

    private func timeout() throws -> JobboardError { try #require(harness.wait(milliseconds: 10_000).error(for: 1)) }

    @Test func `the errors of a connection are told apart by their type and number`() {
        func kind(_ error: any Error) -> JobboardError.Cause.Kind { JobboardError.Cause(error).kind }
        func kind(errno: Int32) -> JobboardError.Cause.Kind { kind(IOError(errnoCode: errno, reason: "connect")) }
        #expect(kind(errno: ECONNREFUSED) == .connectionRefused && kind(errno: EMFILE) == .other)
        for code in [ETIMEDOUT, EHOSTUNREACH, ENETUNREACH] { #expect(kind(errno: code) == .unreachable) }
        for code in [ECONNRESET, EPIPE] { #expect(kind(errno: code) == .reset) }
        #expect(kind(ChannelError.connectTimeout(.seconds(1))) == .unreachable && kind(ChannelError.eof) == .closed)
        #expect(kind(TLSFailure("connection refused")) == .tls && kind(WireError("TLS")) == .other)
    }

    @Test func `a timeout has the cause and the node of the last attempt`() throws {
        harness.submit(1, .read(.status, fresh: false))
        harness.disconnect(.connectionRefused)
        let error = try timeout()
        #expect(error.cause?.kind == .connectionRefused && error.cause?.node == "a:1")
        #expect(error.message == "request timed out; a:1: gone" && error.underlying == nil)
    }

    @Test func `a node of another cluster is a cause of its own`() throws {
        let harness = ClientHarness(nodes: ["a:1"]) { $0.cluster = "ours" }
        harness.submit(1, .read(.status, fresh: false))
        harness.greet(cluster: "theirs")
        #expect(harness.wait(milliseconds: 10_000).error(for: 1)?.cause?.kind == .otherCluster)
    }

    @Test(arguments: [(JobboardError.Cause.Kind.closed, JobboardError.Cause.Kind.noLeader), (.reset, .reset)])
    func `the lack of a leader stays the cause if the node then closes the connection`(
        end: JobboardError.Cause.Kind, expected: JobboardError.Cause.Kind
    ) throws {
        harness.submit(1, .read(.status, fresh: true))
        let request = try #require(harness.greet().sends.first)
        harness.answer(request.number, .elsewhere(Elsewhere(.notLeader, addresses: [])))
        harness.disconnect(end)
        #expect(try timeout().cause?.kind == expected)
    }

    @Test func `what only a node's message says is read from it`() {
        let refusal = JobboardError(.invalidArgument, "job 12 of 30: job 1 of 2: too long").refusedJob
        #expect(refusal?.number == 12 && refusal?.message == "job 1 of 2: too long")
        #expect(JobboardError(.invalidArgument, "the name 'job 1 of 2: ' is too long").refusedJob == nil)
        // As released nodes word it.
        #expect(JobboardError(.unauthorized, "this cluster requires a token").lacksToken)
        #expect(!JobboardError(.unauthorized, "the token is wrong").lacksToken)
        #expect(JobboardError(.staleFence, "fence 1 is stale", owner: "w1").unnamedOwner == "w1")
        #expect(JobboardError(.notOwner, "it is claimed by w1", owner: "w1").unnamedOwner == nil)
    }
}
