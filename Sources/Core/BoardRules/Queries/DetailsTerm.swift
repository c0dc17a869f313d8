/// A condition about a job's details. No node knows these: the client reads pages of jobs, and checks them itself.
public struct DetailsTerm: Sendable, Equatable {
    /// Keys and indexes with dots between them; nil for a text anywhere in the details.
    public let path: String?
    /// The value at the path, or the text to find.
    public let text: String

    /// `details.PATH=VALUE`: the value at this path, or an element of the array there, is this string or is spelled by it.
    public init(path: String, equals value: String) {
        self.path = path
        text = value
    }

    /// `details~TEXT`: a string, a key or a number contains this text. Upper and lower case of A to Z are the same.
    public init(containing text: String) {
        path = nil
        self.text = text
    }

    /// What stands between `details` and the value.
    var infix: String { path.map { ".\($0)=" } ?? "~" }
}

extension JobFilter {
    /// Whether it has a condition about details.
    package var searchesDetails: Bool { terms.contains { $0.field == .details } }

    /// What a node can check.
    package var withoutDetails: JobFilter { JobFilter(terms.filter { $0.field != .details }) }

    /// Why the filter can't be given to a node; nil if it can.
    package var refusalForNodes: JobboardError? {
        guard searchesDetails else { return nil }
        return JobboardError(
            .invalidArgument,
            "conditions about details apply only to lists; to change the jobs, pipe them: "
                + "jobboard list FILTER -o id | jobboard cancel - (or restore -, or set - --now)")
    }
}
