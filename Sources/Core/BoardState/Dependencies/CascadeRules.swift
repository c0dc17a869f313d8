/// How a job's end or restore spreads to its dependants. Format 3 changed the algorithm, and old logs need the former one.
protocol CascadeRules {
    /// The queue in which a board's deferred work waits.
    static func queue(of board: BoardIndex) -> BoardIndex
    /// Takes as many steps as the block's limit allows.
    static func continueWork(in machine: inout BoardMachine, into events: inout [JobEvent])
    /// Whether a visit that replaces this pending one must also finish a restore.
    static func finishesRestore(replacing old: DeferredWork) -> Bool
    /// Notes that a job goes to the trash only because a dependency has.
    static func markAsFollower(_ slot: Slot, in machine: inout BoardMachine)
    /// Whether a trashed job is such a follower. Jobs whose last event is not after `marksAfter` have no mark.
    static func isFollower(_ job: JobRecord, marksAfter: UInt64) -> Bool
    /// Whether a group's dependants may take it for free of failures.
    static func isGroupWhole(trashedParts: Int) -> Bool
    /// Whether no dependency keeps the edge's dependant in the trash. `fate`: what became of the edge's source.
    static func areSourcesRestored(_ edge: Dependencies.Edge, _ fate: BoardMachine.Fate, in machine: BoardMachine) -> Bool
}

extension BoardMachine {
    var cascades: any CascadeRules.Type { format.has(.fairCascades) ? FairCascades.self : PlainCascades.self }
}

/// Boards take turns at their cascades, and a dependant comes back from the trash with the last of its dependencies.
enum FairCascades: CascadeRules {
    /// The steps that a board takes before the next one has its turn.
    private static let stepsPerTurn = 50

    static func queue(of board: BoardIndex) -> BoardIndex { board }

    static func continueWork(in machine: inout BoardMachine, into events: inout [JobEvent]) {
        let limit = machine.limits.dependantsPerBlock
        while let board = machine.deferred.beginTurn(limit: limit) {
            machine.takeSteps(stepsPerTurn, on: board, into: &events)
            if machine.deferred.endTurn(of: board) { continue }
            machine.boards[board].hasDeferredWork = false
            machine.dropIfEmpty(board)
        }
    }

    static func finishesRestore(replacing old: DeferredWork) -> Bool { old.kind == .revive || old.revives }

    static func markAsFollower(_ slot: Slot, in machine: inout BoardMachine) { machine.set(.followsDependency, true, of: slot) }

    static func isFollower(_ job: JobRecord, marksAfter: UInt64) -> Bool {
        if job.lastEvent > marksAfter { return job.has(.followsDependency) }
        return PlainCascades.isFollower(job, marksAfter: marksAfter)
    }

    static func isGroupWhole(trashedParts: Int) -> Bool { trashedParts == 0 }

    static func areSourcesRestored(_ edge: Dependencies.Edge, _ fate: BoardMachine.Fate, in machine: BoardMachine) -> Bool {
        let board = machine.slots[edge.slot].board
        for source in machine.sources(of: edge.slot) {
            if source != edge.source, machine.pendingVisit(of: source, on: board)?.kind == .complete { continue }
            if case .failed = source == edge.source ? fate : machine.fate(of: source, for: edge.slot) { return false }
            if source.isGroup, machine.hasTrashedPart(awaitedBy: edge.slot) { return false }
        }
        return true
    }
}
