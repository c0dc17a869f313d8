import Consensus
import DiskSimulation
import Dispatch
import EventLog
import Logging
import NIOConcurrencyHelpers
import NodeEngine
import NodeStorage
import PeerProtocol
import Testing
import WireFormat

@testable import NodeServer

@Suite struct RepairWorkerTests {
    private struct Failure: Error {}

    /// The repair of a node with an empty log, which needs an answer of its peers.
    private static func worker() throws -> RepairWorker {
        let found = try NodeRecovery.open(
            on: SimulatedDisk(), node: NodeID(1), voters: [1, 2, 3].map { NodeID($0) },
            settings: EngineSettings(cluster: "test", clientAddresses: [:]), options: EventLogOptions(segmentBytes: 1 << 20),
            seed: 1, now: Moment(monotonic: 0, wall: 1))
        guard case .damaged(let repair) = found else { throw NodeError(.failed, "an empty log needs no repair") }
        return RepairWorker(repair, logger: Logger(label: "test"))
    }

    @Test func `a long step delays the others, and the caller waits for none`() throws {
        let worker = try Self.worker()
        let mayEnd = DispatchSemaphore(value: 0)
        let isOver = DispatchSemaphore(value: 0)
        let order = NIOLockedValueBox<[String]>([])
        worker.run { _, _ in
            mayEnd.wait()
        } then: { _ in
            order.withLockedValue { $0.append("long") }
        }
        // At most one tick waits.
        for _ in 0..<5 { worker.tick { _ in order.withLockedValue { $0.append("tick") } } }
        worker.run { _, send in
            send(NodeID(2), .askContents(nil))
        } then: { step in
            order.withLockedValue { $0.append("\(step.transfers.map { $0.peer })") }
        }
        worker.close { isOver.signal() }
        #expect(order.withLockedValue { $0.isEmpty })
        mayEnd.signal()
        isOver.wait()
        #expect(order.withLockedValue { $0 } == ["long", "tick", "\([NodeID(2)])"])
    }

    @Test func `after a failure of the disk nothing more is done`() throws {
        let worker = try Self.worker()
        let isOver = DispatchSemaphore(value: 0)
        let steps = NIOLockedValueBox<[Bool]>([])
        for _ in 0..<2 {
            worker.run { _, _ in
                throw Failure()
            } then: { step in
                steps.withLockedValue { $0.append(step.failure is Failure) }
            }
        }
        worker.close { isOver.signal() }
        isOver.wait()
        #expect(steps.withLockedValue { $0 } == [true])
    }
}
