package import NIOCore

/// Runs tasks on an event loop. A task that runs on its client's loop needs no change of threads for a call, and requests that
/// several such tasks make in one tick of the loop are sent together.
package final class EventLoopTaskExecutor: TaskExecutor {
    private let loop: any EventLoop

    package init(_ loop: any EventLoop) {
        self.loop = loop
    }

    package func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        loop.execute { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}
