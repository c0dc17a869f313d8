import DiskSimulation
import NodeEngine
import Primitives
import Testing

@testable import NodeStorage

struct DetailsServiceTests {
    @Test func `a replay on a full disk is not kept waiting for details that the files have`() throws {
        let (disk, settings) = (SimulatedDisk(), EngineSettings(cluster: "test", clientAddresses: [:]))
        let details = (1...3).map { LargeDetails(key: $0, bytes: Array(repeating: UInt8($0), count: 5000)) }
        let earlier = try DetailsService(on: disk, settings: settings)
        _ = try earlier.carryOut(.store(Array(details[..<2])))
        #expect(try earlier.carryOut(.sync(1)) == [.synced(1)])
        disk.capacity = 0
        let service = try DetailsService(on: disk, settings: settings)
        #expect(try service.carryOut(.store([details[2]])) == [])
        #expect(try service.carryOut(.store(Array(details[..<2]))) == [.stored(keys: [1, 2])])
    }
}
