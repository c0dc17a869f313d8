import FoundationEssentials
import Glibc

/// The processor time and memory that a process of this machine has used so far, from `/proc`.
package struct ProcessUsage: Sendable, Equatable {
    /// Processor time, in seconds.
    package var cpuSeconds: Double
    /// The peak of its memory, in bytes.
    package var peakBytes: UInt64

    package init(cpuSeconds: Double, peakBytes: UInt64) {
        self.cpuSeconds = cpuSeconds
        self.peakBytes = peakBytes
    }

    /// Nil when there is no such process.
    package static func read(pid: Int32) -> ProcessUsage? {
        guard let stat = text("/proc/\(pid)/stat"), let status = text("/proc/\(pid)/status") else { return nil }
        return parse(stat: stat, status: status, ticksPerSecond: Double(sysconf(Int32(_SC_CLK_TCK))))
    }

    /// Parses the contents of `/proc/PID/stat` and `/proc/PID/status`; see proc(5).
    package static func parse(stat: String, status: String, ticksPerSecond: Double) -> ProcessUsage? {
        // The second field is the program's name in parentheses, and may contain any character.
        guard let end = stat.lastIndex(of: ")") else { return nil }
        let fields = stat[stat.index(after: end)...].split(separator: " ")
        guard fields.count > 12, let user = Double(fields[11]), let system = Double(fields[12]) else { return nil }
        let peak = status.split(separator: "\n").first { $0.hasPrefix("VmHWM:") }
            .flatMap { $0.split(whereSeparator: \.isWhitespace).dropFirst().first }.flatMap { UInt64($0) }
        return ProcessUsage(cpuSeconds: (user + system) / ticksPerSecond, peakBytes: (peak ?? 0) * 1024)
    }

    private static func text(_ path: String) -> String? {
        try? String(contentsOfFile: path, encoding: .utf8)
    }
}
