package import BoardRules
import Primitives

/// The large details that a node keeps on its disk.
package struct BacklogStatus: Sendable, Equatable {
    /// Why a leader refuses posts with large details.
    package enum Refusal: UInt8, Sendable {
        case nothing = 0
        /// They take nearly all of `backlog_bytes`.
        case limit = 1
        /// Its own disk, or those of too many others, are nearly full.
        case disk = 2
    }

    package static let maxHeldJobs = 10

    package var refusal = Refusal.nothing
    /// The length of the large details of all unfinished and trashed jobs.
    package var bytes: UInt64 = 0
    /// 0 for none.
    package var limit: UInt64 = 0
    package var fileBytes: UInt64 = 0
    /// The number of details that the node has yet to copy from its peers.
    package var missing: UInt64 = 0
    /// The number of those that it lacks, and that no reachable member has.
    package var lost: UInt64 = 0
    /// The number of jobs that are held for want of their details, and the oldest of them.
    package var heldCount: UInt64 = 0
    package var heldJobs: [JobLink] = []

    package init() {}

    /// Trashed jobs count too, and no worker drains those.
    package static func limitRemedy(on board: String?) -> String {
        let option = ShellWord.option("--board", board ?? "BOARD")
        return "let workers drain them, raise backlog_bytes, or empty the trash with: jobboard bulk purge --all \(option)"
    }

    /// For operators; nil if nothing is refused.
    package var refusalText: String? {
        switch refusal {
        case .nothing: nil
        case .limit:
            "large posts are refused: details take \(bytes >> 20) MiB of backlog_bytes (\(limit >> 20) MiB); "
                + Self.limitRemedy(on: nil)
        case .disk: "large posts are refused: too many disks are nearly full; let workers drain the backlog, or free disk space"
        }
    }

    /// For operators; nil if no job is held.
    package var heldText: String? {
        guard heldCount > 0 else { return nil }
        let names = heldJobs.map { "\($0.id) on board \($0.board)" }.joined(separator: ", ")
        let (jobs, their) = heldCount == 1 ? ("1 job is", "its") : ("\(heldCount) jobs are", "their")
        return "\(jobs) held, since no reachable node has \(their) details: \(names)"
            + "\(heldCount > heldJobs.count ? " and others" : ""); "
            + "start the nodes that are down, or cancel and purge what is held"
    }
}
