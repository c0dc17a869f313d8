import ArgumentParser
import BoardRules

/// The words of a command line, while values that the parser refuses are rewritten into the form that it takes.
struct CommandArguments {
    /// Stands in for a job's id until the cluster has been asked for it.
    private static let placeholder = "00000000-0000-0000-0000-00000000000A"

    private(set) var words: [String]
    /// The beginning of the id that the placeholder stands for.
    private(set) var shortID: UInt32?

    init(_ words: [String]) {
        let own = words.prefix { $0 != "--" }
        self.words = own.flatMap(Self.separated) + words.dropFirst(own.count)
    }

    /// The parser looks for the `Character` "=", and so misses one whose value begins with a combining mark.
    private static func separated(_ word: String) -> [String] {
        let scalars = word.unicodeScalars
        guard word.hasPrefix("--"), let sign = scalars.firstIndex(of: "="), String(scalars[sign...]).first != "=" else {
            return [word]
        }
        return [String(scalars[..<sign]), String(scalars[sign...].dropFirst())]
    }

    /// Options that take one value and were given several.
    func overridden(in command: any ParsableCommand.Type) -> [String] {
        let names = words.prefix { $0 != "--" }.filter { $0.hasPrefix("--") }.map { String($0.prefix { $0 != "=" }) }
        guard Set(names).count < names.count else { return [] }
        let single = ((try? CommandDescription(of: command))?.arguments ?? []).filter { $0.kind == "option" && !$0.isRepeating }
        return single.compactMap(\.longName).map { "--\($0)" }.filter { name in names.count { $0 == name } > 1 }
    }

    /// False if the parser's message is not about a value that can be rewritten.
    mutating func respell(after message: String) -> Bool {
        guard let refusal = ParserMessage.refusal(in: message) else { return false }
        let value = refusal.value
        let name = refusal.valueName
        if name == "id", shortID == nil, let short = JobID.shortForm(value), let index = words.firstIndex(of: value) {
            words[index] = Self.placeholder
            shortID = short
            return true
        }
        guard ["number", "index", "bytes", "port"].contains(name), let number = Spelling.wholeNumber(value), "\(number)" != value,
            let option = refusal.option
        else { return false }
        for index in words.indices {
            if words[index] == "\(option)=\(value)" {
                words[index] = "\(option)=\(number)"
            } else if index > 0, words[index - 1] == option, words[index] == value {
                words[index] = "\(number)"
            } else {
                continue
            }
            return true
        }
        return false
    }

    mutating func complete(_ job: Job) {
        guard let index = words.firstIndex(of: Self.placeholder) else { return }
        words[index] = job.id.description
        shortID = nil
        words.insert("--board=\(job.board)", at: words.firstIndex(of: "--") ?? words.count)
    }
}
