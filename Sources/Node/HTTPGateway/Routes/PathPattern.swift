/// A path with parameters, such as `/v1/boards/{board}/jobs/{id}`, cut into its segments.
struct PathPattern: Sendable, Equatable {
    enum Segment: Sendable, Equatable {
        case literal(String)
        case parameter(String)
    }

    let segments: [Segment]

    init(_ path: String) {
        segments = path.split(separator: "/").map { part in
            part.first == "{" && part.last == "}" ? .parameter(String(part.dropFirst().dropLast())) : .literal(String(part))
        }
    }

    var parameterNames: [String] {
        segments.compactMap { segment in
            if case .parameter(let name) = segment { name } else { nil }
        }
    }

    /// `parts` has as many as there are segments. The last ones differ most often.
    func matches(_ parts: [String]) -> Bool {
        for index in segments.indices.reversed() {
            if case .literal(let text) = segments[index], text != parts[index] { return false }
        }
        return true
    }

    func arguments(in parts: [String]) -> Arguments {
        var arguments = Arguments()
        for case (.parameter(let name), let part) in zip(segments, parts) { arguments.pairs.append((name, part)) }
        return arguments
    }
}
