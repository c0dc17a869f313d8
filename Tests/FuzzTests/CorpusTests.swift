import BoardState
import FuzzTargets
import NodeEngine
import Testing

/// What fuzzing found worth keeping, once more with each run of the tests.
@Suite struct CorpusTests {
    @Test(arguments: FuzzTarget.all) func `every kept input still holds`(_ target: FuzzTarget) throws {
        let inputs = try Corpus.inputs(of: target)
        #expect(!inputs.isEmpty)
        for input in inputs {
            #expect(input.bytes.count <= target.maximumBytes, "\(input.name)")
            target.check(input.bytes)
        }
    }

    @Test func `every target has a folder and every folder a target`() throws {
        #expect(try Corpus.folders() == Set(FuzzTarget.all.map(\.name)))
    }

    /// These are golden bytes too: a change of the log's formats shows here.
    @Test func `the seeds of the log are the files that it writes`() throws {
        let log = LogFolderMaker.sampleSegments
        for target in ["segments", "segments-sealed"] {
            #expect(try Corpus.holds(log, as: "log", of: target))
        }
        #expect(try Corpus.holds(LogFolderMaker.superblock, as: "superblock", of: "superblock"))
        let noted = LogFolderMaker.sampleSuperblock
        #expect(try Corpus.holds(noted, as: "notes", of: "superblock"))
        #expect(try Corpus.holds(Array(noted[..<560] + noted[4096..<4656]), as: "notes", of: "superblock-sealed"))
        #expect(try Corpus.holds(LogFolderMaker.samplePatch, as: "patch", of: "patches"))
        for (offset, block) in LogFolderMaker.sampleBlocks.enumerated() {
            #expect(try Corpus.holds(block, as: "\(offset)", of: "block"))
            #expect(try Corpus.holds(block, as: "\(offset)", of: "block-sealed"))
        }
    }

    @Test func `the seeds of the event journal are what is written`() throws {
        for target in ["journal", "journal-sealed"] { #expect(try Corpus.holds(JournalMaker.sample, as: "file", of: target)) }
        #expect(try Corpus.holds(JournalMaker.sampleIndex, as: "index", of: "journal-index"))
    }

    @Test func `the seed of finished jobs is found by id and as parts`() throws {
        #expect(try Corpus.holds(FinishedReading.sample, as: "parts", of: "finished"))
        #expect(FinishedReading.check(FinishedReading.sample) == 3)
    }

    /// These are the golden bytes of format 1.
    @Test func `the seeds of backups are what is written`() throws {
        for target in ["backup", "backup-sealed"] {
            #expect(try Corpus.holds(BackupMaker.withSnapshot, as: "snapshot", of: target))
            #expect(try Corpus.holds(BackupMaker.logOnly, as: "log", of: target))
        }
    }

    @Test func `the seeds of snapshots are what is written`() throws {
        for target in ["snapshot", "snapshot-sealed"] { #expect(try Corpus.holds(SnapshotMaker.file, as: "file", of: target)) }
        for target in ["snapshot-state", "snapshot-state-sealed"] {
            #expect(try Corpus.holds(SnapshotMaker.state, as: "state", of: target))
            #expect(try Corpus.holds(SnapshotMaker.flowState, as: "flow", of: target))
            #expect(try Corpus.holds(SnapshotMaker.resultState, as: "results", of: target))
        }
    }

    @Test func `the seed of format 3 has what that format adds`() throws {
        var decoder = SnapshotDecoder(limits: BoardLimits(), rememberedEvents: 1)
        try decoder.take(SnapshotMaker.resultState)
        let machine = try decoder.finish().machine
        let jobs = (1...8).map { machine.job(SnapshotMaker.id($0), on: "b") }
        #expect(jobs[1] == nil && jobs[2]?.checkpoint != nil && jobs[2]?.runUntil != nil && jobs[3]?.parentGroup == "a")
        #expect(jobs[4]?.parents.count == 2 && jobs[6]?.state == .trashed && jobs[7]?.postedBy == jobs[0]?.id)
    }

    /// Otherwise the fuzzer would never get past the fingerprint.
    @Test(arguments: [SnapshotMaker.state, SnapshotMaker.flowState, SnapshotMaker.resultState])
    func `a state's last record is corrected`(state: [UInt8]) {
        #expect(StateSealer.sealed(state.dropLast(8) + [UInt8](repeating: 0, count: 8)) == state)
    }
}
