import FoundationEssentials
import Glibc

/// What the system says of this process.
struct ProcessReading {
    var cpuSeconds = 0.0
    var residentBytes: UInt64 = 0
    var threads: UInt64 = 0
    var openFiles: UInt64 = 0
    var startedAt = 0.0

    /// Computed once: a start time that moves looks like a restart.
    private static let bootTime: Double = {
        var uptime = timespec()
        clock_gettime(CLOCK_BOOTTIME, &uptime)
        return Date().timeIntervalSince1970 - Double(uptime.tv_sec) - Double(uptime.tv_nsec) / 1e9
    }()

    init() {
        openFiles = UInt64((try? FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd").count) ?? 0)
        guard let stat = try? String(contentsOfFile: "/proc/self/stat", encoding: .utf8),
            let end = stat.lastIndex(of: ")")
        else { return }
        // proc(5): the parenthesis ends the second field, which may have spaces in it.
        let fields = stat[stat.index(after: end)...].split(separator: " ")
        func field(_ number: Int) -> Double { fields.count > number - 3 ? Double(fields[number - 3]) ?? 0 : 0 }
        let ticks = Double(sysconf(Int32(_SC_CLK_TCK)))
        cpuSeconds = (field(14) + field(15)) / ticks
        threads = UInt64(field(20))
        startedAt = Self.bootTime + field(22) / ticks
        residentBytes = UInt64(field(24)) * UInt64(sysconf(Int32(_SC_PAGESIZE)))
    }
}
