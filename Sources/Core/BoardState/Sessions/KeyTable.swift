/// Idempotency keys of one kind with their outcomes, oldest first.
///
/// A key is kept for a day of log time. If there are too many, the oldest are forgotten earlier, but none that is younger than a
/// quarter of an hour: requests with new keys are refused instead (`hasCapacity`).
struct KeyTable: Sendable {
    private var entries = PagedQueue<SavedKey>()
    private var numbers = SplitDictionary<IdempotencyKey.Name, Int>()
    /// The accounted size of all entries.
    private(set) var bytes = 0
    /// The accounted size of the entries, by `SavedKey.board`.
    private(set) var bytesByBoard: [UInt32: Int] = [:]

    var count: Int { entries.count }
    var isEmpty: Bool { entries.count == 0 }

    /// The entry at this place in the order, from 0.
    subscript(offset: Int) -> SavedKey { entries[entries.start + offset] }

    subscript(name: IdempotencyKey.Name) -> SavedKey? { numbers[name].map { entries[$0] } }

    /// Whether the outcome of a request with this many jobs can be kept without forgetting a key too early. Looks at no more
    /// entries than would have to be forgotten for it. `each`: the accounted size of a further job.
    func hasCapacity(jobs: Int, each: Int, at now: JobTimestamp, _ limits: BoardLimits) -> Bool {
        var left = count + 1
        var bytes = bytes + StateCost.idempotencyKey + max(0, jobs - 1) * each
        var next = entries.start
        while left > limits.idempotencyKeys || bytes > limits.idempotencyBytes {
            guard next < entries.end else { return false }
            let entry = entries[next]
            guard entry.applied.adding(milliseconds: limits.idempotencyMilliseconds.lowerBound) <= now else { return false }
            left = left - 1
            bytes = bytes - entry.cost
            next = next + 1
        }
        return true
    }

    /// Precondition: the name is new. Young keys stay, also if they are beyond the limits.
    mutating func keep(_ key: SavedKey, _ limits: BoardLimits) {
        append(key)
        while count > limits.idempotencyKeys || bytes > limits.idempotencyBytes,
            key.board == 0
                || entries[entries.start].applied.adding(milliseconds: limits.idempotencyMilliseconds.lowerBound) <= key.applied
        {
            forgetFirst()
        }
    }

    mutating func append(_ entry: SavedKey) {
        numbers[entry.name] = entries.end
        bytes += entry.cost
        if entry.board != 0 { bytesByBoard[entry.board, default: 0] += entry.cost }
        entries.append(entry)
    }

    /// Forgets the keys whose time is over, at most `most`.
    mutating func forgetOld(at now: JobTimestamp, _ limits: BoardLimits, most: Int) {
        for _ in 0..<most {
            guard !isEmpty else { return }
            let end = entries[entries.start].applied.adding(milliseconds: limits.idempotencyMilliseconds.upperBound)
            guard end <= now else { return }
            forgetFirst()
        }
    }

    private mutating func forgetFirst() {
        let first = entries[entries.start]
        numbers[first.name] = nil
        bytes -= first.cost
        if let own = bytesByBoard[first.board] { bytesByBoard[first.board] = own == first.cost ? nil : own - first.cost }
        entries.removeFirst()
    }

    /// Throws if index, order or counts are wrong.
    func check(at now: JobTimestamp, most: (keys: Int, bytes: Int)) throws(BrokenInvariant) {
        try require(numbers.count == count, "idempotency keys and their index differ in number")
        try require(count <= most.keys && bytes <= most.bytes, "too many idempotency keys are kept")
        var sum = 0
        var last = JobTimestamp(milliseconds: .min)
        for number in entries.start..<entries.end {
            let entry = entries[number]
            try require(numbers[entry.name] == number, "an idempotency key is not found")
            try require(entry.applied >= last && entry.applied <= now, "an idempotency key is out of order")
            try require(!entry.outcome.isRefusal, "an idempotency key is kept for a refusal")
            sum = sum + entry.cost
            last = entry.applied
        }
        try require(sum == bytes, "the bytes of the idempotency keys differ from a recount")
    }
}

extension SavedKey {
    /// The accounted size.
    fileprivate var cost: Int { StateCost.idempotencyKey + outcome.cost - StateCost.retained }
}
