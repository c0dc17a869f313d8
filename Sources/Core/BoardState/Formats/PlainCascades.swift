/// The cascades of format 2. The newest cascade of any board goes first; each event replaces the cascade of its source; and a
/// restore brings back every dependant whose last failure was a dependency.
enum PlainCascades: CascadeRules {
    static func queue(of board: BoardIndex) -> BoardIndex { DeferredWork.anyBoard }

    static func continueWork(in machine: inout BoardMachine, into events: inout [JobEvent]) {
        machine.takeSteps(.max, on: DeferredWork.anyBoard, into: &events)
    }

    static func finishesRestore(replacing old: DeferredWork) -> Bool { false }

    /// The job's last failure is its only mark.
    static func markAsFollower(_ slot: Slot, in machine: inout BoardMachine) {}

    static func isFollower(_ job: JobRecord, marksAfter: UInt64) -> Bool { job.lastFailure == BoardMachine.dependencyFailed }

    static func isGroupWhole(trashedParts: Int) -> Bool { true }

    static func areSourcesRestored(_ edge: Dependencies.Edge, _ fate: BoardMachine.Fate, in machine: BoardMachine) -> Bool {
        true
    }
}
