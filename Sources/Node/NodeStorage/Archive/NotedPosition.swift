import EventLog

/// A position that outlasts the process, as the name of an empty file. Without the file it is 0, which only repeats work.
struct NotedPosition {
    private let disk: any Disk
    private let prefix: String
    private(set) var value: UInt64 = 0

    /// Throws `transient` if descriptors or memory are short.
    init(_ prefix: String, on disk: any Disk) throws(EventLogError) {
        self.prefix = prefix
        self.disk = disk
        do {
            let noted = try disk.list().compactMap { $0.hasPrefix(prefix) ? UInt64($0.dropFirst(prefix.count)) : nil }
            value = noted.min() ?? 0
            for position in noted where position != value { try? disk.remove(prefix + "\(position)") }
        } catch {
            if error.reason == .transient { throw EventLogError(error) }
        }
    }

    mutating func set(_ position: UInt64) throws(EventLogError) {
        guard position != value else { return }
        let old = prefix + "\(value)"
        let new = prefix + "\(position)"
        value = position
        do throws(DiskError) {
            do throws(DiskError) { try disk.remove(old) } catch { if error.reason != .notFound { throw error } }
            if let file = try? disk.open(new, create: true) { disk.close(file) }
            try disk.syncFolder()
        } catch {
            throw EventLogError(error)
        }
    }
}
