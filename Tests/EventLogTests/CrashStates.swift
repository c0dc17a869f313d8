import DiskSimulation

/// All combinations of one element from each list or, if there are too many, a random selection.
private struct CrashStates {
    private let choices: [[Fate]]
    private var digits: [Int]
    private var isDone = false

    init(_ choices: [[Fate]]) {
        self.choices = choices
        digits = choices.map { _ in 0 }
    }

    func isExhaustive(bound: Int) -> Bool {
        var count = 1
        for choice in choices {
            count *= choice.count
            if count > bound { return false }
        }
        return true
    }

    mutating func next(_ random: inout SeededRandom, bound: Int) -> [Fate]? {
        guard !isDone else { return nil }
        guard isExhaustive(bound: bound) else {
            // Prefer states in which at most one change differs from the others, since those find most errors.
            switch random.below(4) {
            case 0:
                let odd = random.below(choices.count)
                return choices.enumerated().map { $0 == odd ? $1[random.below($1.count)] : $1[min(1, $1.count - 1)] }
            case 1:
                let odd = random.below(choices.count)
                return choices.enumerated().map { $0 == odd ? $1[random.below($1.count)] : $1[0] }
            default: return choices.map { $0[random.below($0.count)] }
            }
        }
        let chosen = zip(choices, digits).map { $0[$1] }
        var offset = 0
        while offset < digits.count {
            digits[offset] += 1
            if digits[offset] < choices[offset].count { break }
            digits[offset] = 0
            offset += 1
        }
        isDone = offset == digits.count
        return chosen
    }
}

extension SimulatedDisk {
    /// Shows `check` a copy in each state that a power loss can leave now, with the state's number.
    func visitCrashStates(
        atMost bound: Int, _ random: inout SeededRandom, check: (SimulatedDisk, Int) throws -> Void
    ) throws -> (states: Int, isExhaustive: Bool) {
        var choices: [[Fate]] = []
        copy().crash { unsynced in
            choices.append(Self.fates(unsynced, &random))
            return .old
        }
        var states = CrashStates(choices)
        var count = 0
        while count < bound, let fates = states.next(&random, bound: bound) {
            let disk = copy()
            var rest = fates[...]
            // If the file has not grown, there are fewer sectors to decide on.
            disk.crash { unsynced in
                let fate = rest.popFirst() ?? .old
                if case .garbage(let bytes) = fate, case .sector(let old, _) = unsynced {
                    return .garbage(Array(bytes.prefix(old.count)))
                }
                return fate
            }
            try check(disk, count)
            count += 1
        }
        return (count, states.isExhaustive(bound: bound))
    }

    /// The possible outcomes of a change, without those that make no difference.
    private static func fates(_ unsynced: Unsynced, _ random: inout SeededRandom) -> [Fate] {
        guard case .sector(let old, let new) = unsynced else { return [.old, .new] }
        let garbage = Fate.garbage(random.bytes(512))
        return old == new ? [.old, garbage] : [.old, .new, garbage]
    }
}
