import NIOCore
import NIOPosix
import TestSupport
import Testing
import WireFormat

@Suite(.alone) struct RelayTests {
    private func hello(from address: String, unreachable: String? = nil) async throws -> ClientHello {
        let port = try #require(Int(address.split(separator: ":").last ?? ""))
        let bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
        let connection = try await bootstrap.connect(host: "127.0.0.1", port: port) { channel in
            channel.eventLoop.makeCompletedFuture {
                try NIOAsyncChannel<ByteBuffer, ByteBuffer>(wrappingChannelSynchronously: channel)
            }
        }
        return try await connection.executeThenClose { inbound, outbound in
            try await outbound.write(
                ByteBuffer(bytes: ClientCodec.encode(ClientHello(cluster: "test", unreachable: unreachable))))
            var bytes: [UInt8] = []
            for try await buffer in inbound {
                bytes += Array(buffer: buffer)
                let body = Array(bytes.dropFirst(Framing.prefixLength))
                if let hello = body.withUnsafeBytes({ try? ClientCodec.decodeHello($0) }) { return hello }
            }
            throw TestCluster.Failure(description: "\(address) has closed the connection without a hello")
        }
    }

    @Test(.timeLimit(.minutes(10))) func `a follower relays to its leader, and to no other address`() async throws {
        let cluster = try await TestCluster(nodes: 3)
        defer { withExtendedLifetime(cluster) {} }
        let addresses = cluster.addresses
        // The leader can change at any time on a busy machine.
        try await eventually("the hello of the leader comes through a follower") {
            guard let leader = try await hello(from: addresses[0]).leader, let index = addresses.firstIndex(of: leader)
            else { return false }
            let relayed = try await hello(from: addresses[(index + 1) % 3], unreachable: leader)
            return relayed.node == UInt64(index + 1) && relayed.term > 0
        }
        for (index, address) in addresses.enumerated() {
            let own = try await hello(from: address, unreachable: "127.0.0.1:1")
            #expect(own.node == UInt64(index + 1))
        }
    }
}
