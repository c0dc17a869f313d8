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

    /// A post's flow as its job has it: without the dependencies that are met already.
    func resolved(_ flow: JobFlow, on board: Int32) -> JobFlow? {
        var values = flow.values
        (values.after, values.maxDelayMilliseconds) = ([], nil)
        for dependency in flow.values.after where !values.after.contains(where: { $0.id == dependency.id }) {
            guard let slot = slots.find(dependency.id, on: board), slots[slot].state != .complete else { continue }
            values.after.append(JobFlow.Dependency(id: dependency.id, position: slots[slot].position))
        }
        if let name = values.afterGroup, fate(ofGroup: name, on: board) == .complete { values.afterGroup = nil }
        if !values.isWaiting { values.afterFailed = .trash }
        return JobFlow(values)
    }

    /// What a job still waits for.
    func sources(of slot: Int32) -> [DependencySource] {
        guard let values = slots[slot].flow?.values else { return [] }
        let group = values.afterGroup.flatMap { groups.indexes[slots[slot].board, $0] }
        return values.after.map { .job($0.position) } + (group.map { [.group(groups[$0].serial)] } ?? [])
    }

    func edge(from source: DependencySource, to slot: Int32) -> Dependencies.Edge {
        Dependencies.Edge(source: source, position: slots[slot].position, slot: slot)
    }

    /// A new job whose dependency is in the trash already is treated as if that had failed just now.
    mutating func link(_ slot: Int32, isNew: Bool) {
        for source in sources(of: slot) {
            dependencies.edges.insert(edge(from: source, to: slot))
            guard isNew, fate(of: source, for: slot) != .pending, dependencies.ending(of: source) == nil else { continue }
            dependencies.ended(source, .check, after: slots[slot].position - 1)
        }
    }

    /// The job no longer waits for this source.
    mutating func unlink(_ slot: Int32, from source: DependencySource) {
        dependencies.edges.remove(edge(from: source, to: slot))
        let (board, awaited) = (slots[slot].board, slots[slot].flow?.values.afterGroup)
        changeFlow(of: slot) { values in
            if source.isGroup { values.afterGroup = nil } else { values.after.removeAll { $0.position == source.position } }
            if !values.isWaiting { values.afterFailed = .trash }
        }
        if source.isGroup, let index = awaited.flatMap({ groups.indexes[board, $0] }) { dropGroupIfUnused(index) }
        guard slots[slot].state == .unclaimed, !slots[slot].isDependent else { return }
        boards[Int(board)].flow.dependent -= 1
        slots[slot].lastModified = now
        becomeReadyOrWait(slot)
    }

    // MARK: Endings

    func fate(of source: DependencySource, for dependant: Int32) -> Fate {
        let (board, values) = (slots[dependant].board, slots[dependant].flow?.values)
        if source.isGroup { return fate(ofGroup: values?.afterGroup ?? "", on: board) }
        guard let id = values?.after.first(where: { $0.position == source.position })?.id, let slot = slots.find(id, on: board),
            slots[slot].position == source.position
        else { return .failed(isFinal: true) }
        return slots[slot].isOnBoard ? .pending : slots[slot].state == .trashed ? .failed(isFinal: false) : .complete
    }

    private func fate(ofGroup name: String, on board: Int32) -> Fate {
        guard let index = groups.indexes[board, name] else { return .complete }
        return groups[index].jobCount > 0 ? .pending : groups[index].trashed > 0 ? .failed(isFinal: false) : .complete
    }

    /// Visits the dependants of jobs that have ended, as far as the block's limit allows. The newest source goes first, so that
    /// a job with a million dependants does not hold up later ones.
    mutating func visitDependants(into events: inout [JobEvent]) {
        while dependencies.visited < limits.dependantsPerBlock, var ending = dependencies.endings.last {
            dependencies.endings.remove(ending)
            dependencies.visited += 1
            guard let edge = dependencies.edge(of: ending.source, after: ending.cursor) else { continue }
            let fate = ending.kind == .complete ? .complete : fate(of: ending.source, for: edge.slot)
            guard ending.kind == .revive || fate != .pending else { continue }
            ending.cursor = edge.position
            if dependencies.edge(of: ending.source, after: edge.position) != nil { dependencies.endings.insert(ending) }
            if ending.kind == .revive { revive(dependant: edge.slot, into: &events) } else { visit(edge, fate, into: &events) }
        }
    }

    private mutating func visit(_ edge: Dependencies.Edge, _ fate: Fate, into events: inout [JobEvent]) {
        let rule = slots[edge.slot].flow?.values.afterFailed
        if case .failed(let isFinal) = fate, rule != .run {
            if slots[edge.slot].state == .unclaimed, rule == .trash || isFinal {
                trashUnclaimed(edge.slot, because: Self.dependencyFailed, into: &events)
            }
            guard isFinal else { return }
        }
        unlink(edge.slot, from: edge.source)
    }

    /// Restores a job, and later the dependants that were trashed because of it.
    mutating func revive(_ slot: Int32, into events: inout [JobEvent]) -> Job {
        let job = restore(slot, into: &events)
        dependencies.ended(.job(slots[slot].position), .revive)
        if let index = group(of: slot) { dependencies.ended(.group(groups[index].serial), .revive) }
        return job
    }

    private mutating func revive(dependant slot: Int32, into events: inout [JobEvent]) {
        guard slots[slot].state == .trashed, slots[slot].lastFailure == Self.dependencyFailed, holderOfLostKey(slot) == nil else {
            return
        }
        _ = revive(slot, into: &events)
    }

    // MARK: Explanations

    func dependencyReasons(of slot: Int32) -> [WaitReason] {
        guard let values = slots[slot].flow?.values else { return [] }
        var reasons: [WaitReason] = []
        if !values.after.isEmpty {
            reasons.append(WaitReason(.after))
            reasons[0].waitsFor = values.after.map(\.id)
        }
        if let name = values.afterGroup, let index = groups.indexes[slots[slot].board, name] {
            var reason = WaitReason(.after, text: name, jobs: groups[index].jobCount)
            reason.waitsFor = ids(of: groups[index].unclaimed ?? groups[index].claimed)
            reasons.append(reason)
        }
        return reasons
    }
}
