import Primitives
import TestSupport
import Testing

/// The formats that a test's log has: one throughout, or two with an upgrade in the middle.
struct FormatHistory: CustomTestStringConvertible {
    var first: DataFormat
    var last: DataFormat

    static let all =
        DataFormat.all.map { FormatHistory(first: $0, last: $0) }
        + zip(DataFormat.all, DataFormat.all.dropFirst()).map { FormatHistory(first: $0, last: $1) }

    var testDescription: String { first == last ? "format \(first)" : "format \(first), then \(last)" }

    /// Whether it gets the long runs. The old formats no longer change, so only the proofs repeat theirs.
    var isThorough: Bool { runsProofs || runsAllTests && first == .newest }

    func format(at step: Int, of steps: Int) -> DataFormat { step < steps / 2 ? first : last }
}

extension DataFormat {
    static let all = (1...newest.rawValue).compactMap { DataFormat(rawValue: $0) }
}
