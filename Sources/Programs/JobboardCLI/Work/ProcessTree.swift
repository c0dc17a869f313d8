import FoundationEssentials
import Glibc

/// The machine's processes at one moment.
struct ProcessTree {
    private struct Entry {
        let parent: Int32
        let group: Int32
        let state: String

        var hasEnded: Bool { state == "Z" }
    }

    private var entries: [Int32: Entry] = [:]
    private var children: [Int32: [Int32]] = [:]

    init() {
        for process in ((try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []).compactMap({ Int32($0) }) {
            guard let entry = Self.entry(of: process) else { continue }
            entries[process] = entry
            children[entry.parent, default: []].append(process)
        }
    }

    static func isRunning(_ process: Int32) -> Bool { entry(of: process)?.hasEnded == false }

    /// Whether it runs or sleeps, and so has not obeyed a SIGSTOP yet.
    func isActive(_ process: Int32) -> Bool { entries[process].map { $0.state == "R" || $0.state == "S" } ?? false }

    /// Those that still run, each after its parent.
    func descendants(of roots: [Int32]) -> [Int32] { family(of: roots.flatMap { children[$0] ?? [] }) }

    /// The same with the roots themselves.
    func family(of roots: [Int32]) -> [Int32] {
        var family = roots
        var seen = Set(roots)
        var offset = 0
        while offset < family.count {
            family += (children[family[offset]] ?? []).filter { seen.insert($0).inserted }
            offset += 1
        }
        return family.filter { entries[$0]?.hasEnded == false }
    }

    /// The process and its ancestors, the nearest first.
    func lineage(of process: Int32) -> [Int32] {
        // The numbers may have been reused while they were read.
        Array(sequence(first: process) { entries[$0]?.parent }.prefix(entries.count))
    }

    /// What the command of `parent` that this process belongs to has started, the orphans in its group included.
    func command(of parent: Int32) -> [Int32] {
        let own: [Int32] = lineage(of: getpid())
        guard let root = (own + own.compactMap { entries[$0]?.group }).first(where: { entries[$0]?.parent == parent }) else {
            return []
        }
        let orphans = entries.filter { $0.key != root && $0.value.group == root && entries[$0.value.parent]?.group != root }
        return family(of: [root] + orphans.keys)
    }

    /// The processes whose standard input comes from these writers, directly or through further pipes.
    static func readers(of writers: [Int32], among processes: [Int32]) -> [Int32] {
        func pipe(_ process: Int32, _ file: Int32) -> String? {
            let target = try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/\(process)/fd/\(file)")
            return target?.hasPrefix("pipe:") == true ? target : nil
        }
        var byInput = Dictionary(grouping: processes) { pipe($0, STDIN_FILENO) }
        var found = writers
        var offset = 0
        while offset < found.count {
            if let output = pipe(found[offset], STDOUT_FILENO) { found += byInput.removeValue(forKey: output) ?? [] }
            offset += 1
        }
        return Array(found[writers.count...])
    }

    private static func entry(of process: Int32) -> Entry? {
        let file = open("/proc/\(process)/stat", O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { close(file) }
        var text = [UInt8](repeating: 0, count: 256)
        // After the program's name, in brackets, come the state, the parent and the group.
        guard read(file, &text, 256) > 0, let end = text.lastIndex(of: UInt8(ascii: ")")) else { return nil }
        let words: [String] = text[(end + 1)...].split(separator: 0x20).prefix(3).map { String(decoding: $0, as: UTF8.self) }
        guard words.count == 3, let parent = Int32(words[1]), let group = Int32(words[2]) else { return nil }
        return Entry(parent: parent, group: group, state: words[0])
    }
}
