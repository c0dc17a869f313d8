import BoardRules
import WireFormat

// What concerns whole boards.
extension Dice {
    mutating func flow() -> BoardFlow { BoardFlow(rawValue: UInt8(below(4))) }

    mutating func settings() -> BoardSettings {
        var settings = BoardSettings()
        settings.completeJobs = maybe { $0.small() }
        settings.completeBytes = maybe { $0.number() }
        settings.completeMilliseconds = maybe { $0.number() }
        settings.trashedMilliseconds = maybe { $0.number() }
        settings.firstBackoffMilliseconds = maybe { $0.number() }
        settings.longestBackoffMilliseconds = maybe { $0.number() }
        return settings
    }

    mutating func pauseRequest() -> PauseRequest {
        PauseRequest(
            board: text(), flow: flow(), name: maybe { $0.text() }, reason: maybe { $0.text() }, until: maybe { $0.time() },
            milliseconds: maybe { $0.number() })
    }

    mutating func boards() -> BoardsPage {
        BoardsPage(boards: list { $0.board() }, next: maybe { $0.text() }, position: number())
    }

    private mutating func board() -> BoardsPage.Board {
        var board = BoardsPage.Board(name: text())
        board.unclaimed = number()
        board.ready = number()
        board.claimed = number()
        board.complete = number()
        board.trashed = number()
        board.readySince = maybe { $0.time() }
        board.stopped = flow()
        board.pausedNames = number()
        return board
    }

    mutating func boardStatus() -> BoardStatus {
        let pauses = list { dice in
            BoardPause(
                name: dice.maybe { $0.text() }, flow: dice.flow(), reason: dice.maybe { $0.text() }, since: dice.time(),
                until: dice.maybe { $0.time() }, position: dice.number())
        }
        return BoardStatus(summary: board(), pauses: pauses, settings: settings())
    }
}
