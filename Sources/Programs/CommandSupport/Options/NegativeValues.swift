/// Joins a value such as `-5s` to the option before it, as in `--timeout=-5s`. Otherwise the parser would take the value for an
/// option, and report a missing value instead of the option's own, more helpful error. For the same reason, the duration
/// of `step sleep` is moved behind `--`.
package enum NegativeValues {
    package static func tied(_ arguments: [String]) -> [String] {
        var tied: [String] = []
        for (offset, argument) in arguments.enumerated() {
            if argument == "--" { return tied + arguments[offset...] }
            if isNegative(argument), let option = tied.last, option.hasPrefix("--"), !option.contains("=") {
                tied[tied.count - 1] = option + "=" + argument
            } else if isNegative(argument), tied.count > 2, tied.starts(with: ["step", "sleep"]), !arguments.contains("--") {
                return Self.tied(tied + arguments[(offset + 1)...] + ["--", argument])
            } else {
                tied.append(argument)
            }
        }
        return tied
    }

    /// A minus and a digit. No option of this program begins like that.
    private static func isNegative(_ text: String) -> Bool {
        guard text.hasPrefix("-"), let next = text.dropFirst().first else { return false }
        return next.isASCII && next.isNumber
    }
}
