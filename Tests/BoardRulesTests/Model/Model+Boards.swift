import BoardRules
import Primitives

/// Pauses and settings of boards.
extension Model {
    struct Pause {
        var name: String?
        var flow: BoardFlow
        /// The largest number for no end.
        var until: Int64
    }

    func pause(_ want: PauseRequest) throws {
        let board = board(want.board)
        note(.pauseOfEmptyBoard, if: !board.exists)
        try require(format >= .two || board.exists, else: .notFound)
        var pause = Pause(name: want.name, flow: want.flow, until: want.milliseconds.map { now + Int64($0) } ?? .max)
        if let old = board.pauses.first(where: { $0.name == want.name }) {
            if pause.until < old.until {
                // Posts and claims share one end, which must not change for a direction that was not asked about.
                let fits = format >= .two ? want.flow.isSubset(of: old.flow) : old.flow.isSubset(of: want.flow)
                try require(fits, else: .invalidArgument, by: .pauseOfOtherDirection)
                if format >= .two { pause.until = old.until }
                note(.shorterPause)
            }
            pause.flow.formUnion(old.flow)
        }
        emit(.paused, on: board)
        board.pauses = board.pauses.filter { $0.name != want.name } + [pause]
    }

    func resume(_ board: Board, _ name: String?, _ flow: BoardFlow) throws {
        try require(board.exists, else: .notFound)
        lift(flow, of: name, on: board)
    }

    func lift(_ flow: BoardFlow, of name: String?, on board: Board) {
        guard let index = board.pauses.firstIndex(where: { $0.name == name && !$0.flow.isDisjoint(with: flow) }) else { return }
        emit(.resumed, on: board)
        board.pauses[index].flow.subtract(flow)
        board.pauses.removeAll { $0.flow.isEmpty }
    }

    // MARK: Settings

    func configure(_ board: Board, _ changes: BoardSettings, resets: Bool) throws {
        let new = resets ? changes : changes.filled(from: board.settings)
        guard new != board.settings else { return }
        try require(new.firstBackoffMilliseconds ?? 0 <= new.longestBackoffMilliseconds ?? .max, else: .invalidArgument)
        emit(.changed, on: board)
        board.settings = new
        if new.hasOwnMemory { board.hasOwnMemory = true }
        board.nextSweep = new.trashedMilliseconds != nil && board.count(.trashed) > 0 ? now + 1 : nil
    }

    func sweep(_ board: Board) {
        let keeps = Int64(board.settings.trashedMilliseconds ?? 0)
        let trash = board.items.filter { $0.state == .trashed }.sorted { ($0.priority, $0.position) < ($1.priority, $1.position) }
        for item in trash where item.endedAt + keeps <= now && unfinishedHook(of: item) == nil { purge(item) }
        let oldest = board.items.filter { $0.state == .trashed }.map(\.endedAt).min()
        board.nextSweep = oldest.map { max($0 + keeps, now + max(1000, keeps / 16)) }
    }
}

extension Model.Board {
    /// `name`: nil for jobs of any name.
    func stops(_ flow: BoardFlow, _ name: String?) -> Bool {
        !pauses.isEmpty && pauses.contains { $0.flow.contains(flow) && ($0.name == nil || $0.name == name) }
    }
}
