import CommandSupport
import FoundationEssentials
import Glibc

/// The machine on which the measurement runs, and its other load.
struct Machine: Sendable, Equatable {
    var cores: Int
    var processor: String
    var kernel: String
    /// The median time of a small write with fdatasync in a given folder, in microseconds; nil if the folder is not writable.
    var syncMicroseconds: Double?
    /// The load average of the last minute before the measurement.
    var load: Double

    /// The processor time of all cores since the machine was started, in ticks.
    struct Ticks: Sendable, Equatable {
        var all: UInt64
        var stolen: UInt64

        /// The share that other virtual machines took since `before`, from 0 to 1.
        func share(since before: Ticks) -> Double {
            guard all > before.all, stolen >= before.stolen else { return 0 }
            return Double(stolen - before.stolen) / Double(all - before.all)
        }
    }

    static func look(syncsIn folder: String) -> Machine {
        Machine(
            cores: ProcessInfo.processInfo.activeProcessorCount, processor: processor(in: text("/proc/cpuinfo")),
            kernel: text("/proc/sys/kernel/osrelease").filter { !$0.isWhitespace },
            syncMicroseconds: measureSyncs(in: folder), load: load(in: text("/proc/loadavg")))
    }

    static func stolen() -> Ticks {
        ticks(in: text("/proc/stat"))
    }

    static func processor(in cpuinfo: String) -> String {
        let line = cpuinfo.split(separator: "\n").first { $0.hasPrefix("model name") || $0.hasPrefix("Model") }
        return line?.split(separator: ":").last.map { String($0.trimmingPrefix(while: \.isWhitespace)) } ?? "unknown"
    }

    static func load(in loadavg: String) -> Double {
        loadavg.split(separator: " ").first.flatMap { Double($0) } ?? 0
    }

    /// From the line of all cores: user, nice, system, idle, iowait, irq, softirq, steal (proc(5)); guests count as users.
    static func ticks(in stat: String) -> Ticks {
        let fields = stat.split(separator: "\n").first?.split(separator: " ").dropFirst().prefix(8).map { UInt64($0) ?? 0 } ?? []
        return Ticks(all: fields.reduce(0, &+), stolen: fields.count > 7 ? fields[7] : 0)
    }

    /// Why the figures may be worse than usual for this machine; nil if there is no sign of that. `stolen`: the largest share in
    /// any measurement.
    func disturbance(stolen: Double) -> String? {
        var reasons: [String] = []
        if load > Double(cores) / 4 { reasons.append("the load average was \(Figures.fixed(load, 2)) at the start") }
        if stolen > 0.01 { reasons.append("CPU steal time was \(Figures.fixed(stolen * 100, 1)) %") }
        return reasons.isEmpty ? nil : "the machine was busy: " + reasons.joined(separator: ", ")
    }

    private static func text(_ path: String) -> String {
        (try? String(contentsOfFile: path, encoding: .utf8)) ?? ""
    }

    private static func measureSyncs(in folder: String) -> Double? {
        var template = Array("\(folder)/bench-sync-XXXXXX".utf8CString)
        let file = mkstemp(&template)
        guard file >= 0 else { return nil }
        unlink(template)
        defer { close(file) }
        let page = [UInt8](repeating: 0x5a, count: 4096)
        // Write the pages once before, so that only overwriting is measured: the log overwrites segments that were filled before.
        let pages = 64
        for offset in 0..<pages { guard pwrite(file, page, page.count, offset * page.count) == page.count else { return nil } }
        guard fsync(file) == 0 else { return nil }
        var times: [Double] = []
        for offset in 0..<pages {
            let start = ContinuousClock.now
            guard pwrite(file, page, page.count, offset * page.count) == page.count, fdatasync(file) == 0 else { return nil }
            times.append(Double((ContinuousClock.now - start).wholeNanoseconds) / 1000)
        }
        return Spread(times).median
    }
}
