/// The groups of all boards, and the indexes by which claims find them. `Docs/Design/Flow.md` explains the indexes.
struct GroupTable: Sendable {
    /// This many queues of a group leave `byName` while it is closed. Claims by name skip the others.
    static var hiddenQueues: Int { 16 }
    private static var jobsPerPage: Int { 256 }

    private var records = Pages<Group>()
    private var free: [GroupIndex] = []
    /// The group of each job and the hash of the job's name, by slot, to save searches and hashing. A page is empty until one of
    /// its slots gets a job with a group.
    private var ofJobs: [[(group: GroupIndex, nameHash: UInt32)]] = []
    private var indexes = SplitDictionary<GroupKey, GroupIndex>()
    private(set) var names = SortedPages<SortedName>()
    /// The accounted size.
    private(set) var bytes = 0
    /// Exactly the groups from which a claim of any name can get a job, unless a shared limit is in the way.
    private var open = SortedPages<GroupTurn>()
    /// The queues that are not in their group's record.
    private var otherQueues = SplitDictionary<GroupQueue.Key, GroupQueue>()
    /// For each board and job name, at least the groups from which a claim of that name can get a job.
    private var byName = SplitDictionary<BoardKey, SortedPages<GroupTurn>>()
    /// For the boards on which a job was claimed while they had groups.
    private var clocks: [BoardIndex: GroupClock] = [:]
    /// The turn of the group whose job is being changed. Nil between commands.
    private var keptTurn: GroupTurn?
    /// For the boards that have any.
    var shared: [BoardIndex: SharedGroupLimits] = [:]

    var count: Int { names.count }

    private(set) subscript(index: GroupIndex) -> Group {
        @inline(__always) get { records[index.offset] }
        @inline(__always) _modify { yield &records[index.offset] }
    }

    func find(_ name: String, on board: BoardIndex) -> GroupIndex? { indexes[GroupKey(board: board, name: name)] }

    mutating func add(_ group: Group) -> GroupIndex {
        let index = free.popLast() ?? GroupIndex(records.count)
        if index.offset < records.count { self[index] = group } else { records.append(group) }
        indexes[GroupKey(board: group.board, name: group.name)] = index
        names.insert(SortedName(board: group.board, name: group.name, index: index))
        bytes += group.cost
        if !shared.isEmpty { self[index].limits.sharedLimit = shared[group.board]?.innermost(for: group.name) ?? 0 }
        return index
    }

    /// `isLast`: its board has no other group.
    mutating func remove(_ index: GroupIndex, isLast: Bool) {
        let group = self[index]
        indexes[GroupKey(board: group.board, name: group.name)] = nil
        names.remove(SortedName(board: group.board, name: group.name))
        bytes -= group.cost
        self[index] = .vacant
        free.append(index)
        guard isLast else { return }
        clocks[group.board] = nil
        shared[group.board]?.resetClocks()
    }

    mutating func setRule(_ rule: Group.Rule?, of index: GroupIndex) { self[index].limits.rule = rule }

    mutating func setPause(_ pause: GroupPause?, of index: GroupIndex) {
        bytes -= self[index].cost
        self[index].limits.pause = pause
        bytes += self[index].cost
    }

    mutating func updatePace(of index: GroupIndex, at now: JobTimestamp, countingClaim: Bool) {
        let rates = self[index].rates
        if countingClaim { self[index].limits.pace.count(claimAt: now, rates) }
        self[index].limits.pace.update(at: now, rates)
    }

    /// `updatePace` must follow.
    mutating func refundClaim(of index: GroupIndex, at time: JobTimestamp, now: JobTimestamp) {
        let rates = self[index].rates
        self[index].limits.pace.refund(claimAt: time, now: now, rates)
    }

    // MARK: Jobs

    /// The group of a job that has one, and is on a board or in the trash.
    func index(ofJob slot: Slot) -> GroupIndex { ofJobs[slot.offset / Self.jobsPerPage][slot.offset % Self.jobsPerPage].group }

    func nameHash(ofJob slot: Slot) -> UInt32 { ofJobs[slot.offset / Self.jobsPerPage][slot.offset % Self.jobsPerPage].nameHash }

