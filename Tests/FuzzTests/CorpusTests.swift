import BoardRules
import FuzzTargets
import Primitives
import Testing
import WireFormat

@testable import BoardState
@testable import NodeEngine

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
        #expect(try Corpus.holds(BackupMaker.withArchive, as: "archive", of: "backup"))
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
        for target in ["journal", "journal-sealed"] {
            #expect(try Corpus.holds(JournalMaker.sample, as: "file", of: target))
            #expect(try Corpus.holds(JournalMaker.fastSample, as: "fast", of: target))
        }
        #expect(try Corpus.holds(JournalMaker.sampleIndex, as: "index", of: "journal-index"))
    }

    @Test func `the seeds of details files are what is written, and their checksums are corrected`() throws {
        let file = DetailsMaker.sample
        for target in ["details", "details-sealed"] {
            #expect(try Corpus.holds(file, as: "file", of: target))
            #expect(try Corpus.holds(Array(file.dropLast(36)), as: "no-index", of: target))
        }
        var changed = file
        for offset in [16, 24, 32, 56, file.count - 1] { changed[offset] ^= 1 }
        #expect(DetailsMaker.sealed(changed) == file && DetailsReading.check(file) == 2)
    }

    @Test func `the seed of finished jobs is found by id and as parts`() throws {
        #expect(try Corpus.holds(FinishedReading.sample, as: "parts", of: "finished"))
        #expect(FinishedReading.check(FinishedReading.sample) == 3)
        #expect(try Corpus.holds(FinishedReading.compressedSample, as: "compressed", of: "finished"))
        let details = "\"" + String(repeating: "a", count: 29) + "\""
        #expect(FinishedReading.details(in: FinishedReading.compressedSample) == Array(details.utf8))
    }

    /// These are golden bytes too.
    @Test func `the seeds of messages about the archive are what is written`() throws {
        let id = JobID(high: 1, low: 1)
        let time = JobTimestamp(milliseconds: 5)
        let range = SearchRange(1..<20)
        let job = Job(
            id: id, board: "b", name: "n", details: [], priority: .normal, createdOn: time, position: 1, lastModified: time)
        var mark = FinishedJob(job, consumed: 5).outline
        var report = ArchiveReport()
        mark.fate = .purged
        report.position = 19
        report[.finished].readable = RangeSet(3..<20)
        report[.finished].end = 20
        let event = JobEvent(position: 5, kind: .consumed, time: time, board: "b", job: id, name: "n")
        report[.finished].synced = RangeSet(3..<10)
        let messages: [String: ArchiveMessage] = [
            "detailed-report": .report(report),
            "forward": .question(7, .forward(from: 1, end: 20, board: "b", JobFilter())),
            "back": .question(7, .back(from: 5, limit: 10)),
            "last": .question(7, .last(of: id, board: "b", range)),
            "job": .question(7, .finished(FinishedSearch(board: nil, keys: [.job(.init(id: id))]), range)),
            "part": .question(7, .finished(FinishedSearch(board: "b", keys: [.part(BatchPart(series: 2, number: 1))]), range)),
            "scan": .question(7, .scan(FinishedScan(board: "b", filter: JobFilter(), time: time, limit: 9), 1..<20)),
            "scanned": .answer(7, .scanned([FinishedJob(job, consumed: 5)], next: 6)),
            "copy": .question(7, .copy(.finished, 6..<9)),
            "events": .answer(7, .events([event], next: 6)),
            "records": .answer(7, .finished([nil, mark], before: 3, FinishedReach())),
            "blocks": .answer(7, .blocks([1, 2, 3])),
            "missing": .answer(7, .missing), "unfinished": .answer(7, .unfinished(before: 3)),
            "unavailable": .answer(7, .unavailable),
        ]
        for (name, message) in messages {
            #expect(try Corpus.holds(message.bytes, as: name, of: "archive"))
            #expect(try message.bytes.withUnsafeBytes { try ArchiveMessage.decode($0) } == message)
        }
    }

    /// These are golden bytes too.
    @Test func `the seeds of messages about details are what is written`() throws {
        let details = LargeDetails(key: 300, bytes: Array("[1,2,3]".utf8))
        let messages: [String: DetailsMessage] = [
            "report": .report(DetailsReport(isWhole: true, hasLosses: false, isNearlyFull: true)),
            "question": .question(7, [details.reference]), "answer": .answer(7, position: 400, [details]),
        ]
        for (name, message) in messages {
            #expect(try Corpus.holds(message.bytes, as: name, of: "details-message"))
            #expect(try message.bytes.withUnsafeBytes { try DetailsMessage.decode($0) } == message)
        }
    }

    /// These are golden bytes too.
    @Test func `the seeds of backups are what is written`() throws {
        for target in ["backup", "backup-sealed"] {
            #expect(try Corpus.holds(BackupMaker.withSnapshot, as: "snapshot", of: target))
            #expect(try Corpus.holds(BackupMaker.logOnly, as: "log", of: target))
            #expect(try Corpus.holds(BackupMaker.withDetails, as: "details", of: target))
        }
        #expect(try Corpus.holds(BackupMaker.withArchive, as: "archive", of: "backup"))
    }

    @Test func `the seeds of snapshots are what is written`() throws {
        for target in ["snapshot", "snapshot-sealed"] { #expect(try Corpus.holds(SnapshotMaker.file, as: "file", of: target)) }
        for target in ["snapshot-state", "snapshot-state-sealed"] {
            #expect(try Corpus.holds(SnapshotMaker.state, as: "state", of: target))
            #expect(try Corpus.holds(SnapshotMaker.flowState, as: "flow", of: target))
            #expect(try Corpus.holds(SnapshotMaker.resultState, as: "results", of: target))
            #expect(try Corpus.holds(SnapshotMaker.exchangeState, as: "exchange", of: target))
            #expect(try Corpus.holds(SnapshotMaker.workflowState, as: "workflows", of: target))
            #expect(try Corpus.holds(SnapshotMaker.raceState, as: "races", of: target))
            #expect(try Corpus.holds(SnapshotMaker.conversationState, as: "conversations", of: target))
            #expect(try Corpus.holds(SnapshotMaker.tenantState, as: "tenants", of: target))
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

    @Test func `the seed of workflows has what they add`() throws {
        var decoder = SnapshotDecoder(limits: BoardLimits(), rememberedEvents: 1)
        try decoder.take(SnapshotMaker.workflowState)
        let machine = try decoder.finish().machine
        let jobs = (1...5).map { machine.job(SnapshotMaker.id($0), on: "b") }
        #expect(jobs[0]?.suspension?.count == 2 && jobs[0]?.signals.count == 1)
        #expect(jobs[3]?.calledBy != nil && jobs[4]?.onTrashJob != nil)
        #expect(Explainer(machine).explain(SnapshotMaker.id(2), on: "b")?.reasons.map(\.kind) == [.needsNewerWorker])
    }

    @Test func `the seed of format 5 has what that format adds`() throws {
        var decoder = SnapshotDecoder(limits: BoardLimits(), rememberedEvents: 1)
        try decoder.take(SnapshotMaker.raceState)
        let machine = try decoder.finish().machine
        let workflows = (1...3).map { machine.job(SnapshotMaker.id($0), on: "b")?.workflow?.values }
        #expect(workflows[0]?.cancelledRun?.hookJob != nil && workflows[0]?.steps.map(\.isLate) == [false, true])
        #expect(workflows[1]?.steps.map(\.state) == [.withdrawn, .done] && workflows[2]?.lostSignals == 1)
        #expect(machine.purges.start > 0 && machine.purges.has(before: .max))
        #expect(machine.idempotencyKeys[isAutomatic: true].count == 1 && machine.status(of: "b")?.settings.maxBytes == 1 << 20)
    }

    @Test func `the seed of conversations has what they add`() throws {
        var decoder = SnapshotDecoder(limits: BoardLimits(), rememberedEvents: 1)
        try decoder.take(SnapshotMaker.conversationState)
        let machine = try decoder.finish().machine
        let page = try machine.output(OutputQuery(board: "b", job: SnapshotMaker.id(1)), at: machine.now)
        let states = try (1...3).map { try machine.status(of: RequestKey(board: "b", id: "r\($0)"), at: machine.now).state }
        #expect(page.entries.map(\.kind) == [.value, .value, .void, .dropped, .value, .value])
        #expect(states == [.answered, .trashed, .pending] && machine.job(SnapshotMaker.id(1), on: "b")?.signals.count == 1)
    }

    /// Otherwise the fuzzer would never get past the fingerprint.
    @Test(arguments: [
        SnapshotMaker.state, SnapshotMaker.flowState, SnapshotMaker.resultState, SnapshotMaker.exchangeState,
        SnapshotMaker.workflowState, SnapshotMaker.raceState, SnapshotMaker.conversationState, SnapshotMaker.tenantState,
    ])
    func `a state's last record is corrected`(state: [UInt8]) {
        #expect(StateSealer.sealed(state.dropLast(8) + [UInt8](repeating: 0, count: 8)) == state)
    }
}
