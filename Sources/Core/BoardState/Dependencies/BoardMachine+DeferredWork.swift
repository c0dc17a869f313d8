/// Work that is too much for one block goes on in the next ones.
extension BoardMachine {
    /// The pending visit to the dependants of a source.
    func pendingVisit(of source: DependencySource, on board: BoardIndex) -> DeferredWork? {
        deferred.work(like: DeferredWork(source, .check, on: cascades.queue(of: board)))
    }

    /// Schedules a visit to the later dependants, replacing any pending one.
    mutating func scheduleVisit(
        of source: DependencySource, on board: BoardIndex, _ kind: DeferredWork.Kind, after position: UInt64 = 0
    ) {
        guard dependencies.hasDependants(source) else { return }
        var new = DeferredWork(source, kind, on: cascades.queue(of: board))
        new.cursor = position
        if kind != .revive, let old = deferred.work(like: new) { new.revives = cascades.finishesRestore(replacing: old) }
        schedule(new)
    }

    /// Adds work, replacing any that is like it.
    mutating func schedule(_ work: DeferredWork) {
        let needsTurn = work.board != DeferredWork.anyBoard && !boards[work.board].hasDeferredWork
        if needsTurn { boards[work.board].hasDeferredWork = true }
        deferred.add(work, needsTurn: needsTurn)
    }

    /// Takes as many steps as the block's limit allows.
    mutating func continueDeferredWork(into events: inout [JobEvent]) {
        rememberingRuns { $0.cascades.continueWork(in: &$0, into: &events) }
    }

    /// The newest source goes first, so that a job with a million dependants does not hold up later ones.
    mutating func takeSteps(_ most: Int, on board: BoardIndex, into events: inout [JobEvent]) {
        for _ in 0..<most {
            guard let work = deferred.takeStep(on: board, limit: limits.dependantsPerBlock) else { return }
            switch work.kind {
            case .complete, .check, .revive: visitDependant(work, into: &events)
            case .regroup: if let rest = regroup(work) { schedule(rest) }
            case .release: if let rest = release(work) { schedule(rest) }
            case .unpin: unpinTrashedJob(on: board)
            case .cancel: cancelChild(work, into: &events)
            case .letGo: cancelIfUnwanted(work, into: &events)
            }
        }
    }
}
