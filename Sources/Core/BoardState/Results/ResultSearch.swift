/// A leader's search for results that can move to the archive. It goes on where it has stopped, so that it doesn't pass the
/// results that have moved again and again.
package struct ResultSearch: Sendable {
    package struct Wanted: Sendable {
        package let bytes: Int
        /// Smaller results stay, and so do those of boards whose complete jobs take less than `leastOfBoard`.
        package let leastOfResult: Int
        package let leastOfBoard: Int

        package init(bytes: Int, leastOfResult: Int, leastOfBoard: Int) {
            self.bytes = bytes
            self.leastOfResult = leastOfResult
            self.leastOfBoard = leastOfBoard
        }
    }

    package struct Found: Sendable {
        package var jobs: [JobLink] = []
        /// No job is left to look at.
        package var isExhausted = false
    }

    /// For each board, the CONSUMED event of the last job that was looked at. Never iterated.
    private var examined: [String: UInt64] = [:]

    package init() {}

    /// Takes the boards with the most complete jobs first, and of each the oldest results. Looks at up to `pageScan` jobs.
    /// `archived`: the positions whose jobs the archive has.
    package mutating func next(_ wanted: Wanted, in machine: BoardMachine, archived: RangeSet<UInt64>) -> Found {
        var found = Found()
        var bytes = 0
        var looks = machine.limits.pageScan
        for board in boards(withAtLeast: wanted.leastOfBoard, in: machine) {
            let name = machine.boards[board].name
            let entries = machine.boards[board].completed.entries
            var last = CompletedMemory.Entry(consumed: examined[name] ?? 0, slot: .nowhere, cost: 0)
            defer { examined[name] = last.consumed }
            for entry in entries.elements(from: entries.location(after: last)) {
                guard bytes < wanted.bytes, looks > 0, found.jobs.count < BoardLimits.movedResults else { return found }
                last = entry
                looks -= 1
                guard archived.contains(entry.consumed), case let size = machine.movableBytes(of: entry.slot),
                    size >= max(1, wanted.leastOfResult)
                else { continue }
                let job = machine.slots[entry.slot]
                found.jobs.append(JobLink(board: name, id: job.id, position: job.position))
                bytes += size
            }
        }
        found.isExhausted = true
        return found
    }

    /// The boards with jobs that the search has not looked at yet.
    private func boards(withAtLeast bytes: Int, in machine: BoardMachine) -> [BoardIndex] {
        let boards = machine.boards
        let open = boards.indices.filter { board in
            boards[board].completed.bytes >= bytes
                && boards[board].completed.entries.last?.consumed ?? 0 > examined[boards[board].name] ?? 0
        }
        return open.sorted { boards[$0].completed.bytes > boards[$1].completed.bytes }
    }
}
