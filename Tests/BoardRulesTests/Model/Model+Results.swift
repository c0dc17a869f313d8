import BoardRules
import Primitives

/// Parents, batches, and which complete jobs are remembered.
extension Model {
    /// All jobs that were posted to a group since format 3.
    final class Series {
        var parts: [Item] = []
        /// Where the last batch begins.
        var start = 0
        /// A dependant has seen the group empty, so the next part begins another batch.
        var isClosed = false
        /// The last batch may have had parts before format 3.
        var isUncertain: Bool

        init(isUncertain: Bool) { self.isUncertain = isUncertain }
    }

    /// The parts that a job was posted after.
    struct Parts {
        let series: Series
        let start: Int
        let isUncertain: Bool
        /// Nil while the job waits.
        var end: Int?
        var restoredAt: UInt64 = 0

        var items: [Item] { Array(series.parts[start..<(end ?? series.parts.count)]) }
    }

    struct Parents {
        var jobs: [Item]
        var poster: Item?
        /// Nil also if the group was not known.
        var batch: Parts?
    }

    private func series(of group: String, on board: Board) -> Series? {
        if board.series[group] == nil, board.groups.contains(where: { $0.name == group }) {
            board.series[group] = Series(isUncertain: true)
        }
        return board.series[group]
    }

    /// For a new job that knows its dependencies, and is not in its group yet.
    func joinParents(_ item: Item, poster: Item?) {
        item.parents = Parents(jobs: item.after, poster: poster)
        if let group = item.new.afterGroup, let awaited = series(of: group, on: item.board) {
            item.parents?.batch = Parts(series: awaited, start: awaited.start, isUncertain: awaited.isUncertain)
            if item.awaitedGroup == nil { endBatch(of: item) }
        }
        if item.isGroupInherited, let group = item.group, !item.board.groups.contains(where: { $0.name == group }) {
            item.board.series[group] = item.board.series[group] ?? Series(isUncertain: false)
        }
        guard let group = item.ownGroup else { return }
        let own = series(of: group, on: item.board) ?? Series(isUncertain: false)
        note(.nextBatch, if: own.isClosed)
        if own.isClosed {
            own.start = own.parts.count
            own.isClosed = false
            own.isUncertain = false
        }
        own.parts.append(item)
        item.board.series[group] = own
    }

    /// The job no longer waits for its group.
    func endBatch(of item: Item) {
        guard let awaited = item.parents?.batch?.series else { return }
        closeBatch(of: item)
        item.parents?.batch?.end = awaited.parts.count
    }

    /// The job has seen its group empty, which ends no later batch.
    func closeBatch(of item: Item) {
        guard let batch = item.parents?.batch, batch.start == batch.series.start else { return }
        batch.series.isClosed = true
    }

    /// Whether a part of the job's batch was purged from the trash. A restore forgives the failures before it.
    func hasLostPart(_ item: Item) -> Bool {
        guard let batch = item.parents?.batch, batch.items.contains(where: { $0.goneAs == .trashed }) else { return false }
        let isLost = batch.series.parts.contains { $0.goneAs == .trashed && $0.lastEvent > batch.restoredAt }
        note(.lostPart, if: isLost)
        return isLost
    }

    /// What a question for the parents gets; nil unless memory knows them all.
    func parents(of item: Item) -> [Item]? {
        guard let known = item.parents, known.batch?.isUncertain != true else { return nil }
        var all = known.jobs + (known.batch?.items ?? [])
        if known.jobs.isEmpty, item.new.afterGroup == nil, let poster = known.poster { all = [poster] }
        return all.contains(where: { $0.goneAs == .complete }) ? nil : all
    }

    // MARK: Forgetting

    func forgetComplete(on board: Board) {
        let most = board.settings.completeJobs.map { Int($0) } ?? limits.completedJobs
        while board.hasOwnMemory, let oldest = board.complete.first(where: { !$0.isPinned }) {
            let isOld = board.settings.completeMilliseconds.map { oldest.endedAt + Int64($0) <= now } ?? false
            guard board.complete.count(where: { !$0.isPinned }) > most || isOld else { return }
            forgetUnlessNeeded(oldest)
        }
    }

    /// The board that holds the most forgets its oldest job. Before format 3, the oldest job of all goes.
    func forgetShared() {
        let sharing = boards.filter { !$0.hasOwnMemory }
        guard sharing.reduce(0, { $0 + $1.complete.count }) > limits.completedJobs else { return }
        while true {
            let memories = sharing.map { board in board.complete.filter { !$0.isPinned } }.filter { !$0.isEmpty }
            guard memories.joined().count > limits.completedJobs else { return }
            let byAge = memories.sorted { $0[0].lastEvent < $1[0].lastEvent }
            let most = memories.map(\.count).max()
            guard let chosen = byAge.first(where: { format < .three || $0.count == most }) else { return }
            note(.fairForgetting, if: chosen[0] !== byAge[0][0])
            forgetUnlessNeeded(chosen[0])
        }
    }

    /// The positions of the jobs that an unfinished job was posted after, or whose results its steps refer to.
    private func needed(on board: Board) -> Set<UInt64> {
        let steps = boards.flatMap(\.items).flatMap(\.run.entries)
        let referenced = steps.filter { $0.isReferenced || format >= .five && $0.state != .done }.compactMap(\.child)
        return Set((board.items.flatMap(\.relatives) + referenced).map(\.position))
    }

    private func forgetUnlessNeeded(_ item: Item) {
        guard needed(on: item.board).contains(item.position) else { return forget(item) }
        note(.pinned)
        item.isPinned = true
    }

    func releasePins(on board: Board) {
        guard board.complete.contains(where: \.isPinned) else { return }
        let kept = needed(on: board)
        for item in board.complete where item.isPinned && !kept.contains(item.position) {
            note(.pinReleased)
            forget(item)
        }
    }
}

extension Model.Item {
    /// Its parents, and its poster.
    var relatives: [Model.Item] {
        guard let parents else { return [] }
        let posters: [Model.Item] = parents.poster.map { [$0] } ?? []
        return parents.jobs + posters + (parents.batch?.items ?? [])
    }
}
