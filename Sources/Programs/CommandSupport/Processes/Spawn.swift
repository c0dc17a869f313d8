import CProcess
import Glibc

/// Starts processes. The only code that uses `vfork` and `execve`.
package enum Spawn {
    /// The descriptors that become the standard input, output and error of a new process. Nil: it inherits this process's stream.
    package struct Streams: Sendable {
        package var input: Int32?
        package var output: Int32?
        package var error: Int32?

        package init(input: Int32? = nil, output: Int32? = nil, error: Int32? = nil) {
            self.input = input
            self.output = output
            self.error = error
        }
    }

    /// A command in bytes, which need not be UTF-8.
    package struct Command: Sendable {
        /// The program, which is looked up in PATH, and its arguments.
        package var words: [[UInt8]]
        /// Its whole environment: a `NAME=value` for each variable.
        package var environment: [[UInt8]]
        /// The process is killed when the thread that started it ends, and so also when this process ends.
        package var diesWithThread = false
        /// The process ignores SIGHUP. All other signals get their default action.
        package var ignoresHangup = false
        /// The process gets no process group of its own, so signals to this one's reach it.
        package var staysInGroup = false

        package init(
            words: [[UInt8]], environment: [[UInt8]], diesWithThread: Bool = false, ignoresHangup: Bool = false
        ) {
            self.words = words
            self.environment = environment
            self.diesWithThread = diesWithThread
            self.ignoresHangup = ignoresHangup
        }
    }

    /// Starts `command` in its own process group, so that Ctrl-C on the terminal reaches only this process, which then ends the
    /// command in order. The command inherits its three streams and no other descriptors.
    /// - Returns: the process's id. The caller must wait for the process.
    package static func start(_ command: Command, streams: Streams) throws(StartFailure) -> Int32 {
        let program = command.words[0]
        // A name with a folder is left to the system, whose error describes best what is wrong with it.
        let path = program.contains(UInt8(ascii: "/")) ? program : find(program)
        guard let path else { throw StartFailure(program, ENOENT) }
        var pid: pid_t = 0
        let code = withCStrings([path]) { paths in
            withCStrings(command.words) { arguments in
                withCStrings(command.environment) { environment in
                    var process = jobboard_process()
                    process.path = UnsafePointer(paths[0])
                    process.arguments = arguments
                    process.environment = environment
                    process.streams = (streams.input ?? -1, streams.output ?? -1, streams.error ?? -1)
                    process.dies_with_thread = command.diesWithThread
                    process.ignores_hangup = command.ignoresHangup
                    process.stays_in_group = command.staysInGroup
                    return jobboard_process_start(&process, &pid)
                }
            }
        }
        guard code == 0 else { throw StartFailure(program, code) }
        return pid
    }

    /// Starts a command that is given as text. Its environment is that of this process with `changes`.
    package static func start(
        _ command: [String], environment changes: [String: String], streams: Streams
    ) throws(CommandFailure) -> Int32 {
        do {
            let words = command.map { Array($0.utf8) }
            return try start(Command(words: words, environment: SystemText.environment(with: changes)), streams: streams)
        } catch {
            throw .failed(error.description)
        }
    }

    /// A pipe that no other process inherits.
    package static func pipe(for program: [UInt8] = []) throws(StartFailure) -> Pipe {
        var ends: [Int32] = [-1, -1]
        let code = jobboard_pipe(&ends)
        guard code == 0 else { throw StartFailure(program, code) }
        return Pipe(read: ends[0], write: ends[1])
    }

    /// An empty file that exists only in memory; nil if the system can't make one.
    static func memoryFile() -> Int32? {
        let file = jobboard_memory_file()
        return file >= 0 ? file : nil
    }

    package struct Pipe: Sendable {
        package let read: Int32
        package let write: Int32

        package func closeBoth() {
            close(read)
            close(write)
        }
    }

    /// A descriptor that becomes readable when the process has ended; nil if the system can't provide one.
    package static func descriptor(of pid: Int32) -> Int32? {
        let file = jobboard_process_descriptor(pid)
        return file >= 0 ? file : nil
    }

    /// Makes this process the parent of its descendants whose own parent has ended.
    package static func adoptOrphans() { jobboard_adopt_orphans() }

    /// The path of a program; nil if it does not exist or can't be run.
    package static func find(_ program: [UInt8]) -> [UInt8]? {
        guard !program.contains(UInt8(ascii: "/")) else { return isProgram(program) ? program : nil }
        let path = SystemText.variable("PATH") ?? Array("/usr/local/bin:/usr/bin:/bin".utf8)
        return path.split(separator: UInt8(ascii: ":")).map { $0 + [UInt8(ascii: "/")] + program }.first(where: isProgram)
    }

    private static func isProgram(_ path: [UInt8]) -> Bool {
        withCStrings([path]) { paths in
            var information = stat()
            guard let path = paths[0], stat(path, &information) == 0 else { return false }
            return information.st_mode & S_IFMT == S_IFREG && access(path, X_OK) == 0
        }
    }

    private static func withCStrings<Result>(
        _ strings: [[UInt8]], _ body: (UnsafePointer<UnsafeMutablePointer<CChar>?>) -> Result
    ) -> Result {
        let copies = strings.map { string in
            (string + [0]).withUnsafeBufferPointer { bytes in
                bytes.withMemoryRebound(to: CChar.self) { $0.baseAddress.flatMap { strdup($0) } }
            }
        }
        defer { for copy in copies { free(copy) } }
        return body(copies + [nil])
    }
}

/// Why a command could not be started. This is not a failure of the job for which it was to run.
package struct StartFailure: Error, Equatable, CustomStringConvertible {
    package var program: String
    /// The system's error number.
    package var code: Int32

    package init(_ program: [UInt8], _ code: Int32) {
        self.program = String(decoding: program, as: UTF8.self)
        self.code = code
    }

    /// Whether the cause may be temporary: a lack of processes, descriptors or memory, or a program that is being written.
    package var isPassing: Bool { [EAGAIN, ENOMEM, EMFILE, ENFILE, ETXTBSY, EIO, ESTALE].contains(code) }

    package var description: String { "can't start \(program): \(String(cString: strerror(code)))" }
}