    /// The oldest job of a `fifo` group, if this job of that group has to wait for it.
    func jobAhead(of slot: Slot, in slots: borrowing JobSlots) -> Slot? {
        let index = index(ofJob: slot)
        guard self[index].isFIFO, !slots[slot].isGroupInherited else { return nil }
        return (self[index].unclaimed?.first(.normal)?.slot).flatMap { $0 == slot ? nil : $0 }
    }

    mutating func assign(job slot: Slot, named name: String, to index: GroupIndex) {
        let (page, offset) = slot.offset.quotientAndRemainder(dividingBy: Self.jobsPerPage)
        if page >= ofJobs.count { ofJobs += repeatElement([], count: page + 1 - ofJobs.count) }
        if ofJobs[page].isEmpty { ofJobs[page] = Array(repeating: (.nowhere, 0), count: Self.jobsPerPage) }
        ofJobs[page][offset] = (index, HashedText(name).hash)
    }

    /// Follows a job's change of state. `old` is nil for a new job, `new` for one that is purged.
    mutating func move(job slot: Slot, inLineAt position: UInt64, isInherited: Bool, from old: JobState?, to new: JobState?) {
        let index = index(ofJob: slot)
        let entry = NamedEntry(position: position, slot: slot, priority: .normal)
        if old == .claimed { self[index].claimed.remove(entry) }
        if new == .claimed { self[index].claimed.insert(entry) }
        guard !isInherited else {
            self[index].inherited.count(old, -1)
            return self[index].inherited.count(new, 1)
        }
        if old == .unclaimed { self[index].unclaimed.remove(entry) }
        if new == .unclaimed { self[index].unclaimed.insert(entry) }
        self[index].trashed += (new == .trashed ? 1 : 0) - (old == .trashed ? 1 : 0)
    }

    // MARK: Shared limits

    mutating func addSharedLimit(_ limit: SharedGroupLimit, on board: BoardIndex) -> SharedGroupLimits.Number {
        bytes += StateCost.sharedLimit
        return shared[board, default: SharedGroupLimits()].add(limit)
    }

    mutating func removeSharedLimit(_ number: SharedGroupLimits.Number, on board: BoardIndex) {
        bytes -= StateCost.sharedLimit
        shared[board]?.remove(number)
        if shared[board]?.numbers.isEmpty == true { shared[board] = nil }
    }

    /// Puts a group under another shared limit, where it lines up afresh. `queues`: all that it has.
    mutating func move(_ index: GroupIndex, under number: SharedGroupLimits.Number, queues: [GroupQueue.Key]) {
        let listed = self[index].listed
        for priority in JobPriority.allCases { setOpen(index, priority, false) }
        countUnderSharedLimit(index, -1)
        self[index].limits.sharedLimit = number
        countUnderSharedLimit(index, 1)
        for priority in JobPriority.allCases where self[index].passes[Int(priority.rawValue)] != 0 {
            setPass(of: index, priority, to: firstPass(of: index, priority))
            setOpen(index, priority, listed & 1 << priority.rawValue != 0)
        }
        for key in queues where queue(key)?.listing != nil { list(key, as: self[index].turn(key.priority, index: index)) }
    }

    private mutating func countUnderSharedLimit(_ index: GroupIndex, _ sign: Int) {
        let board = self[index].board
        let number = self[index].limits.sharedLimit
        let claimed = self[index].claimed?.count ?? 0
        let offered = self[index].offered
        shared[board]?.countClaims(sign * claimed, under: number)
        shared[board]?.countOffered(sign * offered, under: number)
    }

    /// Whether the group, and the shared limits above it, allow a claim.
    func admits(_ index: GroupIndex) -> Bool {
        self[index].isOpen
            && (self[index].limits.sharedLimit == 0 || shared[self[index].board]?.isOpen(self[index].limits.sharedLimit) == true)
    }

    // MARK: Queues

    func queue(_ key: GroupQueue.Key) -> GroupQueue? {
        self[key.group].queueKey == key ? self[key.group].queue : otherQueues[key]
    }

    /// Adds a job that has become ready to its queue, or removes one that no longer is.
    mutating func updateQueue(_ key: GroupQueue.Key, _ entry: NamedEntry, isReady: Bool) {
        var old: NamedEntry? = nil
        var new: NamedEntry? = nil
        changeQueue(key) { queue in
            old = queue.jobs?.first(key.priority)
            if isReady { queue.jobs.insert(entry) } else { queue.jobs.remove(entry) }
            new = queue.jobs?.first(key.priority)
        }
        self[key.group].ready += isReady ? 1 : -1
        guard new != old else { return }
        if let new { self[key.group].heads.insert(new) }
        if let old { self[key.group].heads.remove(old) }
        startOrEndTurns(of: key.group, key.priority)
        if new == nil {
            removeQueue(key)
        } else if self[key.group].heads?.count ?? 0 > Self.hiddenQueues {
            setListed(key, true)
        }
    }

