import CommandSupport
import Consensus
import DataUpgrade
import EventLog
import Glibc
import NodeStorage

/// Replaces one data folder of 8e58e42 by a converted one, in steps that can be repeated: the new folder is written beside it,
/// the old one is renamed, and the new one takes its name.
struct FolderSwap {
    private enum Stage {
        case untouched, oldIsRenamed, done
    }

    let path: String
    let old: OldFolder
    /// Whether the old folder has the commands or snapshots of 8e58e42.
    let isOld: Bool
    private let stage: Stage
    /// The log of the converted folder, if an earlier run has put that in place.
    private var converted: LogReport?
    /// Keeps nodes out of the old folder until the process ends.
    private let lock: PosixDisk

    var keptPath: String { path + Self.keptSuffix }
    var node: UInt64 { old.report.identity.node }
    var isDone: Bool { stage == .done }
    private var newPath: String { path + ".upgrading" }
    private static let keptSuffix = ".8e58e42"

    init(path given: String) throws {
        let path = Self.resolved(given)
        let exists = access(path, F_OK) == 0
        let isKept = access(path + Self.keptSuffix, F_OK) == 0
        guard exists || isKept else { throw CommandFailure(.notFound, code: "not_found", "\(given): no such folder") }
        guard !path.hasSuffix(Self.keptSuffix), !path.hasSuffix(".upgrading") else {
            throw CommandFailure.usage("\(given) is left from a conversion; name the node's own folder")
        }
        self.path = path
        stage = !isKept ? .untouched : exists ? .done : .oldIsRenamed
        let source = isKept ? path + Self.keptSuffix : path
        do {
            let disk = try PosixDisk(path: source, access: .reader)
            // Reading first keeps a lock file out of a folder that is no data folder.
            _ = try OldFolder(on: disk)
            lock = try PosixDisk(path: source, access: .owner)
            old = try OldFolder(on: disk)
            isOld = LegacyDataFolder.isLegacy(disk)
        } catch {
            throw CommandFailure.usage("data folder \(given): \(error)")
        }
        if stage == .done { converted = try scanConversion() }
    }

    /// A node that was started between the two renames has made a folder of its own.
    private func scanConversion() throws -> LogReport {
        let report = try? EventLog.scan(try PosixDisk(path: path, access: .reader)) { _ in false }
        guard let report, report.identity == old.report.identity, report.base.index > 0, report.base.term > old.report.last.term
        else {
            throw CommandFailure.usage("\(keptPath) exists, but \(path) is not its conversion; move one of them away")
        }
        return report
    }

    /// Throws if an earlier run has put a folder in place that does not go with the one for node `late`.
    func checkFits(_ new: NewFolder, for late: UInt64) throws(CommandFailure) {
        guard let converted, converted.last != new.base else { return }
        guard converted.last.index > converted.base.index || converted.hardState.term > converted.base.term else {
            throw .usage("\(path) was converted with other folders; replace it by \(keptPath) and run the command again")
        }
        throw .usage("\(path) has served since its conversion; start node \(late) with an empty folder")
    }

    func prepare(_ new: NewFolder, segmentBytes: UInt64) throws {
        guard stage != .done else { return }
        let model = stage == .untouched ? path : keptPath
        guard !NewFile.isMountPoint(model) else {
            throw CommandFailure.usage("\(path) is a mount point and can't be renamed; move its files into a subfolder")
        }
        do {
            let disk = try PosixDisk(path: newPath, access: .owner)
            // Replaces whatever an interrupted run has left there.
            try RestoreMarker.set(on: disk)
            try new.write(
                node: node, on: disk, options: EventLogOptions(segmentBytes: segmentBytes), chance: .random(in: 0 ... .max))
            try check(NewFile.copyOwnerAndMode(from: model, to: newPath), newPath)
            for name in try disk.list() + ["lock"] {
                try check(NewFile.copyOwner(from: model, to: newPath + "/" + name), newPath + "/" + name)
            }
        } catch let error where !(error is CommandFailure) {
            throw CommandFailure.failed("\(error); the old folders are unchanged, and the command can be run again")
        }
    }

    /// Precondition: `prepare` has succeeded.
    func swap() throws {
        guard stage != .done else { return }
        let parent = try PosixDisk(path: newPath + "/..", access: .helper)
        if stage == .untouched {
            try check(rename(path, keptPath) == 0, path)
            try parent.syncFolder()
        }
        try check(rename(newPath, path) == 0, newPath)
        try parent.syncFolder()
    }

    private func check(_ succeeded: Bool, _ name: String) throws(CommandFailure) {
        if !succeeded { throw .failed("\(name): \(String(cString: strerror(errno)))") }
    }

    /// Without symbolic links or a slash at the end, so that the folder itself is renamed.
    static func resolved(_ path: String) -> String {
        if let real = realpath(path, nil) {
            defer { free(real) }
            return String(cString: real)
        }
        // Between the two renames, a link to the folder leads nowhere.
        let isMissing = errno == ENOENT
        let name = String(path.reversed().drop { $0 == "/" }.reversed())
        var target = [UInt8](repeating: 0, count: Int(PATH_MAX))
        guard isMissing, case let count = readlink(name, &target, target.count), count > 0 else { return name }
        let text = String(decoding: target[..<count], as: UTF8.self)
        return resolved(text.hasPrefix("/") ? text : String(name.reversed().drop { $0 != "/" }.reversed()) + text)
    }
}
