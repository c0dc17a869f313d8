import Dispatch
import EventLog
import Foundation
import NIOConcurrencyHelpers
import Testing

@testable import NodeServer

@Suite struct BlockingWorkTests {
    @Test func `work that does not end is not waited for`() async {
        let mayEnd = DispatchSemaphore(value: 0)
        #expect(await !BlockingWork.ends(within: .milliseconds(20)) { mayEnd.wait() })
        mayEnd.signal()
        #expect(await BlockingWork.ends(within: .seconds(60)) {})
    }

    @Test func `a result or an error comes back from the other thread`() async throws {
        #expect(try await BlockingWork.run { 7 } == 7)
        await #expect(throws: NodeError.self) { try await BlockingWork.run { throw NodeError(.failed, "so") } }
    }

    @Test func `work that a timer asks for waits once on a busy queue`() {
        let queue = DispatchQueue(label: "test")
        let work = PeriodicWork()
        let runs = NIOLockedValueBox(0)
        for expected in 1...2 {
            queue.suspend()
            for _ in 0..<5 { work.queue(on: queue) { runs.withLockedValue { $0 += 1 } } }
            queue.resume()
            queue.sync {}
            #expect(runs.withLockedValue { $0 } == expected)
        }
    }

    @Test func `idle checks do not pile up while the disk is busy`() {
        let inbox = DiskInbox()
        for _ in 0..<2 {
            for _ in 0..<5 { inbox.addChecks() }
            #expect(inbox.next()?.count == 1)
        }
    }

    /// After descriptors ran short, a node opens its folder once more.
    @Test func `a folder can be locked again by the node that gave it up`() throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "lock-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: folder) }
        var disk: PosixDisk?
        try NodeOpening.lock(folder.path, &disk)
        try NodeOpening.lock(folder.path, &disk)
        #expect(disk != nil)
        var other: PosixDisk?
        #expect(throws: NodeError.self) { try NodeOpening.lock(folder.path, &other) }
        disk = nil
        try NodeOpening.lock(folder.path, &other)
        #expect(other != nil)
    }
}
