import Consensus
import EventLog
import Foundation
import Logging
import NodeEngine
import Testing
import WireFormat

@testable import NodeServer

@Suite struct DiskWorkerTests {
    /// What the worker has reported from its thread.
    ///
    /// `@unchecked`: all state is guarded by `condition`.
    private final class Words: @unchecked Sendable {
        private let condition = NSCondition()
        private var persisted: UInt64 = 0
        private var looks = 0
        private var failure: String?
        private(set) var ages: [UInt16] = []

        func noted(_ opening: OpeningMark) { condition.withLock { ages.append(opening.age) } }

        func heard(_ input: EngineInput) {
            condition.withLock {
                if case .persisted(let number) = input { persisted = number }
                if case .diskReport = input { looks += 1 }
                condition.broadcast()
            }
        }

        func failed(_ error: NodeError) {
            condition.withLock {
                failure = "\(error)"
                condition.broadcast()
            }
        }

        /// Waits for the condition, at most 20 s.
        func wait(until isSo: (_ persisted: UInt64, _ looks: Int) -> Bool) -> Bool {
            let deadline = Date(timeIntervalSinceNow: 20)
            return condition.withLock {
                while failure == nil, !isSo(persisted, looks) {
                    guard condition.wait(until: deadline) else { return false }
                }
                return failure == nil
            }
        }

        var now: (persisted: UInt64, failure: String?) { condition.withLock { (persisted, failure) } }
    }

    private static let tag = BlockCodec.clusterTag("test")

    /// Entries that fill several segments, each in its own write.
    private static func writes(_ count: UInt64) -> [LogWrite] {
        var luck = SplitMix64(seed: 1)
        var last = EntrySummary.beforeFirst
        return (1...count).map { number in
            let payload = (0..<5000).map { _ in UInt8(truncatingIfNeeded: luck.next()) }
            let draft = EntryDraft(
                kind: .commands, term: 1, index: number, time: last.time + 1, firstCommand: last.nextCommand, commandCount: 1,
                parent: last.digest, payload: payload)
            let entry = BlockCodec.seal(draft, cluster: tag)
            last = entry.summary
            return LogWrite(number: number, hardState: nil, truncateFrom: nil, entries: [entry], commit: 0)
        }
    }

    @Test func `the folder grows older while it is written to, and not on an idle node`() throws {
        let options = EventLogOptions(segmentBytes: 16 << 10, maxSpares: 0, readySpares: 0)
        let (log, _) = try EventLog.open(on: ScarceDisk(), identity: LogIdentity(cluster: "test", node: 1), options: options)
        try log.meet(2, OpeningMark(number: 1, chance: 1))
        let words = Words()
        let worker = DiskWorker(
            log: log, lastIndex: 0, repairs: RepairStatus(), folder: "/nowhere", logger: Logger(label: "test"),
            growthPause: .zero, report: { words.heard($0) }, send: { _, _ in }, noted: { words.noted($1) },
            failed: { words.failed($0) })
        worker.start()
        worker.add([.runIdleChecks])
        for write in Self.writes(2) { worker.add([.write(write), .runIdleChecks, .runIdleChecks]) }
        #expect(words.wait { _, looks in looks == 5 }, "\(words.now)")
        worker.stop()
        #expect(words.ages == [1, 2])
    }

    @Test func `a failed sync stops the node on whichever thread it was made, and is not reported as durable`() throws {
        let disk = ScarceDisk()
        let options = EventLogOptions(segmentBytes: 1 << 20, maxSpares: 0, readySpares: 0)
        let (log, _) = try EventLog.open(on: disk, identity: LogIdentity(cluster: "test", node: 1), options: options)
        let words = Words()
        let worker = DiskWorker(
            log: log, lastIndex: 0, repairs: RepairStatus(), folder: "/nowhere", logger: Logger(label: "test"),
            report: { words.heard($0) }, send: { _, _ in }, noted: { _, _ in }, failed: { words.failed($0) })
        worker.start()
        let writes = Self.writes(40)
        for write in writes.dropLast() {
            if worker.addOrPerform(write) { words.heard(.persisted(upTo: write.number)) }
            #expect(words.wait { persisted, _ in persisted == write.number }, "\(words.now)")
        }
        disk.failNextSync()
        #expect(!worker.addOrPerform(writes[39]))
        #expect(!words.wait { persisted, _ in persisted == 40 })
        worker.stop()
        #expect(words.now.persisted == 39 && words.now.failure?.contains("the disk failed") == true)
    }

    @Test func `writes wait in their order while descriptors are short, and the worker does not call the disk broken`() throws {
        let disk = ScarceDisk()
        let options = EventLogOptions(segmentBytes: 16 << 10, maxSpares: 0, readySpares: 0)
        let identity = LogIdentity(cluster: "test", node: 1)
        let (log, _) = try EventLog.open(on: disk, identity: identity, options: options)
        let words = Words()
        let worker = DiskWorker(
            log: log, lastIndex: 0, repairs: RepairStatus(), folder: "/nowhere", logger: Logger(label: "test"),
            report: { words.heard($0) }, send: { _, _ in }, noted: { _, _ in }, failed: { words.failed($0) })
        disk.isScarce = true
        worker.start()
        // The first segment has space for a few of them. The next segment can't be created.
        worker.add(Self.writes(8).map { .write($0) } + [.runIdleChecks])
        #expect(words.wait { _, looks in looks == 1 }, "\(words.now)")
        #expect((1..<8).contains(words.now.persisted))
        worker.add([.runIdleChecks])
        #expect(words.wait { _, looks in looks == 2 }, "\(words.now)")
        #expect(words.now.persisted < 8)
        disk.isScarce = false
        // Nothing new is written: the periodic check is enough to write the rest.
        worker.add([.runIdleChecks])
        #expect(words.wait { persisted, _ in persisted == 8 }, "\(words.now)")
        worker.stop()
        #expect(words.now.failure == nil)
        let (_, found) = try EventLog.open(on: disk, identity: identity, options: options)
        #expect(found.last.index == 8)
    }
}
