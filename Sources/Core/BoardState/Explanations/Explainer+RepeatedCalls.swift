/// What a restored caller does with its children in the trash.
extension Explainer {
    /// A warning that names a compensated job that a restore would call again, which holds whatever becomes of the steps.
    func repeatedWork(of slot: Slot, search: inout FamilySearch) -> [String] {
        let found = search.first(below: slot, in: machine) {
            machine.callsToRestore(of: $0).map(\.child)
        } fits: {
            slots[$0].hasFiredHook
        }
        guard let found, let hook = slots[found].workflow?.values.hookJob else { return [] }
        let isChild = machine.caller(of: found) == slot
        guard slots[found].board == slots[slot].board else {
            let relative = isChild ? "its child \(slots[found].id)" : "a descendant"
            return ["it will repeat the work of \(relative) on another board, which was compensated"]
        }
        let relative = isChild ? "child" : "descendant"
        return ["it will repeat the work of its \(relative) \(slots[found].id), which was compensated by job \(hook)"]
    }
}
