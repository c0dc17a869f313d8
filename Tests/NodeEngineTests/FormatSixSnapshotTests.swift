import BoardRules
import BoardState
import Testing
import WireFormat

@testable import NodeEngine

/// Golden bytes of what format 6 adds to snapshots, as `Docs/Formats` describes it.
struct FormatSixSnapshotTests {
    @Test func `a job whose result has moved has flag 3, and ends with the result's length`() throws {
        let time = JobTimestamp(milliseconds: 5)
        var job = Job(
            id: JobID(high: 0, low: 1), board: "", name: "n", details: [], priority: .normal, createdOn: time, position: 1,
            state: .complete, lastModified: time)
        job.changeRare { $0.movedResultBytes = 300 }
        var writer = ByteWriter()
        writer.saved(
            SavedJob(board: 2, job: job, content: 7, isReady: false, expiryArmed: false, hasLostKey: false, lastEvent: 3))
        let id = [UInt8](repeating: 0, count: 15) + [1]
        let golden: [UInt8] = [2, 8, 7, 0, 0, 0, 0, 0, 0, 0, 3, 0, 2, 2] + id + [1, 0x6e, 0, 10, 10, 1, 0, 0, 0xac, 0x02]
        #expect(writer.bytes == golden)
        let back = try golden.withUnsafeBytes { bytes in
            var reader = ByteReader(bytes)
            return try reader.savedJob()
        }
        #expect(back.job == job)
    }
}
