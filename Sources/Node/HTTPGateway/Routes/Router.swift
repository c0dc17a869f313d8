import NIOHTTP1

/// Finds the route of a request.
struct Router: Sendable {
    enum Match {
        case found(Route, parameters: Arguments)
        /// The path is there for other methods.
        case otherMethods([String])
        case none
    }

    /// By the number of segments in their paths.
    private let routes: [Int: [(pattern: PathPattern, route: Route)]]

    init(_ table: [Route]) {
        routes = Dictionary(grouping: table.map { (pattern: PathPattern($0.path), route: $0) }) { $0.pattern.segments.count }
    }

    /// `parts`: the segments of the path, decoded.
    func find(_ method: HTTPMethod, _ parts: [String]) -> Match {
        var methods: [String] = []
        for (pattern, route) in routes[parts.count] ?? [] {
            guard pattern.matches(parts) else { continue }
            // A HEAD is a GET whose body is left out.
            guard route.method != method, method != .HEAD || route.method != .GET else {
                return .found(route, parameters: pattern.arguments(in: parts))
            }
            methods.append(route.method.rawValue)
            if route.method == .GET { methods.append("HEAD") }
        }
        return methods.isEmpty ? .none : .otherMethods(methods)
    }
}