    /// To be called first, for a job that has inherited its group.
    mutating func updateInherited(_ key: GroupQueue.Key, _ entry: NamedEntry, isReady: Bool) {
        let old = queue(key)?.inherited?.first(key.priority)
        changeQueue(key) { if isReady { $0.inherited.insert(entry) } else { $0.inherited.remove(entry) } }
        let new = queue(key)?.inherited?.first(key.priority)
        self[key.group].inherited.ready += isReady ? 1 : -1
        guard new != old else { return }
        if let new { self[key.group].inherited.heads.insert(new) }
        if let old { self[key.group].inherited.heads.remove(old) }
    }

    /// Changes a queue, which is created if there is none.
    private mutating func changeQueue(_ key: GroupQueue.Key, _ change: (inout GroupQueue) -> Void) {
        if self[key.group].queueKey == nil, otherQueues[key] == nil { self[key.group].queueKey = key }
        if self[key.group].queueKey == key {
            change(&self[key.group].queue)
        } else {
            change(&otherQueues[key, default: GroupQueue()])
        }
    }

    /// Precondition: the queue has no jobs.
    private mutating func removeQueue(_ key: GroupQueue.Key) {
        list(key, as: nil)
        if self[key.group].queueKey == key { self[key.group].queueKey = nil } else { otherQueues[key] = nil }
    }

    // MARK: Turns

    func clock(of board: BoardIndex) -> GroupClock? { clocks[board] }

    /// For a board that is restored from a snapshot.
    mutating func setClock(_ clock: GroupClock, of board: BoardIndex) { clocks[board] = clock }

    /// Until `releaseTurn`, the group keeps its turn even if it has no ready job for a moment.
    mutating func keepTurn(of index: GroupIndex, _ priority: JobPriority) { keptTurn = self[index].turn(priority, index: index) }

    mutating func releaseTurn() { keptTurn = nil }

    /// Counts the claim of a job of a group, or if `index` is nil, of one without a group.
    mutating func charge(_ index: GroupIndex?, on board: BoardIndex, _ priority: JobPriority) {
        let lane = Int(priority.rawValue)
        var clock = clocks[board] ?? GroupClock()
        if let index {
            let pass = self[index].passes[lane]
            let stride = self[index].stride
            let number = self[index].limits.sharedLimit
            let next = number == 0 ? nil : shared[board]?[number].serve(pass, priority, stride: stride, board: &clock)
            setPass(of: index, priority, to: next ?? clock.serve(pass, priority, stride: stride))
        } else {
            let pass = clock.serve(clock.ungrouped[lane], priority, stride: GroupTurn.fullStride)
            clock.ungrouped[lane] = pass
        }
        clocks[board] = clock
    }

    /// A turn's pass in the virtual time of its board.
    func boardPass(of turn: GroupTurn) -> UInt64 {
        guard turn.sharedLimit != 0, let lag = shared[turn.board]?[turn.sharedLimit].lag else { return turn.pass }
        return turn.pass &+ lag[Int(turn.priority.rawValue)]
    }

    /// For turns of the same board and priority.
    func goesFirst(_ one: GroupTurn, _ other: GroupTurn) -> Bool {
        (boardPass(of: one), one.serial) < (boardPass(of: other), other.serial)
    }

    /// A group that becomes busy goes behind those that wait for their turn, and before those that have just had it.
    private func firstPass(of index: GroupIndex, _ priority: JobPriority) -> UInt64 {
        let number = self[index].limits.sharedLimit
        let now = number == 0 ? clocks[self[index].board]?.now : shared[self[index].board]?[number].clock
        return (now?[Int(priority.rawValue)] ?? 0) &+ self[index].stride - 1
    }

    private mutating func startOrEndTurns(of index: GroupIndex, _ priority: JobPriority) {
        let lane = Int(priority.rawValue)
        if self[index].heads?.first(priority) == nil {
            setPass(of: index, priority, to: 0)
        } else if self[index].passes[lane] == 0 {
            let kept = keptTurn.flatMap { $0.group == index && $0.priority == priority ? $0.pass : nil }
            setPass(of: index, priority, to: kept ?? firstPass(of: index, priority))
        }
    }

