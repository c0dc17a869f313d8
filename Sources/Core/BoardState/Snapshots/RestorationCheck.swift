/// A check of a machine's parts that takes little memory: whether `BoardRestorer` could restore a machine from them, and which.
///
/// The boards, their settings and the sessions that own claims are restored first, and stay. Jobs, sessions that number
/// requests and idempotency keys come in pages: each page is restored together with the former, inspected like a whole machine,
/// hashed, and dropped. The fingerprint at the end is that of the whole machine.
///
/// So this finds what restoring would find, with one exception: it does not notice that jobs of different pages have the same id,
/// fence or key, or that all of them together exceed a limit.
struct RestorationCheck: Sendable {
    let pageBytes: Int
    /// What all pages have in common; nil until the first page begins.
    fileprivate(set) var common: BoardMachine?
    fileprivate(set) var hash = Fingerprint()
    /// The accounted size of the pages that were dropped, without what all have in common.
    fileprivate(set) var earlierBytes = 0

    init(pageBytes: Int) { self.pageBytes = pageBytes }
}

extension BoardRestorer {
    /// To be called before anything is added that belongs to a page. Ends the current page if it is full.
    mutating func beginPartOfPage() throws(BrokenInvariant) {
        guard check != nil else { return }
        guard let common = check?.common else {
            check?.common = machine
            return
        }
        // Each page costs as much as what all have in common, so it should not be much smaller.
        let isFull = machine.accountedBytes - common.accountedBytes >= max(check?.pageBytes ?? 0, common.accountedBytes)
        if isFull { try endPage(common) }
    }

    private mutating func endPage(_ common: BoardMachine) throws(BrokenInvariant) {
        try InvariantChecker(machine, isWhole: false).check()
        check?.hash.add(machine)
        check?.earlierBytes += machine.accountedBytes - common.accountedBytes
        machine = common
    }

    /// Ends the check. Returns the fingerprint of the machine that can be restored from the parts.
    package mutating func finishCheck() throws(BrokenInvariant) -> UInt64 {
        let common = check?.common ?? machine
        try endPage(common)
        guard let check else { throw BrokenInvariant("the parts were to be restored, and not only to be checked") }
        let bytes = common.accountedBytes + check.earlierBytes
        try require(bytes == accountedBytes, "the size of the state differs from its counters")
        for (index, board) in common.boards.enumerated() {
            try require(!check.hash.whole(board, at: index).isEmpty, "board \(board.name) is empty and was not dropped")
        }
        try requireFlowInOrder(of: common)
        return check.hash.value(of: common, accountedBytes: bytes)
    }
}
