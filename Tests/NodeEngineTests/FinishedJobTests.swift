import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeStorage
import Testing
import WireFormat

@testable import NodeEngine

@Suite struct FinishedJobTests {
    @Test func `a job that has left the memory is read and awaited with its details`() throws {
        var node = try StoringNode()
        try node.finish(0..<30)
        #expect(node.node.engine.state.machine.job(StoringNode.id(3), on: "default") == nil)
        let response = try node.read(3)
        guard case .job(let job) = response else { throw JobboardError(.notFound, "\(response)") }
        #expect(job.details == StoringNode.job(3).details && job.result == StoringNode.result(3) && job.owner == "w")
        let awaited = try node.ask(.waitForEnd(board: "default", job: job.id, milliseconds: 1000))
        let elsewhere = try node.ask(.read(.job(board: "other", job.id), fresh: true))
        let unknown = try node.read(99)
        #expect(awaited == response)
        #expect(elsewhere.failure?.code == .notFound)
        #expect(unknown.failure?.code == .notFound && unknown.failure?.reason == nil)
    }

    @Test func `the stored copy has details and checkpoint, in memory or not, until it is purged`() throws {
        var node = try StoringNode()
        let id = StoringNode.id(100)
        let steps = Array(#"{"$steps":{"a":1}}"#.utf8)
        let claim = ClaimCredential(board: "default", job: id, who: "w")
        func stored() throws -> Response { try node.ask(.read(.flow(board: "default", .stored(id)), fresh: true)) }
        func check(_ state: JobState) throws {
            let response = try stored()
            guard case .flow(.related(let page)) = response else { throw JobboardError(.notFound, "\(response)") }
            #expect(page.jobs.map(\.state) == [state] && page.jobs[0].details == StoringNode.job(100).details)
            #expect(page.jobs[0].checkpoint == steps)
        }
        try node.write(.post(board: "default", jobs: [StoringNode.job(100)]))
        try node.write(.claimNext(ClaimNext(board: "default", who: "w", count: 1)))
        try node.write(.extend(claim, leaseMilliseconds: nil, checkpoint: steps))
        try check(.claimed)
        try node.write(.consume(claim, result: nil, followUps: []))
        try check(.complete)
        try node.finish(0..<10)
        try check(.complete)
        let plain = try node.read(100)
        guard case .job(let job) = plain else { throw JobboardError(.notFound, "\(plain)") }
        #expect(job.checkpoint == nil)
        try node.write(.purge(board: "default", job: id))
        let purged = try stored()
        #expect(purged.failure?.code == .notFound)
    }

    @Test func `a job in memory whose stored copy is lost is forgotten, and not served without details`() throws {
        var node = try StoringNode(files: SimulatedDisk(capacity: 0), format: .three)
        try node.finish(0..<1)
        let response = try node.ask(.read(.flow(board: "default", .stored(StoringNode.id(0))), fresh: true))
        #expect(response.failure?.reason == .forgotten && response.failure?.message.contains("details") == true)
    }

    @Test func `replay restores the jobs of lost files, and stores none twice`() throws {
        let files = SimulatedDisk()
        var first = try StoringNode(files: files)
        try first.finish(0..<100, padding: 500)
        let bytes = first.store.bytes
        let second = try first.restarted()
        second.store.flush()
        #expect(second.store.bytes < bytes * 3 / 2)
        for name in try second.names().suffix(2) { try files.remove(name) }
        var third = try second.restarted()
        let missing = try third.missing(0..<100)
        #expect(missing.isEmpty)
    }

    @Test(arguments: [false, true]) func `a damaged or missing file costs only its own jobs`(isRemoved: Bool) throws {
        let files = SimulatedDisk()
        var node = try StoringNode(files: files)
        // Each block is too large to share a file.
        try node.finish(0..<100, padding: 500)
        let names = try node.names()
        let before = node.store.reach
        try #require(names.count == 5)
        if isRemoved { try files.remove(names[2]) } else { node.damage(names[2]) }
        let (missing, reach) = try node.reopened(lacking: 0..<100)
        #expect(missing == Array(40..<60))
        // So clients are sent to the other nodes.
        #expect((reach.position ?? 0) > (before.position ?? .max) && !reach.isFull)
    }

    /// As after catching up by a snapshot.
    @Test func `a node knows that it lacks the newest jobs, even if nothing happens after them`() throws {
        var node = try StoringNode()
        try node.finish(0..<40)
        let complete = try node.missing(30..<31)
        #expect(complete.isEmpty && node.store.reach.position != nil)
        node.service.cutFinished(at: 10)
        let missing = try node.missing(30..<31)
        #expect(missing == [30] && node.store.reach.position == nil)
    }

    @Test func `damaged and missing indexes are made again`() throws {
        let files = SimulatedDisk()
        var node = try StoringNode(files: files)
        try node.finish(0..<100, padding: 500)
        let indexes = try node.names(indexes: true)
        try #require(indexes.count == 4)
        try files.remove(indexes[0])
        node.damage(indexes[2])
        let missing = try node.reopened(lacking: 0..<100).missing
        let remade = try node.names(indexes: true)
        #expect(missing.isEmpty && remade == indexes)
    }

    @Test func `an index that is made again does not hide a damaged block from the next process`() throws {
        let files = SimulatedDisk()
        var node = try StoringNode(files: files)
        try node.finish(0..<100, padding: 500)
        let before = node.store.reach
        node.damage(try node.names()[2])
        try files.remove(try node.names(indexes: true)[2])
        for _ in 0..<2 {
            let (missing, reach) = try node.reopened(lacking: 0..<100)
            #expect(missing == Array(40..<60) && (reach.position ?? 0) > (before.position ?? .max))
        }
    }

    @Test func `a read error hides jobs only while it lasts`() throws {
        let files = SimulatedDisk()
        var node = try StoringNode(files: files)
        try node.finish(0..<20)
        files.failNext(.read)
        let missing = try node.missing(0..<20)
        #expect(missing == [0])
    }

    @Test(arguments: [DataFormat.three, .newest])
    func `a failed write costs no jobs, or in format 3 only its own`(format: DataFormat) throws {
        let files = SimulatedDisk()
        var node = try StoringNode(files: files, format: format)
        try node.finish(0..<20)
        files.failNext(.write)
        try node.finish(20..<60)
        let missing = try node.missing(0..<60)
        #expect(missing == (format == .three ? Array(20..<40) : []) && node.store.failures == 1)
    }

    @Test func `in format 3, a full disk costs only the jobs until it has space again`() throws {
        let files = SimulatedDisk(capacity: 0)
        var node = try StoringNode(files: files, format: .three)
        try node.finish(0..<40)
        files.capacity = .max
        try node.finish(40..<80)
        let missing = try node.missing(0..<80)
        #expect(missing == Array(0..<40) && node.store.failures > 0)
    }

    @Test func `the oldest jobs give way at the limit of size, and the answer names the setting`() throws {
        var node = try StoringNode(maxBytes: 256 << 10)
        try node.finish(0..<800, padding: 400)
        let oldest = try node.read(0)
        let missing = try node.missing(600..<800)
        #expect(node.store.bytes <= 256 << 10 && missing.isEmpty)
        #expect(oldest.failure?.message.contains("finished_bytes") == true)
    }

    @Test func `a job that is only on disk can be a parent, and can be purged`() throws {
        var node = try StoringNode()
        try node.finish(0..<10)
        var dependant = StoringNode.job(100)
        dependant.after = [9, 2, 1].map(StoringNode.id)
        try node.write(.post(board: "default", jobs: [dependant]))
        let parents = try node.parents(of: 100)
        #expect(parents.map(\.result) == [9, 2, 1].map { StoringNode.result($0) })

        let purge = Command.purge(board: "default", job: StoringNode.id(2))
        try node.write(purge)
        var late = StoringNode.job(101)
        late.after = [StoringNode.id(2)]
        for command in [purge, .post(board: "default", jobs: [late])] {
            let error = #expect(throws: JobboardError.self) { try node.write(command) }
            #expect(error?.code == .notFound)
        }
        let error = #expect(throws: JobboardError.self) { try node.parents(of: 100) }
        #expect(error?.reason == .forgotten)
        var restarted = try node.restarted()
        let missing = try restarted.missing(0..<10)
        #expect(missing == [2])
    }

    @Test(arguments: [false, true]) func `what a board's settings have deleted does not come back`(byAge: Bool) throws {
        var node = try StoringNode()
        try node.finish(0..<10)
        try node.configure { if byAge { $0.keepCompleteFor = .seconds(1) } else { $0.keepComplete = 0 } }
        try node.node.tick(2000)
        let response = try node.read(1)
        #expect(response.failure?.reason == .forgotten && response.failure?.message.contains("keep_complete") == true)
        try node.configure { $0.keepComplete = 1 }
        try node.finish(10..<20)
        let missing = try node.missing(0..<20)
        #expect(missing == Array(0..<10))
    }

    /// Parts are indexed in runs of 256, and an answer ends at 1 MiB.
    @Test(arguments: [(600, 0), (60, 50_000)]) func `parents are read from disk in order`(count: Int, padding: Int) throws {
        var node = try StoringNode(maxBytes: 1 << 26)
        try node.finish(0..<count, group: "parts", padding: padding)
        var sum = StoringNode.job(1000)
        sum.afterGroup = "parts"
        try node.write(.post(board: "default", jobs: [sum]))
        let parents = try node.parents(of: 1000)
        let isExact = parents.map(\.result) == (0..<count).map { StoringNode.result($0, padding: padding) }
        #expect(isExact)
    }

    @Test func `a list of parents with a lost part fails, and is not shorter`() throws {
        var node = try StoringNode()
        try node.finish(0..<100, group: "parts", padding: 500)
        node.damage(try node.names()[2])
        var sum = StoringNode.job(1000)
        sum.afterGroup = "parts"
        try node.write(.post(board: "default", jobs: [sum]))
        let error = #expect(throws: JobboardError.self) { try node.parents(of: 1000) }
        #expect(error?.reason == .forgotten)
    }
}
