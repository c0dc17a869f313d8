import EventLog
import PeerProtocol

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

    /// Lets the node start again. Returns false if it was not stopped. Throws `DiskError`.
    package static func overrule(in folder: String) throws -> Bool {
        let disk = try PosixDisk(path: folder, access: .helper)
        guard let marker = try find(on: disk) else { return false }
        try disk.rename(marker.name, to: overruledPrefix + marker.rival)
        try disk.syncFolder()
        return true
    }

    /// How to get the jobs out of a backup that is not to replace the cluster.
    static let recovery =
        "'jobboard restore-backup' it into a spare node, and copy the jobs from there with "
        + "'jobboard board copy state=unclaimed,claimed,trashed --all-boards --from-nodes SPARE'"

    func text(node: UInt64, folder: String) -> String {
        let why =
            switch reason {
            case .restored: "its cluster was replaced by a restore"
            case .secondCluster: "its data folder belongs to a second cluster, founded beside the one that its peers know"
            case .oldCopy: "its data folder is an old copy from when it was the only voter"
            }
        return "node \(node) has stopped serving: \(why). To keep the jobs that only it has, run 'jobboard backup --data "
            + "\(folder) FILE', \(Self.recovery). To rejoin, move the folder away and start with the current cluster file. "
            + "If this side is the right one, run 'jobboard resume-node \(folder)'"
    }
}
