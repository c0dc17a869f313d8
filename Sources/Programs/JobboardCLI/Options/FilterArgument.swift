import ArgumentParser
import BoardRules

/// A filter as arguments of a command: `'name^=re failures>=3'`, or each condition as an argument of its own.
struct FilterArgument: ParsableArguments {
    @Argument(
        help: ArgumentHelp(
            "Conditions that must all match, such as 'name^=re failures>=3'. Quote them for the shell.", valueName: "filter"))
    var filter: [String] = []

    /// - Parameter options: conditions that were given as options. The filter must not have the same ones.
    func read(adding options: [JobFilter.Term] = []) throws(JobboardError) -> JobFilter {
        var read = try JobFilter(filter.joined(separator: " "))
        for term in options { try read.add(term) }
        return read
    }
}
