package import Primitives

extension DiskHeadroom {
    /// What frees space on full disks. A refusal names the caller's own board, since its token may be for no other.
    package static func remedy(on board: String?) -> String {
        "free some space, let workers drain the backlog, or \(purgeAdvice(on: board))"
    }

    package static func purgeAdvice(on board: String?) -> String {
        "delete results with: jobboard bulk purge state=complete \(ShellWord.option("--board", board ?? "BOARD"))"
    }
}
