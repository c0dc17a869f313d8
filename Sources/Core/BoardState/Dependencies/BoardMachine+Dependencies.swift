/// Jobs that wait for other jobs, or for a group to be empty.
extension BoardMachine {
    /// The `last_failure` of a job that was trashed because of another.
    static let dependencyFailed = "dependency failed"

    enum Fate: Equatable {
        case pending
        case complete
        /// `isFinal`: the dependency was purged, so it can't be restored.
        case failed(isFinal: Bool)
    }

    // MARK: Edges

    /// What a job still waits for.
    func sources(of slot: Slot) -> [DependencySource] {
        guard let values = slots[slot].extras?.values else { return [] }
        let group = values.afterGroup.flatMap { groups.find($0, on: slots[slot].board) }
        return values.after.map { .job($0.position) } + (group.map { [.group(groups[$0].serial)] } ?? [])
    }

    func edge(from source: DependencySource, to slot: Slot) -> Dependencies.Edge {
        Dependencies.Edge(source: source, position: slots[slot].position, slot: slot)
    }

    /// A new job whose dependency is in the trash already is treated as if that had failed just now.
    mutating func link(_ slot: Slot, isNew: Bool) {
        for source in sources(of: slot) {
            dependencies.insert(edge(from: source, to: slot))
            guard isNew, fate(of: source, for: slot) != .pending, pendingVisit(of: source, on: slots[slot].board) == nil else {
                continue
            }
            scheduleVisit(of: source, on: slots[slot].board, .check, after: slots[slot].position - 1)
        }
        if slots[slot].isExposed { countExposed(slot, 1) }
    }

    /// Does nothing unless the job waits for a group.
    mutating func countExposed(_ slot: Slot, _ step: Int) {
        guard step != 0, slots[slot].isWaitingForGroup, let source = sources(of: slot).last else { return }
        dependencies.countExposed(to: source, step)
    }

    /// The job no longer waits for this source.
    mutating func unlink(_ slot: Slot, from source: DependencySource) {
        dependencies.remove(edge(from: source, to: slot))
        if source.isGroup, slots[slot].isExposed { countExposed(slot, -1) }
        let board = slots[slot].board
        let awaited = slots[slot].extras?.values.afterGroup
        changeExtras(of: slot) { values in
            if source.isGroup { values.afterGroup = nil } else { values.after.removeAll { $0.position == source.position } }
            if !values.isWaiting { values.afterFailed = .trash }
        }
        if source.isGroup, let index = awaited.flatMap({ groups.find($0, on: board) }) { dropGroupIfUnused(index) }
        guard slots[slot].state == .unclaimed, !slots[slot].isDependent else { return }
        boards[board].flow.dependent -= 1
        slots[slot].lastModified = now
        becomeReadyOrWait(slot)
    }

    // MARK: Visits

    func fate(of source: DependencySource, for dependant: Slot) -> Fate {
        let board = slots[dependant].board
        let values = slots[dependant].extras?.values
        if source.isGroup {
            let fate = fate(ofGroup: values?.afterGroup ?? "", on: board)
            return fate == .complete && hasLostPart(dependant) ? .failed(isFinal: true) : fate
        }
        guard let id = values?.after.first(where: { $0.position == source.position })?.id, let slot = slots.find(id, on: board),
            slots[slot].position == source.position
        else { return .failed(isFinal: true) }
        return slots[slot].isOnBoard ? .pending : slots[slot].state == .trashed ? .failed(isFinal: false) : .complete
    }

    func fate(ofGroup name: String, on board: BoardIndex) -> Fate {
        guard let index = groups.find(name, on: board) else { return .complete }
        return groups[index].jobCount > 0 ? .pending : groups[index].trashed > 0 ? .failed(isFinal: false) : .complete
    }

    /// Visits the next dependant of a source that has ended, or was restored.
    mutating func visitDependant(_ work: DeferredWork, into events: inout [JobEvent]) {
        guard let edge = dependencies.edge(of: work.source, after: work.cursor) else { return }
        let fate = work.kind == .complete ? .complete : fate(of: work.source, for: edge.slot)
        let revives = work.kind == .revive || work.revives
        guard revives || fate != .pending else { return }
        var rest = work
        rest.cursor = edge.position
        if dependencies.edge(of: work.source, after: edge.position) != nil { schedule(rest) }
        if revives, mayRevive(edge, fate) { _ = revive(edge.slot, into: &events) }
        if work.kind != .revive, fate != .pending { visit(edge, fate, into: &events) }
    }

    private mutating func visit(_ edge: Dependencies.Edge, _ fate: Fate, into events: inout [JobEvent]) {
        let rule = slots[edge.slot].extras?.values.afterFailed
        if case .failed(let isFinal) = fate, rule != .run {
            if slots[edge.slot].state == .unclaimed, rule == .trash || isFinal {
                if edge.source.isGroup { closeBatch(of: edge.slot) }
                cascades.markAsFollower(edge.slot, in: &self)
                trashUnclaimed(edge.slot, because: Self.dependencyFailed, into: &events)
            }
            guard isFinal else { return }
            set(.followsDependency, false, of: edge.slot)
        }
        if edge.source.isGroup { endBatch(of: edge.slot) }
        unlink(edge.slot, from: edge.source)
    }

    /// Restores a job, and later the dependants that were trashed because of it.
    mutating func revive(_ slot: Slot, into events: inout [JobEvent]) -> Job {
        let job = restore(slot, into: &events)
        let board = slots[slot].board
        scheduleVisit(of: .job(slots[slot].position), on: board, .revive)
        if let index = group(of: slot), !slots[slot].isGroupInherited, cascades.isGroupWhole(trashedParts: groups[index].trashed)
        {
            scheduleVisit(of: .group(groups[index].serial), on: board, .revive)
        }
        return job
    }

    /// Whether a job is in the trash only because a dependency is, or was.
    func followsDependency(_ slot: Slot) -> Bool {
        slots[slot].state == .trashed && cascades.isFollower(slots[slot], marksAfter: lastPositionOfOldFormats)
    }

    /// Whether a dependant comes back from the trash. `fate`: what became of the edge's source.
    private func mayRevive(_ edge: Dependencies.Edge, _ fate: Fate) -> Bool {
        guard followsDependency(edge.slot), holderOfLostKey(edge.slot) == nil, !slots[edge.slot].hasFiredHook else {
            return false
        }
        return cascades.areSourcesRestored(edge, fate, in: self)
    }

    func hasTrashedPart(awaitedBy slot: Slot) -> Bool {
        slots[slot].extras?.values.afterGroup.flatMap { groups.find($0, on: slots[slot].board) }.map { groups[$0].trashed > 0 }
            ?? false
    }
}

extension JobRecord {
    var isWaitingForGroup: Bool { extras?.values.afterGroup != nil }

    /// Whether it would have an effect on the job if the group that it waits for failed.
    var isExposed: Bool {
        guard let values = extras?.values, values.afterGroup != nil else { return false }
        return values.afterFailed == .run || values.afterFailed == .trash && state == .unclaimed
    }
}
