package import NIOCore
import Synchronization

/// Runs tasks on an event loop. A task that runs on its client's loop needs no change of threads for a call, and requests that
/// several such tasks make in one tick of the loop are sent together.
///
/// Jobs are gathered, since a closure and an entry in the loop's queue for each would cost more than most jobs do.
package final class EventLoopTaskExecutor: TaskExecutor {
    let loop: any EventLoop
    private let jobs = Mutex<[UnownedJob]>([])

    package init(_ loop: any EventLoop) {
        self.loop = loop
    }

    package func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        let isFirst = jobs.withLock { jobs in
            jobs.append(job)
            return jobs.count == 1
        }
        if isFirst { loop.execute { self.run() } }
    }

    private func run() {
        var gathered: [UnownedJob] = []
        gathered.reserveCapacity(64)
        jobs.withLock { swap(&$0, &gathered) }
        for job in gathered { job.runSynchronously(on: asUnownedTaskExecutor()) }
    }
}
