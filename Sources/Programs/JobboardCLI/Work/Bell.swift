import CommandSupport
import Glibc

/// Wakes a thread that waits in `poll`.
final class Bell: Sendable {
    private let pipe: Spawn.Pipe

    init() throws(CommandFailure) {
        do {
            pipe = try Spawn.pipe()
        } catch {
            throw .failed("can't create a pipe: \(String(cString: strerror(error.code)))")
        }
        // Non-blocking: when the pipe is full, the thread is going to wake up anyway.
        for file in [pipe.read, pipe.write] { _ = fcntl(file, F_SETFL, O_NONBLOCK) }
    }

    deinit {
        pipe.closeBoth()
    }

    /// Readable once the bell has been rung.
    var file: Int32 { pipe.read }

    /// A byte written to it rings the bell.
    var ringingFile: Int32 { pipe.write }

    func ring() {
        var byte: UInt8 = 1
        _ = write(pipe.write, &byte, 1)
    }

    func silence() {
        var bytes = [UInt8](repeating: 0, count: 64)
        while read(pipe.read, &bytes, bytes.count) == bytes.count {}
    }
}
