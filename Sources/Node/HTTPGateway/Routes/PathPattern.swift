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

    /// The parameters' values; nil when the path is another one.
    func match(_ parts: [String]) -> [String: String]? {
        guard parts.count == segments.count else { return nil }
        for index in segments.indices.reversed() {
            if case .literal(let text) = segments[index], text != parts[index] { return nil }
        }
        var values: [String: String] = [:]
        for case (.parameter(let name), let part) in zip(segments, parts) { values[name] = part }
        return values
    }
}
