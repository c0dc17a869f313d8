import FuzzTargets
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
        }
    }

    /// Otherwise the fuzzer would never get past the fingerprint.
    @Test(arguments: [SnapshotMaker.state, SnapshotMaker.flowState]) func `a state's last record is corrected`(state: [UInt8]) {
        #expect(StateSealer.sealed(state.dropLast(8) + [UInt8](repeating: 0, count: 8)) == state)
    }
}
