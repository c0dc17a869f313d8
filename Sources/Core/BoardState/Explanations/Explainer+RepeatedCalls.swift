/// What a restored caller does with its children in the trash.
extension Explainer {
    /// The children that a trashed job would bring back by calling them again, once it is restored with its steps.
    func childrenToRestore(of slot: Slot) -> [Slot] {
        let steps = slots[slot].steps
        guard !steps.arePlain else { return [] }
        let reopened = machine.stepsToReopen(of: slot)
        return steps.indices.compactMap { offset -> Slot? in
            guard reopened.contains(offset) || steps[offset].state == .reopened,
                let child = steps[offset].child.flatMap({ machine.slot(of: $0) })
            else { return nil }
            return slots[child].state == .trashed && machine.mayCallAgain(child, from: slot) ? child : nil
        }
    }

    /// A warning that names the nearest compensated job that a restore would call again, which holds whatever becomes of the
    /// steps. `stepsRead`: the work that this took.
    func repeatedWork(of slot: Slot) -> (warnings: [String], stepsRead: Int) {
        guard !slots[slot].steps.arePlain else { return ([], 0) }
        var queue = [slot][...]
        var stepsRead = 0
        while let caller = queue.popFirst(), stepsRead < 2 * machine.limits.steps {
            stepsRead += slots[caller].steps.count
            for child in childrenToRestore(of: caller) {
                if let hook = slots[child].workflow?.values.hookJob {
                    let relative = caller == slot ? "child" : "descendant"
                    let text =
                        "it will repeat the work of its \(relative) \(slots[child].id), which was compensated by job \(hook)"
                    return ([text], stepsRead)
                }
                queue.append(child)
            }
        }
        return ([], stepsRead)
    }
}
