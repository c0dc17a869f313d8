import BoardRules

/// Jobs that wait for other jobs, or for a group to be empty.
extension Model {
    final class Dependency {
        /// One of the two is set.
        let job: Item?
        let group: String?
        /// How it stood when the dependant last looked.
        var fate = Fate.pending

        init(job: Item? = nil, group: String? = nil) { (self.job, self.group) = (job, group) }
    }

    enum Fate: Equatable {
        case pending
        case complete
        /// With the number of jobs in the trash, so a purge of one of them fails the group again; see `FlawTests`.
        case trashed(Int)
        case purged
    }

    private static let dependencyFailed = "dependency failed"

    /// What a new job has to wait for.
    func dependencies(of item: Item) -> [Dependency] {
        var all: [Dependency] = []
        for id in item.new.after where !all.contains(where: { $0.job?.id == id }) {
            all.append(Dependency(job: item.board.item(id)))
        }
        if let group = item.new.afterGroup { all.append(Dependency(group: group)) }
        let open = all.filter { fate(of: $0, on: item.board) != .complete }
        note(.metDependency, if: open.count < all.count)
        note(.waitsForGroup, if: open.contains { $0.group != nil })
        return open
    }

    private func fate(of dependency: Dependency, on board: Board) -> Fate {
        if let job = dependency.job {
            if job.state == .trashed { return job.goneAs == nil ? .trashed(1) : .purged }
            return job.state == .complete ? .complete : .pending
        }
        if board.items.contains(where: { $0.group == dependency.group && $0.isOnBoard }) { return .pending }
        let trashed = board.items.count { $0.group == dependency.group }
        return trashed > 0 ? .trashed(trashed) : .complete
    }

    /// Lets all jobs react to what has become of their dependencies, until nothing changes any more. A job reacts to each
    /// change once, so one that is restored by itself waits.
    func settleDependants(on board: Board) {
        var hasChanged = true
        while hasChanged {
            hasChanged = false
            for item in board.items where !item.dependencies.isEmpty {
                for dependency in item.dependencies {
                    let fate = fate(of: dependency, on: board)
                    guard fate != dependency.fate else { continue }
                    (dependency.fate, hasChanged) = (fate, true)
                    react(item, to: dependency)
                }
            }
        }
    }

    private func react(_ item: Item, to dependency: Dependency) {
        switch (dependency.fate, item.new.afterFailed) {
        case (.pending, _): break
        case (.complete, _):
            drop(dependency, of: item)
            note(dependency.job == nil ? .releasedByGroup : .released, if: item.isReady)
            note(.releasedWhileDelayed, if: item.dependencies.isEmpty && item.delayedUntil != nil)
        case (_, .run):
            drop(dependency, of: item)
            note(.failedRun, if: item.isReady)
        case (.trashed, .wait): note(.failedWait, if: item.state == .unclaimed)
        case (.trashed, _): fail(item, because: dependency, by: dependency.job == nil ? .failedGroup : .failedTrash)
        case (.purged, _):
            fail(item, because: dependency, by: .purgedDependency)
            drop(dependency, of: item)
        }
    }

    private func drop(_ dependency: Dependency, of item: Item) {
        item.dependencies.removeAll { $0 === dependency }
        updateGroup(of: item)
    }

    private func fail(_ item: Item, because dependency: Dependency, by rule: Rule) {
        guard item.state == .unclaimed else { return }
        note(dependency.job?.lastFailure == Self.dependencyFailed ? .cascade : rule)
        trash(item, because: Self.dependencyFailed)
    }

    /// Restores a job, the jobs that were trashed because of it, and so on. Such a job is known by its last failure alone; see
    /// `FlawTests`.
    ///
    /// If two of them have the same key, only the first comes back. No document says which, so `order` does.
    func revive(_ first: Item, order: [JobID]) {
        var revived = [first]
        restore(first)
        while true {
            let candidates = first.board.items.filter { item in
                item.state == .trashed && item.lastFailure == Self.dependencyFailed && canRestore(item)
                    && revived.contains { item.waits(for: $0) }
            }
            let inOrder = order.compactMap { id in candidates.first { $0.id == id } }
            guard let next = inOrder.first ?? candidates.first else { return }
            note(.revived)
            restore(next)
            revived.append(next)
        }
    }
}

extension Model.Item {
    var awaitedGroup: String? { dependencies.last?.group }

    fileprivate func waits(for other: Model.Item) -> Bool {
        dependencies.contains { $0.job === other || $0.group != nil && $0.group == other.group }
    }
}
