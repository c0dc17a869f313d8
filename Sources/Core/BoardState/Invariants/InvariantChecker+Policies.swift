extension InvariantChecker {
    /// Checks what was set for boards, the sums over it, and the keys that are held until a certain time.
    func checkPolicies() throws(BrokenInvariant) {
        var sums = PolicyTotals()
        var positions: Set<UInt64> = []
        var pauses: Set<UInt64> = []
        var keyed = Array(repeating: 0, count: boards.count)
        var bytes = 0
        var isFree = true
        machine.timedKeys.order.forEach { key in
            keyed[key.board.offset] += 1
            bytes += key.cost
            isFree = isFree && machine.keys[key.board, key.key] == nil && machine.timedKeys.find(key.key, on: key.board) == key
        }
        try require(isFree, "a key is held twice")
        try require(bytes == machine.timedKeys.bytes, "the bytes of the keys differ from a recount")
        for index in boards.indices {
            let board = boards[index]
            try require(
                board.timedKeys == keyed[index.offset], "board \(board.name): the number of its keys differs from a recount")
            try check(board)
            if isWhole { try checkMemory(of: board) }
            guard let policy = board.policy else { continue }
            sums.count(policy, 1, machine.limits)
            try require(positions.insert(policy.values.position).inserted, "two boards got their policy with one event")
            for pause in policy.values.pauses { try require(pauses.insert(pause.position).inserted, "two pauses are one") }
        }
        try require(sums == boards.policies, "the sums over what is set for boards differ from a recount")
    }

    /// Checks that the board has what its policy asks for, and nothing else.
    private func check(_ board: Board) throws(BrokenInvariant) {
        let policy = board.policy
        try require(!(policy?.values.isEmpty ?? false), "board \(board.name) has a policy that says nothing")
        try require(
            (policy?.values.hasOwnMemory ?? false) == board.completed.isOwn, "board \(board.name): memory and policy differ")
        try require(
            (policy?.unclaimableNames.isEmpty ?? true) == (board.unpaused == nil), "board \(board.name): index and pauses differ")
        let keepsForGood = policy?.settings.trashedMilliseconds == nil
        try require(board.cleanup.sweep == nil || !keepsForGood, "board \(board.name) looks for old trash that it keeps")
        try require(
            board.cleanup.sweep != nil || keepsForGood || board.counts.trashed == 0,
            "board \(board.name) does not look for old trash")
    }

    /// Checks that the board forgets complete jobs when it must.
    private func checkMemory(of board: Board) throws(BrokenInvariant) {
        let memory = board.completed
        guard let policy = board.policy, memory.isOwn, memory.count > 0 else {
            return try require(board.cleanup.memoryEnd == nil, "board \(board.name) has nothing to forget, and a timer for it")
        }
        let mustForget = memory.isOver(machine.limits.memory(of: policy.settings)) || policy.settings.completeMilliseconds != nil
        try require((board.cleanup.memoryEnd != nil) == mustForget, "board \(board.name) forgets its complete jobs too late")
    }

    /// The timers that boards and their keys must have.
    var expectedBoardTimers: [Timer] {
        var expected: [Timer] = []
        machine.timedKeys.order.forEach { expected.append($0.timer) }
        expected += groups.names.all.compactMap { machine.timer(ofGroup: $0.index) }
        for board in boards.indices {
            expected += boards[board].policy?.values.pauses.compactMap { machine.timer(of: $0, on: board) } ?? []
            expected += groups.shared[board]?.numbers.compactMap { machine.timer(ofSharedLimit: $0, on: board) } ?? []
            if let end = boards[board].cleanup.memoryEnd { expected.append(machine.timer(.memory, end, ofBoard: board)) }
            if let sweep = boards[board].cleanup.sweep { expected.append(machine.timer(.trash, sweep.due, ofBoard: board)) }
        }
        return expected
    }
}
