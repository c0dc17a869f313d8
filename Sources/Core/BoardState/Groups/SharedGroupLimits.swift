/// The shared limits of one board. Patterns nest, so each group lies directly under one of them at most, and each of them under
/// one other.
struct SharedGroupLimits: Sendable {
    /// Identifies a limit on this node. 0 stands for none.
    typealias Number = UInt8

    /// What follows from the patterns and the jobs.
    struct Counts: Sendable, Equatable {
        var outer: Number = 0
        /// The claimed jobs directly under it, and those under inner limits too.
        var ownClaimed = 0
        var claimed = 0
        /// The sum of `Group.offered` directly under it.
        var offered = 0
    }

    /// By number, from 1. Unused numbers have outdated entries.
    private var limits: [SharedGroupLimit] = []
    private var counts: [Counts] = []
    /// The numbers in use, by the text of their patterns, and so outer limits before their inner ones.
    private(set) var numbers: [Number] = []
    /// The limit with the pattern `*`, which also binds the jobs without a group.
    private(set) var wholeBoard: Number = 0

    subscript(number: Number) -> SharedGroupLimit {
        _read { yield limits[Int(number) - 1] }
        _modify { yield &limits[Int(number) - 1] }
    }

    func counts(of number: Number) -> Counts { counts[Int(number) - 1] }

    func find(_ pattern: String) -> Number? { numbers.first { self[$0].rule.pattern.hasSameBytes(as: pattern) } }

    /// The limit that a group lies directly under.
    func innermost(for group: String) -> Number { numbers.last { self[$0].rule.covers(group) } ?? 0 }

    /// A limit, and those around it.
    func chain(from number: Number) -> UnfoldSequence<Number, Number> {
        sequence(state: number) { next in
            guard next != 0 else { return nil }
            defer { next = counts(of: next).outer }
            return next
        }
    }

    // MARK: What they allow

    func freeSlots(of number: Number) -> Int { self[number].rule.policy.running.map { $0 - counts(of: number).claimed } ?? .max }

    /// Whether this limit alone allows a claim.
    func hasRoom(_ number: Number) -> Bool { !self[number].pace.spacing.isBlocked && freeSlots(of: number) > 0 }

    /// Whether this limit and those around it do.
    func isOpen(_ number: Number) -> Bool { number == 0 || hasRoom(number) && isOpen(counts(of: number).outer) }

    /// How many of the jobs that the board would otherwise offer can't be claimed now; a lower bound if there is a rate.
    func heldBack(of offered: Int) -> Int {
        var waiting = counts.map(\.offered)
        if wholeBoard != 0 { waiting[Int(wholeBoard) - 1] += numbers.reduce(offered) { $0 - counts(of: $1).offered } }
        var held = 0
        for number in numbers.reversed() {
            let all = waiting[Int(number) - 1]
            let fitting = hasRoom(number) ? min(all, freeSlots(of: number)) : 0
            let allowed = self[number].rates.reduce(fitting) { min($0, $1.effectiveBurst) }
            held += all - allowed
            if case let outer = counts(of: number).outer, outer != 0 { waiting[Int(outer) - 1] += allowed }
        }
        return held
    }

    // MARK: Changes

    /// Returns whether that has made room in a limit that had none.
    @discardableResult
    mutating func countClaims(_ step: Int, under number: Number) -> Bool {
        guard number != 0 else { return false }
        counts[Int(number) - 1].ownClaimed += step
        var hasOpened = false
        var next = number
        while next != 0 {
            let hadRoom = hasRoom(next)
            counts[Int(next) - 1].claimed += step
            hasOpened = hasOpened || !hadRoom && hasRoom(next)
            next = counts(of: next).outer
        }
        return hasOpened
    }

    mutating func countOffered(_ step: Int, under number: Number) {
        if number != 0 { counts[Int(number) - 1].offered += step }
    }

    /// Its groups must then be moved under it.
    mutating func add(_ limit: SharedGroupLimit) -> Number {
        let offset = limits.indices.first { !numbers.contains(Number($0 + 1)) } ?? limits.count
        limits.replaceSubrange(offset..<min(offset + 1, limits.count), with: [limit])
        counts.replaceSubrange(offset..<min(offset + 1, counts.count), with: [Counts()])
        let place = numbers.firstIndex { Self.text(of: limit).lexicographicallyPrecedes(Self.text(of: self[$0])) }
        numbers.insert(Number(offset + 1), at: place ?? numbers.count)
        relink()
        return Number(offset + 1)
    }

    /// Its groups must have been moved elsewhere.
    mutating func remove(_ number: Number) {
        numbers.removeAll { $0 == number }
        relink()
    }

    /// The board's own clock begins again.
    mutating func resetClocks() {
        for number in numbers {
            self[number].clock = .zero
            self[number].lag = .zero
        }
    }

    /// A prefix goes before all that begins with it, since no name has a zero byte.
    private static func text(of limit: SharedGroupLimit) -> [UInt8] {
        GroupRule.prefix(of: limit.rule.pattern).map { Array($0.utf8) } ?? Array(limit.rule.pattern.utf8) + [0]
    }

    private mutating func relink() {
        wholeBoard = find("*") ?? 0
        for (place, number) in numbers.enumerated() {
            let outer = numbers[..<place].last { self[$0].rule.covers(self[number].rule.pattern) } ?? 0
            counts[Int(number) - 1].outer = outer
            counts[Int(number) - 1].claimed = 0
        }
        for number in numbers {
            let own = counts(of: number).ownClaimed
            counts[Int(number) - 1].ownClaimed = 0
            countClaims(own, under: number)
        }
    }
}
