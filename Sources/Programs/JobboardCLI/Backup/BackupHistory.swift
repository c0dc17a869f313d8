import CommandSupport
import Consensus
import EventLog
import Glibc
import NodeStorage

/// Which cluster a backup is of, and how far it reaches. That decides which earlier backups it may displace.
struct BackupHistory: Sendable {
    /// A name with this many digits has a date.
    private static let dateDigits = 6

    let header: BackupHeader
    /// 0 if it is unknown.
    let mark: UInt64

    /// Reads the start of a file. Nil if it has no intact header, and so can't be restored.
    static func read(_ path: String) throws(CommandFailure) -> BackupHistory? {
        let input = try BackupInput(path: path)
        var reader = BackupReader()
        var origin = BackupOrigin()
        while origin.mark == nil, case let piece = try input.read(maxBytes: 1 << 16), !piece.isEmpty {
            reader.add(piece)
            do throws(EventLogError) {
                while origin.mark == nil, let part = try reader.next() { origin.take(part) }
            } catch {
                guard error.code == .newer else { break }
                throw .usage("\(path): \(error.description); upgrade, or choose another name")
            }
        }
        return reader.header.map { BackupHistory(header: $0, mark: origin.mark ?? 0) }
    }

    /// Throws unless this backup may take the name of that one. Returns false if that one must be kept all the same: a restored
    /// cluster needn't have all that its source had, and without a mark the clusters may be unrelated.
    func supersedes(_ earlier: BackupHistory, at path: String) throws(CommandFailure) -> Bool {
        let old = earlier.header
        let isSameGeneration = earlier.header.generation == header.generation
        func refusal(_ what: String) -> CommandFailure {
            .usage("\(path) is a backup of \(what); to keep both, choose another name, or else remove that file")
        }
        if old.cluster != header.cluster { throw refusal("another cluster, \"\(Console.printable(old.identity.cluster))\"") }
        if earlier.mark != 0, earlier.mark != mark { throw Self.otherCluster(path, remedy: "choose another name") }
        if old.generation > header.generation { throw refusal("a later restore of this cluster, generation \(old.generation)") }
        if isSameGeneration, old.commit > header.last.index {
            throw refusal("a later state, entry \(old.commit) instead of \(header.last.index)")
        }
        return isSameGeneration && earlier.mark == mark
    }

    /// Throws if the path continues the dated names of another cluster that is called the same. A script would go on to delete
    /// those files, as they age. The new name may have a suffix that it loses once it is verified.
    func checkSeries(of path: String) throws(CommandFailure) {
        let folder = FileTrouble.parent(of: path)
        let new = Self.pattern(path.split(separator: "/").last ?? "")
        let series = ((try? PosixDisk(path: folder, access: .reader).list()) ?? []).filter { name in
            let old = Self.pattern(name[...])
            return old.count { $0 == nil } >= Self.dateDigits && new.starts(with: old)
        }
        var foreign: String?
        for file in series.sorted(by: >).map({ folder + "/" + $0 }) {
            var status = stat()
            guard stat(file, &status) == 0, status.st_mode & S_IFMT == S_IFREG, let earlier = try? Self.read(file),
                earlier.header.cluster == header.cluster, earlier.mark != 0
            else { continue }
            if earlier.mark == mark { return }
            foreign = foreign ?? file
        }
        if let foreign { throw Self.otherCluster(foreign, remedy: "move the old cluster's backups to another folder") }
    }

    /// The name's bytes, with nil for each digit.
    private static func pattern(_ name: Substring) -> [UInt8?] {
        name.utf8.map { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) ? nil : $0 }
    }

    private static func otherCluster(_ path: String, remedy: String) -> CommandFailure {
        .usage(
            "\(path) is a backup of another cluster of the same name; if this one has lost its data, see 'jobboard "
                + "restore-backup', and if it is meant to be new, \(remedy)")
    }
}
