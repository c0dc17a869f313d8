/// A board's limit in bytes. See `Docs/Design/Board.md`.
extension BoardMachine {
    /// To be called with 1 once a job is unclaimed or claimed, and with -1 just before it is neither. `changeRare` counts what
    /// changes in between. Every board counts, so that setting a limit needs no walk over its jobs.
    @inline(__always)
    mutating func countBytes(of slot: Slot, _ sign: Int) {
        boards[slots[slot].board].bytes.count(slot, of: slots, sign)
    }

    @inline(__always)
    func maxBytes(of board: BoardIndex?) -> Int? {
        guard let board else { return nil }
        return boards[board].policy?.values.settings.maxBytes
    }

    /// Throws `quota_exceeded` if a post or a schedule's run would take the board beyond its limit.
    func checkBytes(ofPost jobs: [NewJob], _ steps: [PostStep], on board: BoardIndex?) throws(JobboardError) {
        guard let board, let most = maxBytes(of: board) else { return }
        let added = growth(jobs, steps) { $0.cost(isFollowUp: false) }
        guard added > 0, boards[board].bytes.all + added > most else { return }
        throw StoredRefusal(.overMaxBytes, [boards[board].name, "\(most)"]).error
    }

    /// Follow-ups that take no more than the consumed job always pass. Others may exceed the limit, since posts keep a busy
    /// board full, and its jobs could then never end. Steps and children don't count, since they may wait for this very job.
    func checkBytes(ofFollowUps jobs: [NewJob], _ steps: [PostStep], leaving slot: Slot) throws(JobboardError) {
        let board = slots[slot].board
        guard let most = maxBytes(of: board) else { return }
        let freed = slots.baseCost(of: slot) + slots[slot].rareCost
        let added = growth(jobs, steps, cost: { $0.cost(isFollowUp: true) }) - freed
        guard added > 0, boards[board].bytes.others + added > 2 * most + largestCall else { return }
        throw StoredRefusal(.overAllowance, [boards[board].name, "\(most)"]).error
    }

    /// Children have the limit once more for themselves. Each level of calls adds room for one request, which the levels above
    /// can't take, so the deepest caller can always go on. `level`: 1 for the children of a job without a caller.
    func checkBytes(ofChildren jobs: [NewJob], _ steps: [PostStep], on name: String, level: () -> Int) throws(JobboardError) {
        guard let board = boards.indexes[name], let most = maxBytes(of: board) else { return }
        let added = growth(jobs, steps) { StateCost.job + $0.name.utf8.count + $0.details.count }
        guard added > 0, boards[board].bytes.children + added > most + level() * largestCall else { return }
        throw StoredRefusal(.overAllowance, [name, "\(most)"]).error
    }

    /// The most that the children of one request add to `Board.Bytes.children`.
    private var largestCall: Int { limits.postBytes + limits.stepsAtOnce * StateCost.job }

    /// The cost of the new jobs, and what the details and hooks of replaced ones grow by.
    private func growth(_ jobs: [NewJob], _ steps: [PostStep], cost: (NewJob) -> Int) -> Int {
        var bytes = 0
        for (step, job) in zip(steps, jobs) {
            switch step {
            case .new: bytes += cost(job)
            case .replace(let slot):
                let old = slots.detailsBytes(of: slot) + (slots[slot].workflow?.cost ?? 0)
                bytes += max(0, job.replacingBytes - old)
            case .amend: if job.onConflict == .replace { bytes += job.replacingBytes }
            case .known, .same, .gone, .delay: break
            }
        }
        return bytes
    }
}

extension NewJob {
    fileprivate var replacingBytes: Int { details.count + (workflow?.cost ?? 0) }
}
