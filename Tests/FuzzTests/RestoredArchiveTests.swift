import BoardRules
import DiskSimulation
import EventLog
import FuzzTargets
import NodeStorage
import Testing

/// The backup has the events 1 to 11, from the first seconds of 1970.
@Suite struct RestoredArchiveTests {
    private func restore(on disk: SimulatedDisk = SimulatedDisk(), day: UInt64 = 0) throws -> RestoredArchive.Part? {
        var replay = BackupReplay(settings: BackupMaker.settings) { () throws(EventLogError) in
            try RestoredArchive(on: disk, cluster: "new", options: ArchiveOptions(), finished: nil, now: day * 86_400_000)
        }
        try replay.take(BackupMaker.withArchive)
        return try replay.finish().archive[.events]
    }

    @Test func `a restore tells what has expired since the backup`() throws {
        #expect(try restore(day: 29)?.tooOld.isEmpty == true)
        #expect(try restore(day: 31)?.tooOld == RangeSet(1..<12))
    }

    @Test(arguments: [DiskError.Reason.noSpace, .failed])
    func `a restore fails if a block stays in memory`(reason: DiskError.Reason) {
        let disk = SimulatedDisk()
        disk.failNext(.write, as: reason)
        #expect(throws: EventLogError.self) { try restore(on: disk) }
    }
}
