/// The sums over the complete jobs of all boards without a memory of their own, and which of these boards must forget one first.
struct SharedRetention: Sendable {
    /// A board's place in an order: the one that holds the most first, and of equals the one with the oldest job.
    struct Share: Sendable, Comparable {
        let amount: Int
        let oldest: UInt64
        let board: BoardIndex

        static func < (left: Share, right: Share) -> Bool {
            (right.amount, left.oldest, left.board) < (left.amount, right.oldest, right.board)
        }
    }

    /// Behind a reference, since the machine is copied often.
    private struct Orders {
        var byJobs = SortedPages<Share>()
        var byBytes = SortedPages<Share>()
        var listed: [BoardIndex: (jobs: Share, bytes: Share)] = [:]
    }

    var count = 0
    var bytes = 0
    /// The boards whose places are out of date. The orders are rarely needed, since mostly one board holds more than half.
    var changed: [BoardIndex] = []
    private var orders: ContiguousArray<Orders> = [Orders()]

    func isOver(_ limits: CompletedLimits) -> Bool { count > limits.jobs || bytes > limits.bytes }

    func first(byJobs: Bool) -> BoardIndex? { (byJobs ? orders[0].byJobs.first : orders[0].byBytes.first)?.board }

    /// `memory`: nil if the board takes no part. `byAge`: its amounts don't count.
    mutating func list(_ board: BoardIndex, _ memory: CompletedMemory?, byAge: Bool) {
        if let old = orders[0].listed.removeValue(forKey: board) {
            orders[0].byJobs.remove(old.jobs)
            orders[0].byBytes.remove(old.bytes)
        }
        guard let memory, let oldest = memory.entries.first?.consumed else { return }
        let jobs = Share(amount: byAge ? 0 : memory.count, oldest: oldest, board: board)
        let bytes = Share(amount: byAge ? 0 : memory.bytes, oldest: oldest, board: board)
        orders[0].listed[board] = (jobs, bytes)
        orders[0].byJobs.insert(jobs)
        orders[0].byBytes.insert(bytes)
    }
}

extension BoardMachine {
    /// The board that must forget a job, since the boards together are over the shared limits. `likely`: a board to try first.
    mutating func boardWithLargestShare(likely: BoardIndex) -> BoardIndex {
        let byJobs = completed.count > limits.completedJobs
        let (own, all) =
            byJobs
            ? (boards[likely].completed.count, completed.count) : (boards[likely].completed.bytes, completed.bytes)
        if own == all || own > all / 2 && format.has(.storedResults) { return likely }
        listSharedChanges()
        guard let board = completed.first(byJobs: byJobs) else { fatalError("no complete job is remembered") }
        return board
    }

    @inline(__always)
    mutating func noteSharedChange(of board: BoardIndex) {
        guard !boards[board].completed.isChanged else { return }
        // Boards that are dropped and created again would be listed without end.
        if completed.changed.count >= 1024 { listSharedChanges() }
        boards[board].completed.isChanged = true
        completed.changed.append(board)
    }

    private mutating func listSharedChanges() {
        while let board = completed.changed.popLast() {
            boards[board].completed.isChanged = false
            let memory = boards[board].completed
            completed.list(board, memory.isOwn ? nil : memory, byAge: !format.has(.storedResults))
        }
    }

    /// All complete jobs in the order of a snapshot: those under the shared limits by age; then by board those in its own memory;
    /// then by board the pinned ones.
    var rememberedInOrder: [CompletedMemory] {
        let sorted = boards.filter { $0.completed.count + $0.pinned.count > 0 }.sorted { $0.name < $1.name }
        var shared = CompletedMemory()
        for entry in sorted.filter({ !$0.completed.isOwn }).flatMap(\.completed.entries.all).sorted() { shared.insert(entry) }
        return [shared] + sorted.map(\.completed).filter(\.isOwn) + sorted.map(\.pinned)
    }
}
