import Glibc

/// Threads for work that blocks. Foundation's `Thread` would link ICU, which is larger than the rest of the program.
package enum SystemThread {
    package struct Failure: Error, CustomStringConvertible {
        package let code: Int32

        package var description: String { "can't start a thread: \(String(cString: strerror(code)))" }
    }

    private final class Start {
        let name: String
        let body: @Sendable () -> Void

        init(_ name: String, _ body: @escaping @Sendable () -> Void) {
            self.name = name
            self.body = body
        }
    }

    /// Runs `body` on a new thread, which is not joined.
    /// - Parameter name: shown by `top` and debuggers.
    package static func start(_ name: String, _ body: @escaping @Sendable () -> Void) throws(Failure) {
        let start = Unmanaged.passRetained(Start(name, body))
        var thread = pthread_t()
        let code = pthread_create(&thread, nil, begin, start.toOpaque())
        guard code == 0 else {
            start.release()
            throw Failure(code: code)
        }
        pthread_detach(thread)
    }

    private static let begin: @convention(c) (UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer? = { argument in
        guard let argument else { return nil }
        let start = Unmanaged<Start>.fromOpaque(argument).takeRetainedValue()
        // Glibc's module has neither `prctl` nor `pthread_setname_np`.
        let file = open("/proc/thread-self/comm", O_WRONLY | O_CLOEXEC)
        if file >= 0 {
            _ = write(file, start.name, start.name.utf8.count)
            close(file)
        }
        start.body()
        return nil
    }
}
