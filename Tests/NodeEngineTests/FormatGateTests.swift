import BoardState
import Consensus
import DiskSimulation
import EventLog
import Testing
import WireFormat

@testable import NodeEngine

struct FormatGateTests {
    private func answer(to input: (inout LoneEngine) -> EngineInput, _ node: inout LoneEngine) throws -> Response? {
        let request = input(&node)
        try node.turn([request])
        return node.takeReplies().last?.response
    }

    private func code(_ response: Response?) -> JobboardError.Code? {
        switch response {
        case .failed(let error), .outcome(.refused(let error)): error.code
        default: nil
        }
    }

    @Test func `a cluster with a history keeps its format until it is asked to raise it`() throws {
        let disk = SimulatedDisk()
        var old = try LoneEngine(on: disk, { $0.newestFormat = .one })
        #expect(try code(answer(to: { $0.post(board: "_private") }, &old)) == .invalidArgument)
        #expect(try code(answer(to: { $0.request(1, .raiseFormat(2)) }, &old)) == .unsupported)

        let upgraded = disk.copy()
        var new = try LoneEngine(on: upgraded, { $0.newestFormat = .two }, leads: false)
        try new.lead()
        try new.turn([.connectionOpened(1)])
        #expect(try code(answer(to: { $0.post(board: "_private") }, &new)) == .unsupported)
        #expect(try code(answer(to: { $0.request(1, .raiseFormat(3)) }, &new)) == .unsupported)
        #expect(EventLog.format(on: upgraded.copy()) == .one)
        #expect(try answer(to: { $0.request(1, .raiseFormat(2)) }, &new) == .ready(false))
        #expect(try answer(to: { $0.request(1, .raiseFormat(2)) }, &new) == .ready(true))
        #expect(EventLog.format(on: upgraded.copy()) == .two)
        #expect(try code(answer(to: { $0.post(board: "_private") }, &new)) == nil)
        #expect(new.engine.state.machine.lastPosition == 1)
    }

    @Test func `a cluster gets its mark with format 3, and keeps it`() throws {
        let disk = SimulatedDisk()
        var old = try LoneEngine(on: disk, { $0.newestFormat = .two })
        #expect(try code(answer(to: { $0.post(board: "a") }, &old)) == nil)
        #expect(old.engine.replica.configuration.mark == 0)

        let upgraded = disk.copy()
        var new = try LoneEngine(on: upgraded, leads: false)
        try new.lead()
        try new.turn([.connectionOpened(1)])
        #expect(try answer(to: { $0.request(1, .raiseFormat(3)) }, &new) == .ready(false))
        let raised = new.engine.replica.configuration
        #expect(raised.mark != 0 && raised.began != 0 && EventLog.format(on: upgraded.copy()) == .three)
        #expect(try LoneEngine(on: upgraded.copy(), leads: false).engine.replica.configuration == raised)
    }

    @Test func `a new cluster starts at the newest format, which its snapshots keep`() throws {
        var node = try LoneEngine()
        #expect(try code(answer(to: { $0.post(board: ".hidden") }, &node)) == nil)
        var decoder = SnapshotDecoder(limits: node.engine.state.machine.limits, rememberedEvents: 100)
        try SnapshotEncoder.encode(node.engine.state) { try decoder.take($0) }
        let machine = try decoder.finish().machine
        #expect(machine.format == .newest && Fingerprint.of(machine) == Fingerprint.of(node.engine.state.machine))
    }
}
