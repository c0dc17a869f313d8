import Logging
import NIOCore
import NIOEmbedded
import NodeEngine
import Testing
import WireFormat

@testable import NodeServer

@Suite struct ReceivedBytesTests {
    private final class HandlerHarness {
        let loop = EmbeddedEventLoop()
        let registry: ConnectionRegistry
        private var channels: [EmbeddedChannel] = []

        init(limit: Int) {
            var budgets = Budgets()
            budgets[.receivedBytes] = limit
            registry = ConnectionRegistry(loop: loop, descriptorLimit: 1024, budgets: budgets, logger: Logger(label: "test"))
        }

        func connect() -> AcceptedConnection {
            let channel = EmbeddedChannel(loop: loop)
            channels.append(channel)
            return registry.accept(channel, on: .client)
        }
    }

    /// By bytes alone, connections that each hold a little less than an honest client sends would be closed last.
    @Test func `a client that goes on with a large request outlives those that keep parts of smaller ones`() {
        let harness = HandlerHarness(limit: 1000)
        let keepers = (0..<9).map { _ in harness.connect() }
        for keeper in keepers { keeper.received(left: 100, hasAdvanced: false, isPaused: false) }
        harness.loop.advanceTime(by: .seconds(2))
        let honest = harness.connect()
        for _ in 0..<20 {
            honest.received(left: 90, hasAdvanced: false, isPaused: false)
            harness.loop.advanceTime(by: .milliseconds(1))
            honest.received(left: 180, hasAdvanced: false, isPaused: false)
            harness.loop.advanceTime(by: .milliseconds(1))
            honest.received(left: 0, hasAdvanced: true, isPaused: false)
        }
        #expect(honest.isOpen)
        #expect(keepers.count { !$0.isOpen } == 1)
    }

    @Test func `a connection that is not read from is weighed by the time that its bytes have been here`() {
        let harness = HandlerHarness(limit: 1000)
        let held = harness.connect()
        held.received(left: 300, hasAdvanced: true, isPaused: true)
        harness.loop.advanceTime(by: .seconds(10))
        let fresh = harness.connect()
        fresh.received(left: 701, hasAdvanced: false, isPaused: false)
        harness.loop.run()
        #expect(!held.isOpen && fresh.isOpen)
    }

    @Test func `a connection is closed and counted once, however often the limit is exceeded meanwhile`() {
        let harness = HandlerHarness(limit: 1000)
        let large = harness.connect()
        large.received(left: 990, hasAdvanced: false, isPaused: false)
        harness.loop.advanceTime(by: .seconds(1))
        let small = harness.connect()
        for bytes in [20, 30, 40] { small.received(left: bytes, hasAdvanced: false, isPaused: false) }
        #expect(harness.registry.readings.first { $0.name == Budget.receivedBytes.name }?.refused == 1)
        harness.loop.run()
        #expect(!large.isOpen && small.isOpen)
    }

    @Test func `each whole request starts the time again`() {
        let harness = HandlerHarness(limit: 1000)
        let busy = harness.connect()
        let idle = harness.connect()
        busy.received(left: 600, hasAdvanced: false, isPaused: false)
        harness.loop.advanceTime(by: .seconds(5))
        idle.received(left: 300, hasAdvanced: false, isPaused: false)
        harness.loop.advanceTime(by: .seconds(1))
        busy.received(left: 700, hasAdvanced: true, isPaused: false)
        #expect(busy.isOpen && idle.isOpen)
        harness.loop.advanceTime(by: .milliseconds(10))
        busy.received(left: 701, hasAdvanced: false, isPaused: false)
        harness.loop.run()
        #expect(busy.isOpen && !idle.isOpen)
    }
}
