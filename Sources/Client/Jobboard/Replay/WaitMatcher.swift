import BoardRules

/// Finds the step of each sleep, wait and race of a job with `UnrecordedErrors`, whose concurrent tasks may have shared a name.
///
/// Tasks ask in another order in each run. So a request is matched by its kind and signal, then by the step that its task ran
/// before it, then by its duration, and by its position only if no other task could be meant.
struct WaitMatcher: Sendable {
    struct Request: Sendable {
        let name: String
        /// One sleep or wait, or the members of a race. Their names don't matter.
        let steps: [NewStep]
        let isRace: Bool
        let task: Int
    }

    enum Match: Sendable {
        /// For a race, the name is without the members' `[0]`, `[1]` and so on. A new step is recorded with the digest.
        case step(String, digest: UInt64)
        /// Other tasks should get time to take their own steps first.
        case unsure
        case ambiguous
    }

    /// A recorded sleep or wait, or the members of a race.
    private struct Entry: Sendable {
        let number: Int
        let isRace: Bool
        let steps: [JobStep]
        /// The digest of the step that its task had run just before; nil if that is unknown.
        let after: UInt64?

        /// A deployment may have added or removed a race's last members.
        func fits(_ request: Request) -> Bool {
            request.isRace == isRace && zip(steps, request.steps).allSatisfy { $1.isLike($0) }
        }

        func isSame(as request: Request) -> Bool {
            steps.count == request.steps.count && zip(steps, request.steps).allSatisfy { Self.isSame($0, $1) }
        }

        /// Whether this wait had ended before the other began, as in a loop.
        func precedes(_ other: Entry) -> Bool {
            steps.contains { step in step.endedOn.map { $0 <= other.steps[0].startedOn } ?? false }
        }

        /// A loop's waits overlap too if one was cancelled, but those look alike and have begun at different times.
        func isConcurrent(with next: Entry) -> Bool {
            let one = steps[0]
            let two = next.steps[0]
            let lengths: [Int64?] = [one, two].map { step in step.until.map { $0.milliseconds - step.startedOn.milliseconds } }
            return !precedes(next) && (one.startedOn == two.startedOn || one.signal != two.signal || lengths[0] != lengths[1])
        }

        /// Whether no task could tell if it got the other one.
        func isEquivalent(to other: Entry) -> Bool {
            steps.elementsEqual(other.steps) { (one: JobStep, two: JobStep) -> Bool in
                one.state == two.state && one.value == two.value && one.child == two.child
                    && (one.state != .pending || one.until == two.until)
            }
        }

        private static func isSame(_ step: JobStep, _ new: NewStep) -> Bool {
            switch new.deadline {
            case .after(let length): step.until == step.startedOn.adding(milliseconds: Int64(clamping: length))
            case .at(let time): step.until == time
            case nil: step.until == nil && (step.kind != .child || step.digest == new.digest)
            }
        }
    }

    private struct Family: Sendable {
        /// By number.
        var unused: [Entry] = []
        /// The recorded numbers, and those that this run has given to new waits.
        var numbers: Set<Int> = []
        /// No lower number is free.
        var next = 1
        /// By task: the entries that it has taken, and whether each had exactly its duration.
        var taken: [Int: [(entry: Entry, isSame: Bool)]] = [:]
        var hasWaited = false
    }

    private var families: [[UInt8]: Family] = [:]
    /// Otherwise only those in `families`.
    private var matchesAllNames = true
    private var isInOrder = false
    /// The task that has asked for each step, by the digest of the step's name.
    private var askers: [UInt64: Int] = [:]
    /// For each task, the digest of the step that it has asked for since its last wait.
    private var lastSteps: [Int: UInt64] = [:]

    init(_ steps: StepList) {
        var groups: [(name: [UInt8], steps: [JobStep], after: UInt64?)] = []
        var results: Set<UInt64> = []
        for step in steps where !step.isInternal {
            if step.kind == .value { results.insert(JobStep.digest(ofName: step.name)) }
            guard step.race != 0 || step.kind == .sleep || step.kind == .signal else { continue }
            if step.race == 0 || groups.last?.steps[0].race != step.race {
                let name = Array(step.name.utf8)
                let end: Int = (step.race == 0 ? nil : name.lastIndex(of: UInt8(ascii: "["))) ?? name.count
                groups.append((Array(name[..<end]), [], nil))
            }
            groups[groups.count - 1].steps.append(step)
            if step.kind != .child, results.contains(step.digest) { groups[groups.count - 1].after = step.digest }
        }
        for group in groups {
            for (stem, number) in Self.split(group.name) + [(stem: group.name, number: 1)] {
                let entry = Entry(number: number, isRace: group.steps[0].race != 0, steps: group.steps, after: group.after)
                families[stem, default: Family()].unused.append(entry)
                families[stem]?.numbers.insert(number)
            }
        }
        for name in Array(families.keys) { families[name]?.unused.sort { $0.number < $1.number } }
    }

    /// Only for the names whose waits were evidently concurrent; nil if there are none. A restore may have dropped a job's mark.
    init?(concurrentIn steps: StepList) {
        guard steps.contains(where: { $0.kind != .value && $0.name.utf8.contains(UInt8(ascii: "#")) }) else { return nil }
        self.init(steps)
        matchesAllNames = false
        families = families.filter { zip($0.value.unused, $0.value.unused.dropFirst()).contains { $0.isConcurrent(with: $1) } }
        if families.isEmpty { return nil }
    }

