package import BoardRules
import Primitives

/// What a leader refuses for want of memory, what takes that memory, and how to free it.
package struct MemoryStatus: Sendable, Equatable {
    package enum Refused: UInt8, Sendable {
        case nothing = 0
        case posts = 1
        /// Also results, follow-ups, steps or failure texts, so workers are held up.
        case work = 2
    }

    package var refused: Refused
    package var limit: UInt64
    package var use: MemoryUse

    package init(refused: Refused, limit: UInt64, use: MemoryUse) {
        self.refused = refused
        self.limit = limit
        self.use = use
    }

    package var percent: UInt64 { percent(use.total) }

    /// For operators.
    package var summary: String {
        let refusal =
            switch refused {
            case .nothing: ""
            case .posts: "posts are refused; "
            case .work: "posts and workers' results or steps are refused; "
            }
        let board = use.largestBoard.map { ", the most on board \($0)" } ?? ""
        return "\(refusal)\(percent) % of \(limit >> 20) MiB is used, \(percent(use[use.largest])) % by \(largestText)\(board)"
    }

    /// What frees the largest part.
    package var remedy: String {
        let board = ShellWord.option("--board", use.largestBoard ?? "BOARD")
        return switch use.largest {
        case .unfinished:
            "let workers drain it, raise memory_bytes, or give jobs up with 'jobboard bulk cancel-jobs \(board) FILTER' "
                + "and purge them"
        case .trashed: "empty its trash with 'jobboard bulk purge --all \(board)', or raise memory_bytes"
        case .complete: "keep fewer in memory with 'jobboard board set \(board) --keep-complete 100', or raise memory_bytes"
        case .pinned: "raise memory_bytes, or give up the job that 'jobboard explain' names for an unfinished job of that board"
        case .other: "raise memory_bytes; 'jobboard status --metrics' shows the use of each budget"
        }
    }

    private var largestText: String {
        switch use.largest {
        case .unfinished, .trashed, .complete: "\(use.largest.rawValue) jobs"
        case .pinned: "pinned results"
        case .other: "sessions, keys, groups and schedules"
        }
    }

    private func percent(_ bytes: UInt64) -> UInt64 { bytes / max(1, limit / 100) }
}
