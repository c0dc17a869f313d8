package import Consensus

extension EventLog {
    private static let pieceBytes = 1 << 20

    /// The maximum number of attempts. If a node writes at the same time, the files can look damaged: an early page may be read
    /// before a write and a later one after it.
    private static let maxReadings = 5

    /// Verifies every entry from `first` on and passes it to `visit`, in order. Stops when `visit` returns false or an entry is
    /// missing; with `pastHoles`, missing entries are skipped.
    ///
    /// Changes nothing and takes no lock, so it can run beside a live node; it then shows the log as it was at some moment during
    /// the call. Throws `damaged` if a block became corrupt or its segment was released during the call.
    package static func scan(
        _ disk: any Disk, from first: LogIndex = 0, pastHoles: Bool = false, visit: (Entry) -> Bool
    ) throws(EventLogError) -> LogReport {
        let reading = try settledReading(of: disk)
        defer { reading.close() }
        let state = reading.scan.state
        let reader = EntryReader(
            disk: disk, files: LogFiles(segments: reading.segments, patches: reading.patches), cluster: reading.cluster)
        var next = max(first, state.base.index + 1)
        visiting: while next <= state.last.index {
            guard state.location(of: next) != nil else {
                guard pastHoles else { break }
                next += 1
                continue
            }
            let entries = try reader.read(state, from: next, through: state.last.index, maxBytes: pieceBytes)
            for entry in entries where !visit(entry) { break visiting }
            next += UInt64(entries.count)
        }
        return LogReport(reading)
    }

    /// Reads the folder until two readings in a row report the same damage, or one reports none.
    static func settledReading(of disk: any Disk) throws(EventLogError) -> LogReading {
        var seen: LogDamage?
        var tries = 0
        while true {
            tries += 1
            do {
                let reading = try LogReading.read(on: disk, identity: nil)
                if reading.scan.damage == seen || reading.scan.damage == nil || tries == maxReadings { return reading }
                seen = reading.scan.damage
                reading.close()
            } catch {
                // A segment that was listed may be released before it is opened.
                if tries == maxReadings || error.code != .disk { throw error }
            }
        }
    }
}
