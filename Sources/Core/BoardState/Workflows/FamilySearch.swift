/// Looks for a descendant, in a state that doesn't change. It remembers what it has seen, so to ask about every job of a family
/// takes no longer than to ask about its root.
struct FamilySearch {
    /// For each job that was searched, a descendant that fits, if it has one. Only looked up, never walked.
    private var known: [Slot: Slot?] = [:]
    private(set) var stepsRead = 0

    /// Gives up after twice the steps that a job can have. `children`: must be jobs that this one has posted.
    mutating func first(below root: Slot, in machine: BoardMachine, children: (Slot) -> [Slot], fits: (Slot) -> Bool) -> Slot? {
        guard !machine.slots[root].steps.arePlain else { return nil }
        if let answer = known[root] { return answer }
        let end = stepsRead + 2 * machine.limits.steps
        var callers = [root]
        var next = 0
        while next < callers.count, stepsRead < end {
            let caller = callers[next]
            next += 1
            stepsRead += machine.slots[caller].steps.count
            for child in children(caller) {
                guard let found = fits(child) ? child : known[child] ?? nil else {
                    if known[child] == nil { callers.append(child) }
                    continue
                }
                for job in sequence(first: caller, next: { $0 == root ? nil : machine.caller(of: $0) }) { known[job] = found }
                return found
            }
        }
        for caller in callers[..<next] { known[caller] = .some(nil) }
        return nil
    }
}
