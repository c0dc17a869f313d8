/// The names of the log's files in the data folder. Other files are ignored.
enum FileNames {
    static let superblock = "superblock"
    /// Renamed to `superblock` when it is complete.
    static let newSuperblock = "superblock.new"
    /// Renamed to a spare or to the first segment when they are complete; their content is never read.
    static let filling = "filling"
    static let preparing = "preparing"
    /// Renamed to its final name when it is complete.
    static let newSnapshot = "snapshot.new"
    /// A snapshot that is being fetched from a peer. Renamed when it is complete.
    static let fetchedSnapshot = "snapshot.fetched"
    /// Exists while a restore writes the folder.
    static let restoring = "restoring"
    /// The time of the last backup, and its name while it is written.
    static let lastBackup = "last-backup"
    static let newLastBackup = "last-backup.new"
    private static let digits = 8

    static func segment(_ number: UInt64) -> String { "segment-" + padded(number) }
    static func spare(_ number: UInt64) -> String { "spare-" + padded(number) }
    static func patch(_ number: UInt64) -> String { "patch-" + padded(number) }

    /// The segment's number, or nil if it is not the name of a segment.
    static func segmentNumber(_ name: String) -> UInt64? { number(name, after: "segment-") }
    /// The snapshot of the boards after this entry.
    static func snapshot(_ index: UInt64) -> String { "snapshot-" + padded(index) }
    static func snapshotIndex(_ name: String) -> UInt64? { number(name, after: "snapshot-", atMost: .max) }
    /// The chunks of a snapshot that is being fetched from a peer.
    static func partialSnapshot(_ index: UInt64) -> String { "fetching-" + padded(index) }
    static func partialSnapshotIndex(_ name: String) -> UInt64? { number(name, after: "fetching-", atMost: .max) }
    /// Limited so that the next patch file's number fits in 32 bits too.
    static func patchNumber(_ name: String) -> UInt64? { number(name, after: "patch-", atMost: UInt64(Int32.max)) }
    /// The archive file that begins at this position.
    static func archive(_ position: UInt64, _ kind: ArchiveOptions.Kind = .events) -> String { kind.prefix + padded(position) }
    static func archivePosition(_ name: String, _ kind: ArchiveOptions.Kind) -> UInt64? {
        number(name, after: kind.prefix, atMost: .max)
    }
    /// The index of that file.
    static func archiveIndex(_ position: UInt64, _ kind: ArchiveOptions.Kind = .events) -> String {
        kind.indexPrefix + padded(position)
    }
    static func archiveIndexPosition(_ name: String, _ kind: ArchiveOptions.Kind) -> UInt64? {
        number(name, after: kind.indexPrefix, atMost: .max)
    }
    /// Renamed when they are complete: a file that is copied from a peer, and one that is rewritten.
    static func archiveDrafts(_ kind: ArchiveOptions.Kind) -> [String] { [kind.prefix + "copied", kind.prefix + "new"] }
    static func isOfArchive(_ name: String) -> Bool {
        [ArchiveOptions.Kind.events, .finished].contains {
            archivePosition(name, $0) != nil || archiveIndexPosition(name, $0) != nil || archiveDrafts($0).contains(name)
        }
    }
    /// A closed file of large details, and its name while it is open.
    static func details(_ number: UInt32) -> String { "details-" + padded(UInt64(number)) }
    static func detailsNumber(_ name: String) -> UInt32? { number(name, after: "details-").map { UInt32($0) } }
    static func openDetails(_ number: UInt32) -> String { "details-open-" + padded(UInt64(number)) }
    static func openDetailsNumber(_ name: String) -> UInt32? { number(name, after: "details-open-").map { UInt32($0) } }
    static func isOfDetails(_ name: String) -> Bool { detailsNumber(name) != nil || openDetailsNumber(name) != nil }

    /// An empty file whose name repeats the generation, in case both copies of the superblock are lost.
    static func generation(_ number: UInt64) -> String { "generation-" + padded(number) }
    static func generationNumber(_ name: String) -> UInt64? { number(name, after: "generation-", atMost: .max) }
    /// An empty file whose name repeats the founders, once the cluster file may list other nodes.
    static func founders(_ ids: [UInt64]) -> String { "founders" + ids.map { "-\($0)" }.joined() }
    static func founderIDs(_ name: String) -> [UInt64]? {
        guard name.hasPrefix("founders-") else { return nil }
        let ids = name.split(separator: "-").compactMap { UInt64($0) }
        return (1...Membership.maxMembers).contains(ids.count) && founders(ids) == name ? ids : nil
    }
    static func isSpare(_ name: String) -> Bool { number(name, after: "spare-") != nil }

    private static func padded(_ number: UInt64) -> String {
        let text = String(number)
        return String(repeating: "0", count: max(0, digits - text.utf8.count)) + text
    }

    private static func number(
        _ name: String, after prefix: String, atMost limit: UInt64 = UInt64(UInt32.max)
    ) -> UInt64? {
        guard name.hasPrefix(prefix) else { return nil }
        let text = name.dropFirst(prefix.count)
        guard let number = UInt64(text), number <= limit, padded(number) == text else { return nil }
        return number
    }
}
