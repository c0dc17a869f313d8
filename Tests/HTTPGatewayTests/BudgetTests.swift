import Foundation
import NIOConcurrencyHelpers
import Testing

@testable import HTTPGateway

@Suite struct BudgetTests {
    @Test func `past the limit of unread answers the connection that holds the most is closed, once`() {
        let unsent = UnsentAnswers(limit: 100)
        let closed = NIOLockedValueBox<[Int]>([])
        let connections = (0..<3).map { _ in Connection(unsent) }
        for number in 0..<3 {
            unsent.opened(connections[number]) { closed.withLockedValue { $0.append(number) } }
        }
        for (number, bytes) in [(0, 90), (0, -90), (1, 60), (2, 30), (0, 20), (1, 500), (2, 50)] {
            connections[number].addUnsent(bytes)
        }
        unsent.closed(connections[2])
        connections[0].addUnsent(80)
        let found = closed.withLockedValue { $0 }
        #expect(found == [1])
    }

    @Test func `answers count until they are sent, and a connection with too much is closed`() async throws {
        try await TestGateway.with {
            $0.limits.unsentBytes = 100_000
        } _: { gateway in
            let connection = try await HTTPConnection.open(gateway.port)
            func post(_ bytes: Int) -> String {
                let details = String(repeating: "x", count: bytes)
                return gateway.request("POST", "/v1/boards/b/jobs", body: #"{"name":"a","details":"\#(details)"}"#)
            }
            for _ in 0..<20 {
                try await connection.write(post(10_000))
                #expect(try await connection.response().status == 201)
            }
            let began = ContinuousClock.now
            try await connection.write(gateway.request("GET", "/v1/boards/b/jobs"))
            try await connection.waitForEnd()
            // Idle connections are closed later than that.
            #expect(.now - began < .seconds(60))
        }
    }
}
