import BoardRules
import Consensus
import PeerProtocol
import Testing

@testable import WireFormat

/// Golden bytes of optional parts of messages, which the samples of whole messages leave out.
struct GoldenPartTests {
    private func written(_ write: (inout ByteWriter) -> Void) -> [UInt8] {
        var writer = ByteWriter()
        write(&writer)
        return writer.bytes
    }

    @Test func `the steps of maintenance keep their bytes`() {
        let steps: [MaintenanceStep] = [.eraseLog(through: 7), .eraseArchive(through: 8), .snapshot, .declareLost]
        #expect(steps.map { step in written { $0.maintenance(step) } } == [[1, 7], [2, 8], [3], [4]])
        #expect(written { $0.maintenance(.acknowledgeLoss(.finished, RangeSet(3..<10))) } == [5, 1, 1, 3, 7])
        #expect(written { $0.maintenance(.eraseEvents(through: 9)) } == [7, 9])
    }

    @Test func `a backup's requests for the archive keep their bytes`() {
        let start = BackupStep.start(id: 6, covering: 7, fromOldest: false, withArchive: true)
        #expect(written { $0.backupStep(start) } == [1, 6, 0, 0, 0, 0, 0, 0, 0, 2, 7])
        #expect(written { $0.backupStep(.archive(.finished, 3..<10)) } == [5, 1, 3, 7])
    }

    @Test func `the status of the archive keeps its bytes`() {
        var status = ArchiveStatus()
        var part = ArchiveStatus.Part()
        part.first = 10
        part.missing = 11
        part.unavailable = 12
        part.lost = 13
        part.isShort = true
        part.isLimited = true
        status[.events] = part
        part.isShort = false
        part.isClusterShort = true
        status[.finished] = part
        status.lastBeforeRestore = 14
        #expect(written { $0.archiveStatus(status) } == [5, 10, 11, 12, 13, 6, 10, 11, 12, 13, 14])
        var diagnostics = ArchiveStatus.Diagnostics()
        diagnostics.lostPositions = RangeSet(3..<10)
        diagnostics.acknowledged = 4
        diagnostics.underReplicated = 5
        diagnostics.oldestReadable = 6
        diagnostics.maxBytes = 7
        diagnostics.maxAge = 8
        diagnostics.refusesWrites = true
        status[.finished].diagnostics = diagnostics
        #expect(written { $0.archiveDetails(status) } == [0, 1, 2, 1, 3, 7, 4, 5, 6, 7, 8])
    }

    @Test func `a hello's moved receiver and retired generations keep their bytes`() {
        var facts = PeerFacts(membership: Digest(high: 1, low: 2), members: [], epoch: 3)
        facts.receiverEntry.hasMoved = true
        facts.retired = [9]
        let last = facts.extensions.suffix(2)
        #expect(last.map(\.type) == [14, 15])
        #expect(last.map(\.value) == [[], [1, 9, 0, 0, 0, 0, 0, 0, 0]])
    }
}
