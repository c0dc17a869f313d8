package import Consensus
import Synchronization

/// Allocates the reserve of a `DiskBudget` on a node's disk, and tells each use how much room it has. All of the node's threads
/// share one.
///
/// `@unchecked`: it makes only those calls of the disk that any thread may make.
package final class DiskReserve: @unchecked Sendable {
    /// A quota shows only when a write fails, while the file system goes on reporting free space.
    private enum Quota: Equatable {
        case unseen
        /// To be measured by trying how much can be reserved.
        case suspected
        /// The space that it leaves, the reserve included.
        case leaving(UInt64)
    }

    private struct State {
        var budget: DiskBudget
        /// False until the first `renew`. Until then the reserve stays as an earlier process has left it.
        var isReserving = false
        var quota = Quota.unseen
        /// Some file systems, such as ZFS, agree to reserve space and don't. Only `renew` tries those again.
        var isFutile = false
    }

    private let disk: any Disk
    private let state: Mutex<State>

    /// Without a budget it keeps no space from anyone.
    package init(on disk: any Disk, _ budget: DiskBudget = DiskBudget()) {
        self.disk = disk
        state = Mutex(State(budget: budget))
    }

    package var budget: DiskBudget {
        get { state.withLock { $0.budget } }
        set { state.withLock { $0.budget = newValue } }
    }

    /// To be called regularly. Reserves what the budget asks for from now on, as far as possible, and returns the node's space
    /// with the reserve.
    func renew() throws(DiskError) -> UInt64 {
        try state.withLock { state throws(DiskError) in
            state.isReserving = true
            state.isFutile = false
            if state.quota != .unseen { state.quota = .suspected }
            return try measure(&state)
        }
    }

    package func room(for use: DiskBudget.Use) throws(DiskError) -> UInt64 {
        try state.withLock { state throws(DiskError) in
            let space = try measure(&state)
            return state.budget.room(for: use, in: space)
        }
    }

    /// A file has grown by this much.
    func wrote(_ bytes: UInt64) {
        state.withLock { if case .leaving(let space) = $0.quota { $0.quota = .leaving(space - min(space, bytes)) } }
    }

    func removedFile() { state.withLock { if $0.quota != .unseen { $0.quota = .suspected } } }

    /// A write of this size has found no space. Frees that much of the reserve, and returns false if the use may not have it.
    @discardableResult
    func ranShort(of bytes: UInt64, for use: DiskBudget.Use) -> Bool {
        state.withLock { state in
            guard let reserved = try? disk.reservedSpace() else { return false }
            let allowed = state.budget.room(for: use, in: reserved)
            let cushion = state.budget.cushionBytes
            if state.isReserving, state.quota == .unseen, (try? disk.freeSpace()) ?? 0 > bytes + state.budget.segmentBytes {
                state.quota = .suspected
            }
            guard allowed >= max(1, bytes) else { return false }
            return (try? disk.setReservedSpace(reserved - min(allowed, bytes + cushion))) != nil
        }
    }

    /// Freed space goes to the reserve first, since every use measures before it writes.
    private func measure(_ state: inout State) throws(DiskError) -> UInt64 {
        var reserved = try disk.reservedSpace()
        let free = try disk.freeSpace()
        var space = reserved + min(free, .max / 2)
        guard state.isReserving, !state.isFutile else { return space }
        let needed = state.budget.reserveBytes
        let cushion = state.budget.cushionBytes
        // With plenty of space it holds a little more, so that a busy node seldom has to resize the file.
        let plenty = state.budget.left(by: .archive) + 2 * state.budget.segmentBytes
        if state.quota == .suspected {
            let limit = min(space, max(reserved, plenty))
            let reached = grow(from: reserved, toward: limit, step: cushion)
            state.quota = reached == limit ? .unseen : .leaving(reached)
            reserved = max(reserved, min(needed, reached - min(reached, cushion)))
            try? disk.setReservedSpace(reserved)
        }
        if case .leaving(let left) = state.quota { space = min(space, max(left, reserved)) }
        let ahead = space >= plenty ? state.budget.segmentBytes / 2 : 0
        let wanted = min(needed + ahead, space - min(space, cushion))
        guard reserved < min(needed, wanted) || reserved > needed + 2 * ahead else { return space }
        do throws(DiskError) {
            try disk.setReservedSpace(reserved < needed ? wanted : needed + ahead)
            let reached = try disk.reservedSpace()
            state.isFutile = reserved < needed && reached <= reserved
        } catch {
            state.isFutile = error.reason != .noSpace
            guard error.reason == .noSpace else { return space }
            state.quota = .suspected
            return reserved
        }
        return space
    }

    /// Holds more in doubling steps until one fails, and returns how much that was.
    private func grow(from reserved: UInt64, toward limit: UInt64, step first: UInt64) -> UInt64 {
        var reached = reserved
        var step = first
        while reached < limit, (try? disk.setReservedSpace(min(limit, reached + step))) != nil {
            reached = min(limit, reached + step)
            step *= 2
        }
        return reached
    }
}

extension DiskBudget {
    /// What the reserve leaves free, since file systems need some space to rename and remove files.
    fileprivate var cushionBytes: UInt64 { max(1, segmentBytes / 32) }
}
