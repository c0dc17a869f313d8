package import BoardRules

/// Which of a job's steps an answer has, for a worker that keeps the others. See `Docs/Design/Replay.md`.
package struct StepChanges: Sendable, Equatable {
    /// JavaScript can add two checks exactly.
    private static let mask: UInt64 = 1 << 52 - 1

    /// For each of the job's steps, a hash of it and its offset.
    package let checks: [UInt64]
    /// The steps that the worker probably lacks.
    package private(set) var offsets: [Int]

    /// For a worker that has none of them.
    package init(_ steps: StepList) {
        offsets = Array(steps.indices)
        checks = offsets.map { offset in
            var mixer = Mixer()
            mixer.combine(UInt64(offset))
            mixer.combine(steps[offset])
            return mixer.value & Self.mask
        }
    }

    package mutating func leaveOut(_ known: [UInt64]) {
        offsets = checks.indices.filter { $0 >= known.count || known[$0] != checks[$0] }
    }
}

extension StepChanges: JSONObject {
    package static let jsonTable = JSONTable<Self>([
        .key("count", "The number of the job's steps.") { $0.checks.count },
        .key("sum", "The sum of the checks of all of them, modulo 2^52.") { $0.checks.reduce(0 as UInt64, &+) & Self.mask },
        .key("offsets", "The place of each step in steps, from 0.") { $0.offsets },
        .key("checks", "A hash of each step in steps.") { (changes: StepChanges) -> [UInt64] in
            changes.offsets.map { changes.checks[$0] }
        },
    ]).named("StepChanges")
}