    /// Closes the group, so `BoardMachine.offer` must follow.
    private mutating func setPass(of index: GroupIndex, _ priority: JobPriority, to pass: UInt64) {
        setOpen(index, priority, false)
        self[index].passes[Int(priority.rawValue)] = pass
    }

    // MARK: The indexes for claims

    /// The earliest of the turns that `pick` finds: one outside all shared limits, and one under each that allows a claim.
    @inline(__always)
    func earliestTurn(on board: BoardIndex, _ priority: JobPriority, _ pick: (_ least: GroupTurn) -> GroupTurn?) -> GroupTurn? {
        var best = pick(GroupTurn(board: board, priority: priority))
        guard !shared.isEmpty, let limits = shared[board] else { return best }
        for number in limits.numbers where limits.isOpen(number) {
            guard let turn = pick(GroupTurn(board: board, priority: priority, sharedLimit: number)) else { continue }
            if best.map({ goesFirst(turn, $0) }) ?? true { best = turn }
        }
        return best
    }

    /// The first turn like `least` that meets a condition: of the open groups, or with a name, of those that are listed under it.
    func firstTurn(like least: GroupTurn, named name: String?, where fits: (GroupTurn) -> Bool) -> GroupTurn? {
        guard let name else { return open.first(like: least, where: fits) }
        return byName[BoardKey(board: least.board, key: name)]?.first(like: least, where: fits)
    }

    mutating func setOpen(_ index: GroupIndex, _ priority: JobPriority, _ isOpen: Bool) {
        let bit: UInt8 = 1 << priority.rawValue
        guard (self[index].listed & bit != 0) != isOpen else { return }
        let turn = self[index].turn(priority, index: index)
        if isOpen { open.insert(turn) } else { open.remove(turn) }
        self[index].listed ^= bit
    }

    /// Counts again how many of the group's jobs claims may get.
    mutating func updateOffered(of index: GroupIndex) {
        let step = self[index].offerable - self[index].offered
        self[index].offered += step
        let number = self[index].limits.sharedLimit
        if number != 0, step != 0, case let board = self[index].board { shared[board]?.countOffered(step, under: number) }
    }

    mutating func setListed(_ key: GroupQueue.Key, _ isListed: Bool) {
        guard (queue(key)?.listing != nil) != isListed else { return }
        list(key, as: isListed ? self[key.group].turn(key.priority, index: key.group) : nil)
    }

    /// Gives an entry of `byName` its group's current pass. False if it had that already.
    mutating func refresh(_ turn: GroupTurn, named name: String) -> Bool {
        let current = self[turn.group].turn(turn.priority, index: turn.group)
        guard current != turn else { return false }
        list(GroupQueue.Key(hashedName: HashedText(name), group: turn.group, priority: turn.priority), as: current)
        return true
    }

    /// Replaces a queue's entry in `byName`.
    private mutating func list(_ key: GroupQueue.Key, as turn: GroupTurn?) {
        let old = queue(key)?.listing
        guard let board = (turn ?? old)?.board else { return }
        Self.replace(old, by: turn, in: &byName[BoardKey(board: board, hashed: key.hashedName)])
        changeQueue(key) { $0.listing = turn }
    }

    private static func replace(_ old: GroupTurn?, by new: GroupTurn?, in turns: inout SortedPages<GroupTurn>?) {
        if let old { turns?.remove(old) }
        if let new {
            if turns == nil { turns = SortedPages() }
            turns?.insert(new)
        } else if turns?.isEmpty == true {
            turns = nil
        }
    }

    /// Compares the indexes with what the jobs say: the turns of the open groups, and the number of listed queues.
    func check(open expected: [GroupTurn], listings: Int) throws(BrokenInvariant) {
        try require(open.all == expected.sorted(), "the open groups differ from those that have a job to claim")
        let queues = otherQueues.count + records.count { $0.queueKey != nil }
        var listed = 0
        byName.forEach { listed += $1.count }
        let heads = records.reduce(0) { $0 + ($1.heads?.count ?? 0) }
        try require(queues == heads && listed == listings, "the queues of the groups differ from a recount")
    }
}
