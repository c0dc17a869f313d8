import Glibc
import Synchronization

/// Checks, before a command begins, that enough threads and descriptors are available. Otherwise the libraries in use would wait
/// forever for a thread that the limit on processes (`ulimit -u`) forbids, or crash.
package enum ResourceCheck {
    private static var processors: Int { max(1, Int(sysconf(Int32(_SC_NPROCESSORS_ONLN)))) }
    /// In addition to the existing ones: for each processor one for tasks and one for sockets, and some for timers, signals and a
    /// worker's commands.
    private static var neededThreads: Int { 2 * processors + 6 }
    /// Three for each thread with sockets, and some for the files and connections of the command.
    private static var neededDescriptors: Int { 3 * processors + 18 }

    /// Blocks the threads of the check until all of them have been created.
    private final class Gate: Sendable {
        let lock = Mutex(())
    }

    package static func run() throws(CommandFailure) {
        var limit = rlimit()
        if getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0, limit.rlim_cur < neededDescriptors {
            throw .failed(
                "the open file limit is \(limit.rlim_cur), but \(neededDescriptors) are needed; raise it with ulimit -n")
        }
        try checkThreads()
    }

    private static func checkThreads() throws(CommandFailure) {
        let gate = Gate()
        var threads: [pthread_t] = []
        var code: Int32 = 0
        gate.lock.withLock { _ in
            while threads.count < neededThreads, code == 0 {
                var thread = pthread_t()
                let argument = Unmanaged.passRetained(gate)
                code = pthread_create(&thread, nil, pass, argument.toOpaque())
                if code == 0 { threads.append(thread) } else { argument.release() }
            }
        }
        for thread in threads { pthread_join(thread, nil) }
        guard code != 0 else { return }
        throw .failed(
            "could create only \(threads.count) of \(neededThreads) threads (\(String(cString: strerror(code)))); check "
                + "the process and memory limits, such as ulimit -u"
        )
    }

    private static let pass: @convention(c) (UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer? = { argument in
        if let argument { Unmanaged<Gate>.fromOpaque(argument).takeRetainedValue().lock.withLock { _ in } }
        return nil
    }
}
