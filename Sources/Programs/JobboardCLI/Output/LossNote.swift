import BoardRules
import CommandSupport
import WireFormat

/// Says on standard error what a lost part of the archive means for an answer.
enum LossNote {
    private static let maxShown = 5

    static func text(ofSkipped ranges: [LostRange]) -> String {
        let shown = ranges.prefix(maxShown).map(\.description).joined(separator: ", ")
        let others = ranges.count > maxShown ? " and \(PostingTally.count(ranges.count - maxShown, "more range"))" : ""
        return "some finished jobs are lost, and can't be searched: positions \(shown)\(others); see 'jobboard status'"
    }

    /// `asJSON`: for a JSON list of jobs, which has no place for the ranges itself.
    static func note(skipped ranges: [LostRange], asJSON: Bool = false) {
        guard !ranges.isEmpty else { return }
        guard asJSON else { return Console.note(text(ofSkipped: ranges)) }
        var writer = JSONWriter()
        JSONTable<[LostRange]>([.key("warning") { text(ofSkipped: $0) }, .lostRanges { $0 }]).write(ranges, to: &writer)
        Console.note(String(decoding: writer.bytes, as: UTF8.self))
    }

    static func note(outdated subject: String) {
        Console.note("\(subject) may be outdated: a lost part of the archive may have had a later run or a purge")
    }
}
