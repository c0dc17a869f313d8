import NIOCore
import NIOPosix
import Testing

@testable import HTTPGateway

@Suite struct LoopBalancerTests {
    @Test func `a new connection goes to the first of the loops with the fewest`() async throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 3)
        let balancer = LoopBalancer(group)
        let loops = Array(group.makeIterator())
        func accept() -> Int? {
            let loop = group.next()
            balancer.count(1, on: loop)
            return loops.firstIndex { $0 === loop }
        }
        #expect(accept() == 0)
        balancer.count(-1, on: loops[0])
        #expect([accept(), accept(), accept(), accept()] == [0, 1, 2, 0])
        balancer.count(-1, on: loops[2])
        #expect([accept(), accept(), accept(), accept()] == [2, 1, 2, 0])
        try await group.shutdownGracefully()
    }
}
