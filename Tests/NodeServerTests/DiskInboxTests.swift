import Foundation
import Synchronization
import Testing

@testable import NodeServer

@Suite struct DiskInboxTests {
    @Test func `the log is used by one thread at a time, and is lent only while no work is queued`() throws {
        let inbox = DiskInbox()
        let users = Atomic(0)
        let done = Atomic(0)
        let overlaps = Atomic(0)
        @Sendable func use(items: Int) {
            if users.add(1, ordering: .sequentiallyConsistent).newValue > 1 { overlaps.add(1, ordering: .relaxed) }
            sched_yield()
            done.add(items, ordering: .sequentiallyConsistent)
            users.subtract(1, ordering: .sequentiallyConsistent)
        }
        try SystemThread.start("test") {
            while let work = inbox.next() { use(items: work.count) }
            inbox.end()
        }
        var queued = 0
        var overtaken = 0
        let deadline = ContinuousClock.now + .seconds(60)
        while queued < 300, .now < deadline {
            guard inbox.borrow() else { continue }
            if done.load(ordering: .sequentiallyConsistent) < queued { overtaken += 1 }
            inbox.add([.runIdleChecks])
            queued += 1
            use(items: 0)
            inbox.giveBack()
        }
        inbox.stopLending()
        #expect(!inbox.borrow())
        inbox.stop()
        let finished = done.load(ordering: .relaxed)
        let overlapped = overlaps.load(ordering: .relaxed)
        #expect(finished == 300 && overlapped == 0 && overtaken == 0)
    }
}
