package import BoardRules

/// Format 6 can't tell an explicit `same` from the default, and needn't: there, the default takes any holder too.
extension Command {
    package var withoutExplicitSame: Command {
        guard hasExplicitSame else { return self }
        switch self {
        case .post(let board, let jobs): return .post(board: board, jobs: jobs.map(\.withoutExplicitSame))
        case .consume(let claim, let result, let jobs):
            return .consume(claim, result: result, followUps: jobs.map(\.withoutExplicitSame))
        case .workflow(.record(let want)): return want.mapping(children: \.withoutExplicitSame)
        case .exchange(let operations): return .exchange(operations.map(\.withoutExplicitSame))
        default: return self
        }
    }

    private var hasExplicitSame: Bool {
        switch self {
        case .post(_, let jobs), .consume(_, _, let jobs): jobs.indices.contains { jobs[$0].chosenConflict == .same }
        case .workflow(.record(let want)): want.steps.contains { $0.child?.chosenConflict == .same }
        case .exchange(let operations): operations.contains(where: \.hasExplicitSame)
        default: false
        }
    }
}
