import FoundationEssentials

/// The memory that the process may use: that of the machine, or less if its control groups (version 1 or 2) limit it.
enum MemoryLimit {
    struct Found: Equatable {
        let bytes: UInt64
        /// What sets the limit.
        let source: String

        /// Nil for no limit, which control groups of version 1 write as a huge number.
        init?(_ bytes: UInt64?, _ source: String) {
            guard let bytes, bytes > 0, bytes < 1 << 60 else { return nil }
            self.bytes = bytes
            self.source = source
        }
    }

    /// The share for a node's state. The rest is needed when a snapshot is written or installed, which takes a second copy.
    static func part(_ bytes: UInt64) -> UInt64 { bytes / 10 * 4 }

    /// Nil if it can't be determined. `root`: the folder that contains `proc` and `sys`.
    static func detected(root: String = "/") -> UInt64? {
        hardLimits(root).map(\.bytes).min()
    }

    /// The lowest of all limits. Unlike `detected`, it sets no default and refuses no snapshot, so that a node which ran under
    /// such a limit goes on as it did.
    static func lowest(root: String = "/") -> Found? {
        let high = groups(root).filter(\.isUnified).map { Found(limit(at: $0.path + "/memory.high"), "memory.high") }
        // In a container, only this shows the limits of the groups above it.
        let inherited = groups(root).filter { !$0.isUnified }.map {
            Found(number(after: "hierarchical_memory_limit", in: $0.path + "/memory.stat"), "a control group")
        }
        let ofProcess = [("Max address space", "ulimit -v"), ("Max data size", "ulimit -d")].map { label, source in
            Found(number(after: label, in: root + "proc/self/limits"), source)
        }
        return (hardLimits(root) + (high + inherited + ofProcess).compactMap(\.self)).min { $0.bytes < $1.bytes }
    }

    private static func hardLimits(_ root: String) -> [Found] {
        let ofGroups = groups(root).map { group in
            let name = group.isUnified ? "memory.max" : "memory.limit_in_bytes"
            return Found(limit(at: "\(group.path)/\(name)"), name)
        }
        return ([Found(machine(root), "the machine")] + ofGroups).compactMap(\.self)
    }

    private static func machine(_ root: String) -> UInt64? {
        guard let text = text(of: root + "proc/meminfo") else { return nil }
        for line in text.split(separator: "\n") where line.hasPrefix("MemTotal:") {
            let words = line.split(separator: " ")
            guard words.count == 3, words[2] == "kB", let kilobytes = UInt64(words[1]), kilobytes < 1 << 50 else { return nil }
            return kilobytes << 10
        }
        return nil
    }

    /// The folders of the process's groups and of their ancestors. The root is included, since inside a container it may be the
    /// process's own group.
    private static func groups(_ root: String) -> [(path: String, isUnified: Bool)] {
        var folders: [(path: String, isUnified: Bool)] = []
        for line in (text(of: root + "proc/self/cgroup") ?? "").split(separator: "\n") {
            let parts = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            guard parts.count == 3 else { continue }
            let isUnified = parts[0] == "0" && parts[1].isEmpty
            guard isUnified || parts[1].split(separator: ",").contains("memory") else { continue }
            var path = root + (isUnified ? "sys/fs/cgroup" : "sys/fs/cgroup/memory")
            folders.append((path, isUnified))
            for step in parts[2].split(separator: "/") {
                path += "/\(step)"
                folders.append((path, isUnified))
            }
        }
        return folders
    }

    /// Nil for "max".
    private static func limit(at file: String) -> UInt64? { text(of: file).flatMap { UInt64($0.filter { !$0.isWhitespace }) } }

    /// The first word after a label at the start of a line; nil if that is no number, such as "unlimited".
    private static func number(after label: String, in file: String) -> UInt64? {
        let line = text(of: file)?.split(separator: "\n").first { $0.hasPrefix(label + " ") }
        return line?.dropFirst(label.count).split(separator: " ").first.flatMap { UInt64($0) }
    }

    private static func text(of file: String) -> String? {
        try? String(contentsOf: URL(filePath: file), encoding: .utf8)
    }
}
