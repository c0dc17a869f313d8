@testable import BoardRules
@testable import BoardState

// For the tests of the machine's parts, which need records and no machine.
extension JobSlots {
    /// Adds a ready job to board 0. Its number is also its position.
    mutating func add(
        _ number: UInt64, name: String = "n", extras: (inout JobExtras.Values) -> Void = { _ in },
        workflow: (inout JobWorkflow.Values) -> Void = { _ in }
    ) -> Slot {
        var values = JobExtras.Values()
        extras(&values)
        values.workflow = JobWorkflow.changing(nil, workflow)
        let rare = RareFields.changing(nil) { $0.extras = JobExtras(values) }
        var record = JobRecord(newJob(number), rare: rare, content: 0, board: BoardIndex(0), position: number, at: .sample)
        record.isReady = true
        return insert(record, name: name, details: [])
    }
}

extension JobTimestamp {
    static let sample = JobTimestamp(milliseconds: 1)
}

extension JobLink {
    init(_ number: UInt64) { self.init(board: "default", id: jobID(number), position: number) }
}

extension JobStep {
    /// A step that calls the job with this number.
    static func calling(_ child: UInt64, _ state: State = .pending, isReferenced: Bool = false) -> JobStep {
        var step = JobStep("call \(child) \(state)", .child, startedOn: .sample)
        step.subject = .child(JobLink(child))
        step.state = state
        step.isReferenced = isReferenced
        return step
    }
}
