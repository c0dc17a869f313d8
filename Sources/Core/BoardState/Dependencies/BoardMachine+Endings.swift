import DequeModule

/// Work that is too much for one block goes on in the next ones. Boards take turns at it.
extension BoardMachine {
    /// The steps that a board takes before the next one has its turn.
    private static let stepsPerTurn = 50

    private func place(of board: BoardIndex) -> BoardIndex { follows(.hasPlainCascades) ? DependencyEnding.anyBoard : board }

    func ending(of source: DependencySource, on board: BoardIndex) -> DependencyEnding? {
        dependencies.ending(like: DependencyEnding(source, .check, on: place(of: board)))
    }

    /// Has the dependants after a position visited, in place of what was left to do for this source.
    mutating func ended(_ source: DependencySource, on board: BoardIndex, _ kind: DependencyEnding.Kind, after position: UInt64 = 0) {
        guard dependencies.hasDependants(source) else { return }
        var new = DependencyEnding(source, kind, on: place(of: board))
        new.cursor = position
        if kind != .revive, !follows(.hasPlainCascades), let old = dependencies.ending(like: new) {
            new.revives = old.kind == .revive || old.revives
        }
        begin(new)
    }

    /// Adds an ending, in place of any that is like it.
    mutating func begin(_ ending: DependencyEnding) {
        _ = dependencies.endings.removeIfPresent(ending)
        dependencies.endings.insert(ending)
        guard ending.board != DependencyEnding.anyBoard, !boards[ending.board].hasEndings else { return }
        boards[ending.board].hasEndings = true
        dependencies.turns.append(ending.board)
    }

    /// Takes as many steps as the block's limit allows.
    mutating func continueEndings(into events: inout [JobEvent]) {
        guard !follows(.hasPlainCascades) else { return takeSteps(.max, on: DependencyEnding.anyBoard, into: &events) }
        while dependencies.visited < limits.dependantsPerBlock, let board = dependencies.turns.popFirst() {
            takeSteps(Self.stepsPerTurn, on: board, into: &events)
            if dependencies.nextEnding(on: board) != nil {
                dependencies.turns.append(board)
            } else {
                boards[board].hasEndings = false
                dropIfEmpty(board)
            }
        }
    }

    /// The newest source goes first, so that a job with a million dependants does not hold up later ones.
    private mutating func takeSteps(_ most: Int, on board: BoardIndex, into events: inout [JobEvent]) {
        for _ in 0..<most {
            guard dependencies.visited < limits.dependantsPerBlock, let ending = dependencies.nextEnding(on: board) else {
                return
            }
            dependencies.endings.remove(ending)
            dependencies.visited += 1
            switch ending.kind {
            case .complete, .check, .revive: visitDependant(ending, into: &events)
            case .regroup: if let rest = regroup(ending) { begin(rest) }
            case .release: if let rest = release(ending) { begin(rest) }
            case .unpin: unpinTrashedJob(on: board)
            }
        }
    }
}
