import DiskSimulation
import Testing

@testable import EventLog

@Suite struct SpareSegmentsTests {
    @Test func `spares take free numbers, are found once, and are removed if their size is wrong`() throws {
        let disk = SimulatedDisk()
        var spares = SpareSegments()
        for bytes: UInt64 in [4096, 8192, 4096] { try spares.make(1, on: disk, bytes: bytes) }
        spares.close(on: disk)
        for _ in 1...2 { try spares.find(on: disk, bytes: 4096) }
        let names = [FileNames.spare(1), FileNames.spare(3)]
        #expect(spares.files.map(\.name) == names)
        #expect(try disk.list().sorted() == names)
    }
}
