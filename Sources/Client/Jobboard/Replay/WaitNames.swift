package import BoardRules
import DequeModule

/// Finds the step of each sleep, wait and race of one run.
///
/// A loop that calls `sleep("nap")` records `nap`, `nap#2` and so on, and a later run must give each call its own step again.
/// Concurrent branches may ask in another order in each run. So a call is matched by its signal, then by its branch's digest,
/// then by its duration, and by its position only if nothing else tells.
package struct WaitNames: Sendable {
    package struct Choice: Sendable {
        package enum Ground: Sendable {
            /// The step is new, or the same branch has recorded it.
            case certain
            case time, position
            /// The job has passed the wait with another signal.
            case renamed
        }

        /// For a race, without the members' `[0]`, `[1]` and so on.
        package let name: String
        package let ground: Ground
        fileprivate let key: [UInt8]
        fileprivate let entry: Entry
    }

    private struct Group: Hashable, Sendable {
        let name: [UInt8]
        let isRace: Bool
    }

    /// A sleep or wait, or the members of a race.
    fileprivate struct Entry: Sendable {
        let number: Int
        let isRace: Bool
        var steps: [JobStep]
        /// The entry is a wait for a signal or a race, and the job has gone on from there.
        var isPassed = false

        var branch: UInt64 { steps.first { $0.kind != .child }?.digest ?? 0 }

        /// A deployment may have added or removed a race's last members.
        func fits(_ wanted: [NewStep], isRace: Bool) -> Bool {
            isRace == self.isRace && zip(steps, wanted).allSatisfy { $1.isLike($0) }
        }

        func isSame(as wanted: [NewStep]) -> Bool {
            steps.count == wanted.count && zip(steps, wanted).allSatisfy { Self.isSame($0, $1) }
        }

        /// Whether this wait had ended before the other began, as in a loop.
        func precedes(_ other: Entry) -> Bool {
            steps.contains { step in step.endedOn.map { $0 <= other.steps[0].startedOn } ?? false }
        }

        private static func isSame(_ step: JobStep, _ new: NewStep) -> Bool {
            switch new.deadline {
            // A computed timeout is 0 in all runs after its end.
            case .after(let length): length > 0 && step.until == step.startedOn.adding(milliseconds: Int64(clamping: length))
            case .at(let time): step.until == time
            case nil: step.until == nil && (step.kind != .child || step.digest == new.digest)
            }
        }
    }

    private struct Family: Sendable {
        /// By number.
        var unused: Deque<Entry> = []
        var numbers: Set<Int> = []
        /// No lower number is free.
        var next = 1
    }

    /// The digest of a loop's waits after one that is `renamed`. Without it, the loop's first round would take a later
    /// round's step, since that has the new signal.
    package static let digestAfterRenaming = Branches.digest(after: "$renamed")

    /// The names for which `take` has chosen a `renamed` step.
    private(set) var renamed: Set<[UInt8]> = []
    private var families: [[UInt8]: Family] = [:]
    private let passed: Set<[UInt8]>

    /// - Parameter passed: the names that the run has used already.
    package init(_ steps: StepList, passed: Set<[UInt8]> = []) {
        self.passed = passed
        var groups: [Group: [JobStep]] = [:]
        for step in steps where step.race != 0 || step.kind == .sleep || step.kind == .signal {
            let name = Array(step.name.utf8)
            let end: Int = (step.race == 0 ? nil : name.lastIndex(of: UInt8(ascii: "["))) ?? name.count
            groups[Group(name: Array(name[..<end]), isRace: step.race != 0), default: []].append(step)
        }
        var entries: [[UInt8]: [Entry]] = [:]
        let passedWaits = steps.passedWaits
        let all = steps
        for (group, steps) in groups {
            let isPassed = group.isRace ? steps.contains(where: all.hasPassed) : passedWaits.contains(group.name)
            entries[group.name, default: []].append(Entry(number: 1, isRace: group.isRace, steps: steps, isPassed: isPassed))
            guard let (stem, number) = Self.split(group.name) else { continue }
            entries[stem, default: []].append(Entry(number: number, isRace: group.isRace, steps: steps, isPassed: isPassed))
        }
        families = entries.mapValues { (all: [Entry]) -> Family in
            let unused = all.filter { !passed.contains(Array($0.steps[0].name.utf8)) }.sorted { $0.number < $1.number }
            return Family(unused: Deque(unused), numbers: Set(all.map(\.number)))
        }
    }

    /// Whether the job has passed the next step of this name with another signal, and no later step is meant for this wait.
    func isRenamed(_ name: String, _ wait: NewStep) -> Bool {
        guard wait.signal != nil, let family = families[Array(name.utf8)], let first = family.unused.first,
            !first.isRace, first.steps[0].kind == .signal, first.steps[0].isSettled,
            first.number == 1 || family.numbers.contains(first.number - 1), !first.fits([wait], isRace: false)
        else { return false }
        // With another digest the step is from elsewhere in the code, as from the handler of an error that no longer occurs.
        guard first.branch == 0 || first.branch == Self.digestAfterRenaming || first.branch == wait.digest else { return false }
        guard let own = family.unused.first(where: { $0.fits([wait], isRace: false) }) else { return true }
        return first.isPassed && own.branch == Self.digestAfterRenaming && first.precedes(own)
    }

    /// The same for a race whose members have changed, and that still has one like its winner.
    private func isChanged(race name: String, _ wanted: [NewStep]) -> Bool {
        guard let unused = families[Array(name.utf8)]?.unused, let first = unused.first, first.isRace, first.isPassed,
            first.branch == 0 || first.branch == Self.digestAfterRenaming, !first.fits(wanted, isRace: true),
            let winner = first.steps.first(where: \.isSettled), wanted.contains(where: { $0.isLike(winner) })
        else { return false }
        return unused.first { $0.fits(wanted, isRace: true) }.map { $0.branch == Self.digestAfterRenaming } ?? true
    }

    /// - Parameters:
    ///   - wanted: one sleep or wait, or the members of a race. Their names don't matter.
    ///   - branch: the digest of the branch that asks; 0 if it has none.
    ///   - isConcurrent: if false, the waits for one signal keep their order whatever their timeouts.
    ///   - mayTakeRenamed: no other branch is on its way to a step, so a wait for another signal may be this one before a
    ///     deployment.
    package mutating func take(
        _ name: String, for wanted: [NewStep], isRace: Bool = false, branch: UInt64 = 0, isConcurrent: Bool = false,
        mayTakeRenamed: Bool = false
    ) -> Choice {
        let key = Array(name.utf8)
        // A name like "order#17" that the handler has chosen isn't a repeat of "order".
        if let (stem, number) = Self.split(key), let index = families[stem]?.unused.firstIndex(where: { $0.number == number }) {
            families[stem]?.unused.remove(at: index)
        }
        if mayTakeRenamed, isRace ? isChanged(race: name, wanted) : isRenamed(name, wanted[0]),
            let entry = families[key]?.unused.popFirst()
        {
            renamed.insert(key)
            return Choice(name: Self.numbered(name, entry.number), ground: .renamed, key: key, entry: entry)
        }
        var family = families.removeValue(forKey: key) ?? Family()
        defer { families[key] = family }
        let suffix = isRace ? "[0]" : ""
        while family.numbers.contains(family.next) || passed.contains(Array((Self.numbered(name, family.next) + suffix).utf8)) {
            family.next += 1
        }
        let isSleep = !isRace && wanted.allSatisfy { $0.stepKind == .sleep }
        let found = Self.find(wanted, isRace: isRace, in: family.unused, branch: branch, heedsTime: isConcurrent || isSleep)
        // A gap is left by a sleep that was cancelled before it was recorded, which must not take the next one's step.
        if let (index, ground) = found, !isSleep || ground != .position || family.unused[index].number < family.next {
            let entry = family.unused.remove(at: index)
            return Choice(name: Self.numbered(name, entry.number), ground: ground, key: key, entry: entry)
        }
        family.numbers.insert(family.next)
        let steps = wanted.map { (new: NewStep) -> JobStep in
            var step = JobStep(name, new.stepKind, startedOn: JobTimestamp(milliseconds: 0))
            step.subject = new.signal.map { .signal($0) }
            return step
        }
        return Choice(
            name: Self.numbered(name, family.next), ground: .certain, key: key,
            entry: Entry(number: family.next, isRace: isRace, steps: steps))
    }

    /// Leaves the step to the next wait that fits it.
    mutating func putBack(_ choice: Choice) {
        let unused = families[choice.key]?.unused ?? []
        families[choice.key]?.unused.insert(
            choice.entry, at: unused.firstIndex { $0.number > choice.entry.number } ?? unused.count)
    }

    private static func find(
        _ wanted: [NewStep], isRace: Bool, in unused: Deque<Entry>, branch: UInt64, heedsTime: Bool
    ) -> (Int, Choice.Ground)? {
        guard let first = unused.firstIndex(where: { $0.fits(wanted, isRace: isRace) }) else { return nil }
        // Searches only as many steps as can be pending at once.
        let near = (first..<unused.count).prefix(Replay.limits.stepsAtOnce)
        if branch != 0, unused[first].branch != 0,
            let own = near.first(where: { unused[$0].branch == branch && unused[$0].fits(wanted, isRace: isRace) })
        {
            return (own, .certain)
        }
        if heedsTime, let same = near.first(where: { unused[$0].isSame(as: wanted) && unused[$0].fits(wanted, isRace: isRace) }) {
            // A computed timeout may happen to equal a later one, which must not reorder the signals of a loop.
            let isLaterRound = same != first && wanted.contains { $0.signal != nil } && unused[first].precedes(unused[same])
            if !isLaterRound { return (same, .time) }
        }
        return (first, .position)
    }

    /// The parts of `NAME#2` and so on.
    private static func split(_ name: [UInt8]) -> (stem: [UInt8], number: Int)? {
        guard let mark = name.lastIndex(of: UInt8(ascii: "#")) else { return nil }
        let digits = String(decoding: name[(mark + 1)...], as: UTF8.self)
        guard let number = Int(digits), number > 1, "\(number)" == digits else { return nil }
        return (Array(name[..<mark]), number)
    }

    static func numbered(_ name: String, _ number: Int) -> String { number == 1 ? name : "\(name)#\(number)" }
}

extension NewStep {
    package var warningOfRenamedSignal: String {
        "the wait '\(name)' is now for '\(signal ?? "")', but the job has passed it with another, and keeps that outcome"
    }

    package var stepKind: JobStep.Kind {
        switch action {
        case .value, .error, .unstored: .value
        case .sleep, .attempt: .sleep
        case .signal: .signal
        case .child: .child
        }
    }
}
