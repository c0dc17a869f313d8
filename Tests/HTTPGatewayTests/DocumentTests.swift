import BoardRules
import Foundation
import NIOHTTP1
import TestSupport
import Testing

@testable import HTTPGateway

@Suite(.alone, .timeLimit(.minutes(5))) struct DocumentTests {
    @Test func `the document has the routes of the table and no others, each of which the router finds`() async throws {
        let text = try await TestGateway.with { try await $0.get("/openapi.json").body }
        let document = try #require(try JSONSerialization.jsonObject(with: Data(text)) as? [String: Any])
        let paths = try #require(document["paths"] as? [String: [String: Any]])
        let documented = Set(paths.flatMap { path, methods in methods.keys.map { "\($0.uppercased()) \(path)" } })
        #expect(documented == Set(RouteTable.all.map { "\($0.method.rawValue) \($0.path)" }))
        #expect(Set(RouteTable.all.map(\.operation)).count == RouteTable.all.count)
        let router = Router(RouteTable.all)
        for route in RouteTable.all {
            guard case .found(let found, _) = router.find(route.method, route.path.split(separator: "/").map(String.init)) else {
                Issue.record("not found: \(route.path)")
                continue
            }
            #expect(found.operation == route.operation)
        }
    }

    @Test func `every description belongs to a route`() {
        let operations = RouteTable.all.map(\.operation)
        for name in Descriptions.operations.keys { #expect(operations.contains(name)) }
    }

    @Test func `a request can name all kinds of events`() {
        #expect(JobEvent.Kind.allCases.count <= Parameter.maxValues)
    }

    @Test func `every code that a route names is explained`() {
        for code in Set(RouteTable.all.flatMap(\.refusals)) { #expect(ErrorCode.find(code) != nil, "\(code)") }
    }

    /// What the library calls an error and this interface does not know would be shown as a fault of the server.
    @Test func `every code of the library has its status`() {
        let codes: [JobboardError.Code] = [
            .notFound, .unclaimable, .duplicate, .invalidArgument, .tooLarge, .overloaded, .notClaimed, .notOwner, .staleFence,
            .idempotencyKeyReused, .sessionExpired, .unavailable, .readOnly, .compacted, .unauthorized, .forbidden, .closed,
            .unsupported, .moved, .paused, .notTrashed,
        ]
        for code in codes { #expect(Problem(JobboardError(code, "")).status != 500, "\(code)") }
    }

    @Test func `a refusal of forgotten events names the first that is left`() {
        let problem = Problem(JobboardError(.compacted, "position 3 is no longer kept", oldest: 1204))
        #expect(problem.status == 410 && problem.oldest == 1204)
    }

    @Test(arguments: [
        ("localhost:7301", "localhost"), ("[::1]:7301", "::1"), ("[::1]", "::1"), ("Board.Example", "board.example"),
    ])
    func `a host is told from its port`(authority: String, host: String) {
        #expect(CallerRules.host(of: authority) == host)
    }

    @Test func `a header's date is as RFC 9110 has it`() {
        #expect(Clock.headerText(JobTimestamp(milliseconds: 784_111_777_000)) == "Sun, 06 Nov 1994 08:49:37 GMT")
    }
}
