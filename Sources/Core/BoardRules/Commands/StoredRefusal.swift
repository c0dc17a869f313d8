/// A refusal that sessions store as a reason and its values, so that its wording is not part of the format.
package final class StoredRefusal: Sendable {
    /// The numbers, and the meaning of the values, are part of format 3.
    package enum Kind: UInt8, Sendable {
        /// The job's id.
        case cancelComplete = 1
        /// The board, and the number of its pinned jobs.
        case tooManyPins = 2
        /// From format 4 on, like the next one.
        case exchangeFull = 3
        /// The board.
        case buildingNameIndex = 4
    }

    package static let mostValues = 4

    package let kind: Kind
    package let values: [String]

    package init(_ kind: Kind, _ values: [String]) { (self.kind, self.values) = (kind, values) }

    package var error: JobboardError {
        func value(_ index: Int) -> String { index < values.count ? values[index] : "?" }
        var error =
            switch kind {
            case .cancelComplete:
                JobboardError(.unclaimable, "job \(value(0)) is complete, so it can't be cancelled", reason: .complete)
            case .tooManyPins:
                JobboardError(
                    .quotaExceeded,
                    "board \(value(0)) keeps \(value(1)) complete jobs for unfinished dependants, which is its limit; "
                        + "finish or cancel those first")
            case .exchangeFull:
                JobboardError(
                    .overloaded, "the exchange's answer is full; send this operation again (budget exchange_answer_bytes)",
                    reason: .exchangeFull)
            case .buildingNameIndex:
                JobboardError(.overloaded, "board \(value(0)) is building its index of names; try again shortly")
            }
        error.stored = self
        return error
    }
}
