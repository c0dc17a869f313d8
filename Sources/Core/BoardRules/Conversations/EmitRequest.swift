/// A batch of a claimed job's output. Needs format 7. See `Docs/Design/Conversations.md`.
package struct EmitRequest: Sendable, Equatable {
    package struct Value: Sendable, Equatable {
        package var topic: String
        package var json: [UInt8]
        /// The innermost step that was running.
        package var step: String?

        package init(_ topic: String, json: [UInt8], step: String? = nil) {
            self.topic = topic
            self.json = json
            self.step = step
        }

        /// What it counts towards the budgets for output.
        package var byteCount: Int { StateCost.outputEntry + topic.utf8.count + (step?.utf8.count ?? 0) + json.count }
    }

    /// A value on this topic isn't stored. It says that its step has failed without a record, as one inside another can.
    package static let voidTopic = "$void"

    package var claim: ClaimCredential
    /// How many values the claim has emitted before these. So a repeat adds nothing, and a gap is noticed.
    package var first: UInt64
    package var values: [Value]
    /// JSON that says how much the run has emitted outside steps. It becomes a mark with the job's next step.
    package var counts: [UInt8]?
    /// What the job has emitted outside steps is final and no longer counted, since the next run won't emit it again.
    package var isFinal = false
    /// The leader sets it if the cluster's memory limit is too small for the usual budgets of output and answers.
    package var memoryLimit: UInt64?

    package init(_ claim: ClaimCredential, first: UInt64, values: [Value], counts: [UInt8]? = nil, isFinal: Bool = false) {
        self.claim = claim
        self.first = first
        self.values = values
        self.counts = counts
        self.isFinal = isFinal
    }

    package var byteCount: Int { values.reduce(0) { $0 + $1.byteCount } }

    /// Leaves a gap in place of the values, which readers are told about.
    package mutating func dropValues() {
        first &+= UInt64(values.count)
        values = []
    }

    var facts: CommandFacts {
        var facts = CommandFacts(answer: .done, board: claim.board, job: claim.job, who: claim.who)
        facts.outputBytes = byteCount + (counts?.count ?? 0)
        for value in values {
            if value.topic.utf8.count > facts.name?.utf8.count ?? 0 { facts.name = value.topic }
            if value.step?.utf8.count ?? 0 > facts.name?.utf8.count ?? 0 { facts.name = value.step }
        }
        return facts
    }
}