    /// For a script, whose earlier commands have taken these steps, and the first numbers of this name.
    /// - Parameter isInOrder: its waits follow each other, so that the first of several alike is meant.
    mutating func resume(_ name: String, after count: Int, passed: Set<[UInt8]>, isInOrder: Bool) {
        let key = Array(name.utf8)
        self.isInOrder = isInOrder
        families[key]?.unused.removeAll { passed.contains(Array($0.steps[0].name.utf8)) }
        if matchesAllNames || families[key] != nil { families[key, default: Family()].numbers.formUnion(1..<(count + 1)) }
        for step in passed { askers[JobStep.digest(ofName: String(decoding: step, as: UTF8.self))] = 0 }
    }

    mutating func note(step name: String, in task: Int) {
        let digest = JobStep.digest(ofName: name)
        askers[digest] = task
        lastSteps[task] = digest
    }

    /// - Parameter hasWaited: the answer was `unsure` before.
    /// - Returns: nil if the waits of this name follow each other.
    mutating func match(_ request: Request, hasWaited: Bool) -> Match? {
        let key = Array(request.name.utf8)
        guard matchesAllNames || families[key] != nil else { return nil }
        var family = families.removeValue(forKey: key) ?? Family()
        defer { families[key] = family }
        if hasWaited { family.hasWaited = true }
        while family.numbers.contains(family.next) { family.next += 1 }
        var number = family.next
        if let (index, doubt) = find(request, in: family) {
            if let doubt { return doubt }
            let entry = family.unused.remove(at: index)
            family.taken[request.task, default: []].append((entry, entry.isSame(as: request)))
            number = entry.number
        }
        family.numbers.insert(number)
        return .step(WaitCounts.numbered(request.name, number), digest: lastSteps.removeValue(forKey: request.task) ?? 0)
    }

    /// Leaves the step of a cancelled wait to the next one that fits it.
    mutating func putBack(_ step: String, under name: String) {
        let key = Array(name.utf8)
        guard var family = families[key] else { return }
        defer { families[key] = family }
        let number = step.hasSameBytes(as: name) ? 1 : Self.split(Array(step.utf8)).first?.number ?? 1
        for (task, taken) in family.taken {
            guard let last = taken.last?.entry, last.number == number else { continue }
            family.taken[task]?.removeLast()
            let free = Entry(number: number, isRace: last.isRace, steps: last.steps, after: nil)
            return family.unused.insert(free, at: family.unused.firstIndex { $0.number > number } ?? family.unused.count)
        }
        family.numbers.remove(number)
        family.next = min(family.next, number)
    }

    /// The index of the unused entry that is most likely meant, and the answer if it can't be taken. Nil for a new wait.
    private func find(_ request: Request, in family: Family) -> (index: Int, doubt: Match?)? {
        let unused = family.unused
        // Searches only as many as can be pending at once.
        let near = unused.indices.prefix(Replay.limits.stepsAtOnce)
        if let own = near.first(where: { isOwn(unused[$0], of: request) && unused[$0].fits(request) }) { return (own, nil) }
        // A wait that was cancelled before it was recorded has left a gap, and must not take the step behind it. Nor is a name
        // like "order#17" that the handler has chosen a repeat of "order".
        let hasDeadline = request.steps.contains { $0.deadline != nil }
        let isOpen = { (index: Int) -> Bool in
            let entry = unused[index]
            return entry.after == nil && entry.fits(request)
                && (entry.number < family.next || hasDeadline && entry.isSame(as: request))
        }
        let patient: Match? = family.hasWaited ? nil : .unsure
        guard let first = near.first(where: isOpen) else {
            // The race may have got other members, and keeps its winner all the same.
            guard request.isRace, let next = unused.first, next.isRace, next.number < family.next,
                next.after == nil || isOwn(next, of: request)
            else { return nil }
            return (0, patient)
        }
        let isSleep = !request.isRace && request.steps[0].signal == nil
        if isInOrder, !isSleep { return (first, nil) }
        let overlapping = near[(first + 1)...].prefix { !unused[first].precedes(unused[$0]) }
        let rivals: [Int] = [first] + overlapping.filter(isOpen)
        var likely: [Int] = rivals.filter { unused[$0].isSame(as: request) }
        if likely.isEmpty {
            guard family.hasWaited else { return (first, .unsure) }
            // A computed timeout may happen to equal a later one, which must not reorder the signals of a loop.
            let later: Int? = isSleep ? near.first(where: { isOpen($0) && unused[$0].isSame(as: request) }) : nil
            likely = later.map { [$0] } ?? rivals
        }
        let chosen = unused[likely[0]]
        let isCertain = likely.allSatisfy { unused[$0].isEquivalent(to: chosen) } && !mayBeSwapped(chosen, request, in: family)
        return (likely[0], isCertain || isInOrder ? nil : .ambiguous)
    }

    private func isOwn(_ entry: Entry, of request: Request) -> Bool { entry.after.flatMap { askers[$0] } == request.task }

    /// Whether another task has taken a step that suits this request as well as the chosen one.
    private func mayBeSwapped(_ chosen: Entry, _ request: Request, in family: Family) -> Bool {
        let isSame = chosen.isSame(as: request)
        for (task, taken) in family.taken where task != request.task {
            for other in taken where other.entry.after == nil && other.entry.fits(request) {
                guard !other.entry.isEquivalent(to: chosen) else { continue }
                if other.entry.isSame(as: request) || !isSame && !other.isSame { return true }
            }
        }
        return false
    }

    /// The parts of `NAME#2` and so on; none for another name.
    private static func split(_ name: [UInt8]) -> [(stem: [UInt8], number: Int)] {
        guard let mark = name.lastIndex(of: UInt8(ascii: "#")) else { return [] }
        let digits = String(decoding: name[(mark + 1)...], as: UTF8.self)
        guard let number = Int(digits), number > 1, "\(number)" == digits else { return [] }
        return [(Array(name[..<mark]), number)]
    }
}
