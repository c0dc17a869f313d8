import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeStorage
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

    /// A folder with one job, as the release with this format has left it.
    private func folder(of format: DataFormat) throws -> SimulatedDisk {
        let disk = SimulatedDisk()
        var old = try LoneEngine(on: disk, { $0.newestFormat = format })
        #expect(try code(answer(to: { $0.post() }, &old)) == nil)
        #expect(try code(answer(to: { $0.request(1, .raiseFormat(format.rawValue + 1)) }, &old)) == .unsupported)
        return disk.copy()
    }

    private func leader(on disk: SimulatedDisk, upgrades: Bool) throws -> LoneEngine {
        var node = try LoneEngine(on: disk, { $0.upgrades = upgrades }, leads: false)
        try node.lead()
        try node.turn([.connectionOpened(1)])
        return node
    }

    private let count = Request.read(.count(board: "default", state: nil), fresh: false)

    @Test(arguments: [false, true]) func `a cluster keeps format 6 until it is asked to raise it`(upgrades: Bool) throws {
        let disk = try folder(of: .six)
        var node = try leader(on: disk, upgrades: upgrades)
        #expect(try code(answer(to: { $0.post() }, &node)) == nil)
        #expect(try code(answer(to: { $0.request(1, .raiseFormat(8)) }, &node)) == .unsupported)
        #expect(EventLog.format(on: disk.copy()) == .six && OldFormat(on: disk.copy()) == nil)
        let mark = node.engine.replica.configuration.mark
        #expect(try answer(to: { $0.request(1, .raiseFormat(7)) }, &node) == .ready(false))
        #expect(try answer(to: { $0.request(1, .raiseFormat(7)) }, &node) == .ready(true))
        #expect(EventLog.format(on: disk.copy()) == .seven && node.engine.replica.configuration.mark == mark)
    }

    @Test(arguments: [DataFormat.one, .two, .three, .four, .five])
    func `older data is neither served nor raised, unless the node is told to upgrade it`(format: DataFormat) throws {
        let disk = try folder(of: format)
        #expect(OldFormat(on: disk.copy())?.format == format)
        var node = try leader(on: disk, upgrades: false)
        let last = node.engine.replica.log.lastIndex
        #expect(node.notices.contains(.tooOldToLead(format)))
        #expect(try code(answer(to: { $0.post() }, &node)) == .unavailable)
        #expect(try code(answer(to: { $0.request(1, count) }, &node)) == .unavailable)
        #expect(node.engine.replica.log.lastIndex == last && EventLog.format(on: disk.copy()) == format)

        let upgraded = disk.copy()
        node = try leader(on: upgraded, upgrades: true)
        #expect(try answer(to: { $0.request(1, count) }, &node) == .count(1))
        let raised = node.engine.replica.configuration
        #expect(raised.format == .newest && raised.mark != 0 && raised.began != 0 && OldFormat(on: upgraded.copy()) == nil)
    }

    @Test func `the log decides a folder's format, whatever its superblock says`() throws {
        let raised = try folder(of: .five)
        let identity = LogIdentity(cluster: "test", node: 1)
        try EventLog.open(on: raised, identity: identity, options: EventLogOptions(segmentBytes: 1 << 20)).0.raise(to: .six)
        let found = OldFormat(on: raised.copy())
        #expect(found?.format == .five && found?.isFolderRaised == true)
        for format in [DataFormat.five, .six] {
            let disk = try folder(of: format)
            try disk.remove("superblock")
            #expect(OldFormat(on: disk)?.format == (format == .five ? .five : nil))
        }
    }

    @Test func `what a format lacks is refused with the remedy`() throws {
        try DataFormat.six.require(.atMostOnce, for: "at_most_once")
        let error = #expect(throws: JobboardError.self) { try DataFormat.five.require(.atMostOnce, for: "at_most_once") }
        #expect(error?.code == .unsupported && error?.message.hasSuffix("run 'jobboard upgrade finalize'") == true)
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
