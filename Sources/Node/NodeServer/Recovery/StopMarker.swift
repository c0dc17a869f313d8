import EventLog
import PeerProtocol
import Primitives

/// An empty file that keeps a node from starting once it has learned that it is on the wrong side. Its name has the reason and
/// the rival's history. An operator can overrule it, which renames it.
package struct StopMarker: Sendable, Equatable {
    private static let overruledPrefix = "overruled-"

    let reason: Rivals.Reason
    let rival: String

    private static func prefix(_ reason: Rivals.Reason) -> String { "stopped-\(reason.rawValue)-" }
    private var name: String { Self.prefix(reason) + rival }

    static func find(on disk: any Disk) throws(DiskError) -> StopMarker? {
        for name in try disk.list() {
            for reason in Rivals.Reason.allCases where name.hasPrefix(prefix(reason)) {
                return StopMarker(reason: reason, rival: String(name.dropFirst(prefix(reason).count)))
            }
        }
        return nil
    }

    static func overruledRivals(on disk: any Disk) throws(DiskError) -> [String] {
        try disk.list().filter { $0.hasPrefix(overruledPrefix) }.map { String($0.dropFirst(overruledPrefix.count)) }
    }

    func set(on disk: any Disk) throws(DiskError) {
        disk.close(try disk.open(name, create: true))
        try disk.syncFolder()
    }

    /// Nil if the node was not stopped. Throws `DiskError`.
    package static func find(in folder: String) throws -> StopMarker? {
        try find(on: try PosixDisk(path: folder, access: .reader))
    }

    /// The generation of the restore that has stopped the node, if one has.
    package var restore: UInt64? { reason == .restored ? rival.split(separator: "-").last.flatMap { UInt64($0) } : nil }

    /// No operator can overrule it.
    package var isFinal: Bool { reason == .retired }

    /// Lets the node start again. Throws `DiskError`.
    package func overrule(in folder: String) throws {
        let disk = try PosixDisk(path: folder, access: .helper)
        try disk.rename(name, to: Self.overruledPrefix + rival)
        try disk.syncFolder()
    }

    /// How to get the jobs out of a backup that is not to replace the cluster.
    static let recovery =
        "'jobboard restore-backup' it into a spare node, and copy the jobs from there to the cluster with "
        + "'jobboard board copy state=unclaimed,claimed,trashed --all-boards --from-nodes SPARE --nodes CLUSTER'"

    func text(node: UInt64, folder: String) -> String {
        let why =
            switch reason {
            case .restored: "its cluster was replaced by a restore"
            case .secondCluster: "its data folder belongs to a second cluster, founded beside the one that its peers know"
            case .oldCopy: "its data folder is an old copy from when it was the only voter"
            case .retired: "its data folder comes from a restore that was retired"
            }
        let resuming = isFinal ? "" : ". If this side is the right one, run: jobboard resume-node \(ShellWord.path(folder))"
        return "node \(node) has stopped serving: \(why). To keep the jobs that only it has, run 'jobboard backup --data "
            + "\(ShellWord.path(folder)) FILE', \(Self.recovery). "
            + "To rejoin, move the folder away and start with the current cluster file\(resuming)"
    }
}
