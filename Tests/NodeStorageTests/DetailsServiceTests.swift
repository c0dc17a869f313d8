import DiskSimulation
import EventLog
import NodeEngine
import Primitives
import Testing

@testable import NodeStorage

struct DetailsServiceTests {
    @Test func `a replay on a full disk is not kept waiting for details that the files have`() throws {
        let disk = SimulatedDisk()
        let settings = EngineSettings(cluster: "test", clientAddresses: [:])
        let details = (1...3).map { LargeDetails(key: $0, bytes: Array(repeating: UInt8($0), count: 5000)) }
        let earlier = try DetailsService(on: disk, settings: settings)
        _ = try earlier.carryOut(.store(Array(details[..<2])))
        #expect(try earlier.carryOut(.sync(1)) == [.synced(1)])
        disk.capacity = 0
        let service = try DetailsService(on: disk, settings: settings)
        #expect(try service.carryOut(.store([details[2]])) == [])
        #expect(try service.carryOut(.store(Array(details[..<2]))) == [.stored(keys: [1, 2])])
    }

    @Test func `details draw on the reserve only if a majority needs them`() throws {
        let disk = SimulatedDisk()
        let reserve = DiskReserve(on: disk, DiskBudget(segmentBytes: 1 << 20))
        let settings = EngineSettings(cluster: "test", clientAddresses: [:])
        let service = try DetailsService(on: disk, settings: settings, reserve: reserve)
        disk.capacity = disk.usedSpace + 1 << 20
        #expect(try service.carryOut(.store([LargeDetails(key: 1, bytes: Array(repeating: 1, count: 5000))])) == [])
        #expect(try service.carryOut(.sync(1)) == [])
        var orders = DetailsOrders(now: 0)
        orders.isNeeded = true
        let answers = try service.carryOut(.tend(orders))
        #expect(answers.contains(.stored(keys: [1])) && answers.contains(.synced(1)))
    }

    @Test func `a file whose records don't fit on the disk again is left alone`() throws {
        let disk = SimulatedDisk()
        let writer = try DetailsWriter(on: disk, cluster: 1, DetailsSettings())
        try writer.write((1...8).map { LargeDetails(key: $0, bytes: (0..<50_000).map { _ in .random(in: 0...255) }) })
        try writer.close()
        let used = disk.usedSpace
        disk.capacity = used + 200_000
        #expect(throws: (any Error).self) { try writer.evacuate(writer.catalog.files.map(\.number)) }
        #expect(disk.usedSpace == used && writer.catalog.files.count == 1)

        // With second copies, none has to be written.
        disk.capacity = .max
        writer.copies = 2
        #expect(try writer.pairNext())
        try writer.close()
        disk.capacity = disk.usedSpace
        writer.copies = 1
        try writer.evacuate([writer.catalog.files[0].number])
        #expect(writer.catalog.files.count == 1)
    }
}
