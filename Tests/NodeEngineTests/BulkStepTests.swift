import BoardState
import Consensus
import DiskSimulation
import Testing
import WireFormat

@testable import NodeEngine

@Suite struct BulkStepTests {
    private static let limits = BoardLimits()

    private static func trashAll() -> BulkRequest { BulkRequest(board: "default", filter: JobFilter(), action: .trash) }

    private static func post(_ count: UInt64, _ node: inout LoneEngine) throws {
        let jobs = (1...count).map { NewJob(id: JobID(high: 9, low: $0), name: "work") }
        try node.turn([node.write(.post(board: "default", jobs: jobs))])
    }

    @Test func `an operation goes on by itself until it ends, and a client sees how far it is`() throws {
        var node = try LoneEngine()
        try Self.post(1500, &node)
        _ = node.takeReplies()
        try node.turn([node.write(.startBulk(Self.trashAll()))])
        guard case .outcome(.bulk(let operation))? = node.takeReplies().last?.response else {
            throw JobboardError(.internal, "the operation was not begun")
        }
        for _ in 0..<1000 where node.engine.state.machine.runningBulkOperations > 0 { try node.tick() }
        try node.turn([node.request(1, .read(.bulkOperations, fresh: true))])
        guard case .bulkOperations(let all, let position)? = node.takeReplies().last?.response else {
            throw JobboardError(.internal, "the operations were not listed")
        }
        #expect(all.map(\.id) == [operation.id] && all[0].state == .done && all[0].changed == 1500)
        #expect(position == node.engine.state.machine.lastPosition)
        #expect(node.engine.state.machine.totals(state: .trashed) == 1500)
    }

    @Test func `an operation goes on after a restart of the node`() throws {
        let disk = SimulatedDisk()
        do {
            var node = try LoneEngine(on: disk)
            try Self.post(1000, &node)
            try node.turn([node.write(.startBulk(Self.trashAll()))])
            try node.tick()
            let trashed = node.engine.state.machine.totals(state: .trashed)
            #expect(trashed > 0 && trashed < 1000)
        }
        disk.kill()
        var next = try LoneEngine(on: disk)
        for _ in 0..<1000 where next.engine.state.machine.runningBulkOperations > 0 { try next.tick() }
        #expect(next.engine.state.machine.totals(state: .trashed) == 1000)
        #expect(next.engine.state.machine.bulkOperations.map(\.changed) == [1000], "each job was changed once")
    }

    @Test func `steps are small and have pauses while clients write, and large otherwise`() {
        var steps = BulkSteps()
        let few = steps.nextChanges(isAlone: false, at: 100, Self.limits)
        #expect(few == 200, "a new leader does not know yet how busy it is")
        steps.proposed(1, isAlone: false, at: 100)
        #expect(steps.nextChanges(isAlone: true, at: 105, Self.limits) == nil)
        #expect(steps.nextChanges(isAlone: true, at: 110, Self.limits) == few)
        #expect(steps.nextChanges(isAlone: true, at: 1100, Self.limits) == 1000)
        steps.proposed(1, isAlone: true, at: 1100)
        #expect(steps.nextChanges(isAlone: true, at: 1101, Self.limits) == 1000)
        // A client has written meanwhile.
        steps.proposed(1, isAlone: false, at: 1101)
        #expect(steps.nextChanges(isAlone: true, at: 1102, Self.limits) == nil)
        #expect(steps.nextChanges(isAlone: true, at: 1111, Self.limits) == few)
    }

    @Test func `clients can't propose steps`() throws {
        var node = try LoneEngine()
        try node.turn([node.write(.stepBulk(1, changes: 1))])
        guard case .failed(let error)? = node.takeReplies().last?.response else {
            throw JobboardError(.internal, "the step was accepted")
        }
        #expect(error.code == .forbidden)
    }

    @Test func `a preview comes in parts and changes nothing`() throws {
        var node = try LoneEngine()
        try Self.post(3000, &node)
        let last = node.engine.replica.log.lastIndex
        var cursor: BulkPreview.Cursor?
        var matched: [Int] = []
        for _ in 0..<2 {
            try node.turn([node.request(1, .read(.bulkPreview(Self.trashAll(), from: cursor), fresh: true))])
            guard case .bulkPreview(let preview)? = node.takeReplies().last?.response else { break }
            matched.append(preview.matched)
            cursor = preview.cursor
        }
        #expect(matched == [2000, 1000] && cursor == nil && node.engine.replica.log.lastIndex == last)
    }
}
