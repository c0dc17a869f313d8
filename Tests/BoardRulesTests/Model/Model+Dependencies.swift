import BoardRules
import Primitives

/// Jobs that wait for other jobs, or for a group to be empty.
extension Model {
    final class Dependency {
        /// One of the two is set.
        let job: Item?
        let group: String?
        /// How it stood when the dependant last looked.
        var fate = Fate.pending

        init(job: Item? = nil, group: String? = nil) {
            self.job = job
            self.group = group
        }
    }

    enum Fate: Equatable {
        case pending
        case complete
        /// With the number of jobs in the trash, since in format 2 a purge of one of them fails the group again.
        case trashed(Int)
        case purged
    }

    static let dependencyFailed = "dependency failed"

    /// What a new job has to wait for.
    func dependencies(of item: Item) -> [Dependency] {
        var all = item.after.map { Dependency(job: $0) }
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
        if board.items.contains(where: { $0.ownGroup == dependency.group && $0.isOnBoard }) { return .pending }
        let trashed = board.items.count { $0.ownGroup == dependency.group }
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
                    var new = fate(of: dependency, on: board)
                    if new == .complete, dependency.group != nil, hasLostPart(item) { new = .purged }
                    let old = dependency.fate
                    guard new != old else { continue }
                    dependency.fate = new
                    hasChanged = true
                    if format >= .three, case .trashed(let before) = old, case .trashed(let left) = new, left < before {
                        continue
                    }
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
            item.followsDependency = false
            drop(dependency, of: item)
        }
    }

    private func drop(_ dependency: Dependency, of item: Item) {
        if dependency.group != nil { endBatch(of: item) }
        item.dependencies.removeAll { $0 === dependency }
        updateGroup(of: item)
    }

    private func fail(_ item: Item, because dependency: Dependency, by rule: Rule) {
        guard item.state == .unclaimed else { return }
        note(dependency.job?.lastFailure == Self.dependencyFailed ? .cascade : rule)
        if dependency.group != nil { closeBatch(of: item) }
        item.followsDependency = true
        trash(item, because: Self.dependencyFailed)
    }

    /// Before format 3, such a job was known by its last failure alone.
    func followsDependency(_ item: Item) -> Bool {
        item.state == .trashed
            && (item.lastEvent <= lastOldPosition ? item.lastFailure == Self.dependencyFailed : item.followsDependency)
    }

    private func waitsForTrash(_ item: Item) -> Bool {
        item.dependencies.contains { dependency in
            if let job = dependency.job { return job.state == .trashed }
            return item.board.items.contains { $0.ownGroup == dependency.group && $0.state == .trashed }
        }
    }

    /// Restores the jobs that were trashed because of those that have just been restored, and so on. From format 3 on, each
    /// comes back with the last of its dependencies.
    ///
    /// If two of them have the same key, only the first comes back. No document says which, so `order` does.
    func reviveDependants(of restored: [Item], order: [JobID]) {
        guard let board = restored.first?.board else { return }
        var revived = restored
        while true {
            let candidates = board.items.filter { item in
                guard followsDependency(item), canRestore(item), revived.contains(where: { item.waits(for: $0) }) else {
                    return false
                }
                return format < .three || !waitsForTrash(item)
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
        dependencies.contains { $0.job === other || $0.group != nil && $0.group == other.ownGroup }
    }
}
